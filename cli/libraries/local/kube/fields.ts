// Tracks field ownership for server-side apply. If an apply omits a field that an earlier apply set, the field is
// removed, unless another kind of write also set it. Lists are atomic.
import { isFields } from '#crds/validation/schema.ts'
import { toSortedJson } from '#util/sorted-json.ts'

export type Fields = Readonly<Record<string, unknown>>

/** JSON-encoded field paths. */
type Paths = ReadonlySet<string>

export interface Owners {
  /** Set by server-side apply. */
  applied: Paths
  /** Set by any other write. */
  written: Paths
}

export interface Owned {
  fields: Fields
  owners: Owners
}

const NO_PATHS: Paths = new Set()

/** Applies a JSON merge patch (RFC 7396): null removes a field, and lists are replaced. */
export function merge(target: Fields, patch: Fields): Fields {
  const merged = new Map(Object.entries(target))
  for (const [name, value] of Object.entries(patch)) {
    const before = merged.get(name)
    if (value === null) merged.delete(name)
    else merged.set(name, isFields(value) ? merge(isFields(before) ? before : {}, value) : value)
  }
  return Object.fromEntries(merged)
}

/** Records a write other than server-side apply. The write takes ownership of every field that it changes. */
export function recordWrite(fields: Fields, before?: Owned): Owned {
  const old = flattenFields(before?.fields ?? {})
  const values = flattenFields(fields)
  const changed = new Set([...values.keys()].filter((path) => values.get(path) !== old.get(path)))
  const { applied: applyFields, written: others } = before?.owners ?? { applied: NO_PATHS, written: NO_PATHS }
  return {
    fields,
    owners: {
      applied: applyFields.intersection(values).difference(changed),
      written: others.intersection(values).union(changed),
    },
  }
}

/** Applies the desired fields and takes over conflicting ones. `part` selects the status or everything else. */
export function applyFields(desired: Fields, before: Owned, part: 'status' | 'object'): Owned {
  const { fields, owners } = before
  const desiredValues = flattenFields(desired)
  const inPart = [...owners.applied].filter((path) => path.startsWith('["status"') === (part === 'status'))
  const dropped = inPart.filter((path) => !desiredValues.has(path) && !owners.written.has(path))
  const remaining = dropped.reduce((left, path) => removePath(left, JSON.parse(path) as string[]), fields)
  const old = flattenFields(fields)
  const taken = new Set([...desiredValues.keys()].filter((path) => desiredValues.get(path) !== old.get(path)))
  return {
    fields: merge(remaining, desired),
    owners: {
      applied: owners.applied.difference(new Set(inPart)).union(desiredValues),
      written: owners.written.difference(taken),
    },
  }
}

export function hasSameOwners(a: Owners, b: Owners): boolean {
  return isSame(a.applied, b.applied) && isSame(a.written, b.written)
}

function isSame(a: Paths, b: Paths): boolean {
  return a.size === b.size && a.isSubsetOf(b)
}

/** Flattens the fields into a map from path to leaf value (a scalar, list or empty object). */
function flattenFields(fields: Fields, parent: readonly string[] = []): Map<string, string> {
  const values = new Map<string, string>()
  for (const [name, value] of Object.entries(fields)) {
    const path = [...parent, name]
    if (!isNonEmptyRecord(value)) values.set(JSON.stringify(path), toSortedJson(value))
    else for (const [inner, text] of flattenFields(value, path)) values.set(inner, text)
  }
  return values
}

/** Removes the field at the path, along with any parent object that becomes empty. */
function removePath(fields: Fields, [name = '', ...inner]: readonly string[]): Fields {
  const value = fields[name]
  const left = inner.length > 0 && isFields(value) ? removePath(value, inner) : value
  if (isNonEmptyRecord(left)) return { ...fields, [name]: left }
  return Object.fromEntries(Object.entries(fields).filter(([other]) => other !== name))
}

function isNonEmptyRecord(value: unknown): value is Fields {
  return isFields(value) && Object.keys(value).length > 0
}
