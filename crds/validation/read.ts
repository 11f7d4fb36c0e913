// Parses YAML or JSON as kubectl does: multiple documents, List objects, and YAML 1.1, where yes and on are booleans.
// The input is untrusted, so its size, aliases and depth are limited.
import { isScalar, parseAllDocuments, visit, type Document, type Pair, type Tags } from 'yaml'
import { isFields, type Fields } from './schema.ts'

/** An API server accepts 3 MiB per request, and a file may hold several objects. */
export const MAX_MANIFEST_BYTES = 8 * 2 ** 20

const MAX_ALIASES = 100

/** Keeps dates and times of day as strings. */
const withoutTimes = (tags: Tags): Tags =>
  tags.filter(
    (tag) => typeof tag === 'string' || (tag.format !== 'TIME' && tag.tag !== 'tag:yaml.org,2002:timestamp'),
  )

/** Throws an error that describes the problem and its location. */
export function readManifests(bytes: Uint8Array): Fields[] {
  const text = decodeUtf8(bytes)
  // The parser's own duplicate key check takes quadratic time.
  const documents = parseAllDocuments(text, { version: '1.1', customTags: withoutTimes, uniqueKeys: false })
  return [...documents].flatMap((document) => extractObjects(documentToJs(document, text)))
}

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    throw new Error('it is not valid UTF-8')
  }
}

function documentToJs(document: Document, text: string): unknown {
  const [problem] = document.errors
  if (problem?.code === 'RESOURCE_EXHAUSTION') throw new Error('its lists and objects are nested too deeply')
  // Lines after the first are an excerpt of the file.
  // eslint-disable-next-line tributary/no-message-parsing -- the YAML parser appends an excerpt
  if (problem) throw new Error(`invalid YAML: ${problem.message.replace(/:?\n.*/s, '')}`)
  visit(document, { Map: (_key, { items }) => assertUniqueKeys(items, text) })
  return document.toJS({ maxAliasCount: MAX_ALIASES })
}

function assertUniqueKeys(items: readonly Pair[], text: string): void {
  const seen = new Set<unknown>()
  for (const { key } of items) {
    if (!isScalar(key)) continue
    if (seen.has(key.value)) {
      const line = text.slice(0, key.range?.[0]).split('\n').length
      throw new Error(`duplicate key ${JSON.stringify(key.value)} at line ${line}`)
    }
    seen.add(key.value)
  }
}

/** Flattens List objects and skips empty documents. */
function extractObjects(value: unknown): Fields[] {
  if (value === null || value === undefined) return []
  if (!isFields(value)) throw new Error('a document is not an object with apiVersion and kind')
  if (value['kind'] === 'List' && Array.isArray(value['items'])) return value['items'].flatMap(extractObjects)
  for (const field of ['apiVersion', 'kind']) {
    if (typeof value[field] !== 'string') throw new Error(`an object has no ${field}`)
  }
  return [value]
}
