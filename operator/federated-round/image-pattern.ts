// Matches image references against the patterns of trainers.allowed. Pure.
//
// Registry, path segments, tag and digest are compared one by one, so a * never reaches beyond its own segment or tag.
// The registry has no wildcard. Short names are not completed, because each node's runtime decides what they mean: a
// short name matches only a pattern that is written the same way.

const REGISTRY = '[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?'
const DIGEST = 'sha256:[0-9a-f]{64}'

/** A lone *, or a reference whose first segment has no *. Also valid in Go, for the chart's schema. */
export const IMAGE_PATTERN = new RegExp(
  `^(\\*|(${REGISTRY}(/[a-z0-9*][a-z0-9._*-]*)+|[a-z0-9][a-z0-9._-]*)(:[A-Za-z0-9_*][A-Za-z0-9._*-]*)?(@${DIGEST})?)$`,
)
export const IMAGE_PATTERN_HINT =
  'an image such as registry.example/team/trainer:1.4, optionally with @sha256: and 64 digits, or with * in the path or tag but not in the registry'

/** Each path segment starts with a letter or digit, which excludes `..` and empty segments. */
const REFERENCE = new RegExp(
  `^(${REGISTRY}(/[a-z0-9][a-z0-9._-]*)+|[a-z0-9][a-z0-9._-]*)(:[A-Za-z0-9_][A-Za-z0-9._-]*)?(@${DIGEST})?$`,
)

interface Parts {
  readonly segments: readonly string[]
  readonly tag: string | undefined
  readonly digest: string | undefined
}

export function matchesImage(pattern: string, image: string): boolean {
  if (pattern === '*' || pattern === image) return true
  if (!REFERENCE.test(image)) return false
  const wanted = split(pattern)
  const actual = split(image)
  return (
    wanted.segments.length === actual.segments.length &&
    wanted.segments.every((segment, index) => matchesGlob(segment, actual.segments[index] ?? '')) &&
    matchesVersion(wanted, actual)
  )
}

/** The runtime ignores the tag of a reference that has a digest, so an allowed tag says nothing about such an image. */
function matchesVersion({ segments, tag, digest }: Parts, actual: Parts): boolean {
  if (digest !== undefined) return digest === actual.digest
  const isAnyVersion = tag === '*' || (tag === undefined && segments.at(-1)?.endsWith('*') === true)
  if (isAnyVersion) return true
  return actual.digest === undefined && matchesGlob(tag ?? 'latest', actual.tag ?? 'latest')
}

function split(reference: string): Parts {
  const [name = '', digest] = reference.split('@')
  const segments = name.split('/')
  const [last = '', tag] = (segments.pop() ?? '').split(':')
  return { segments: [...segments, last], tag, digest }
}

/** Without a regular expression, which could backtrack for long with several stars. */
function matchesGlob(glob: string, text: string): boolean {
  const [first = '', ...middle] = glob.split('*')
  const last = middle.pop()
  if (last === undefined) return glob === text
  if (!text.startsWith(first)) return false
  let position = first.length
  for (const part of middle) {
    const found = text.indexOf(part, position)
    if (found < 0) return false
    position = found + part.length
  }
  return text.slice(position).endsWith(last)
}
