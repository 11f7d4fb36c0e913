// Tracks field ownership for server-side apply. An apply removes the fields that it set earlier and now omits, unless
// another write also set them. Lists are atomic.
import { canonicalJson } from '#operator/kube/compare.ts'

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

const NOBODY: Paths = new Set()

/** Applies a JSON merge patch (RFC 7396): null removes a field, and lists are replaced. */
export function merge(target: Fields, patch: Fields): Fields {
  const merged = new Map(Object.entries(target))
  for (const [name, value] of Object.entries(patch)) {
    const before = merged.get(name)
    if (value === null) merged.delete(name)
    else merged.set(name, isRecord(value) ? merge(isRecord(before) ? before : {}, value) : value)
  }
  return Object.fromEntries(merged)
}

/** Records a write other than an apply. It takes ownership of every field that it changes. */
export function written(fields: Fields, before?: Owned): Owned {
  const old = valuesOf(before?.fields ?? {})
  const values = valuesOf(fields)
  const changed = new Set([...values.keys()].filter((path) => values.get(path) !== old.get(path)))
  const { applied, written: others } = before?.owners ?? { applied: NOBODY, written: NOBODY }
  return {
    fields,
    owners: {
      applied: applied.intersection(values).difference(changed),
      written: others.intersection(values).union(changed),
    },
  }
}

/** Force-applies the desired fields to either the status or the rest of the object, taking over conflicting fields. */
export function applied(wanted: Fields, before: Owned, part: 'status' | 'object'): Owned {
  const { fields, owners } = before
  const wantedValues = valuesOf(wanted)
  const inPart = [...owners.applied].filter((path) => path.startsWith('["status"') === (part === 'status'))
  const dropped = inPart.filter((path) => !wantedValues.has(path) && !owners.written.has(path))
  const remaining = dropped.reduce((left, path) => without(left, JSON.parse(path) as string[]), fields)
  const old = valuesOf(fields)
  const taken = new Set([...wantedValues.keys()].filter((path) => wantedValues.get(path) !== old.get(path)))
  return {
    fields: merge(remaining, wanted),
    owners: {
      applied: owners.applied.difference(new Set(inPart)).union(wantedValues),
      written: owners.written.difference(taken),
    },
  }
}

export function sameOwners(a: Owners, b: Owners): boolean {
  return isSame(a.applied, b.applied) && isSame(a.written, b.written)
}

function isSame(a: Paths, b: Paths): boolean {
  return a.size === b.size && a.isSubsetOf(b)
}

/** Flattens the fields into a map from path to leaf value (a scalar, list or empty object). */
function valuesOf(fields: Fields, parent: readonly string[] = []): Map<string, string> {
  const values = new Map<string, string>()
  for (const [name, value] of Object.entries(fields)) {
    const path = [...parent, name]
    if (!isFilled(value)) values.set(JSON.stringify(path), canonicalJson(value))
    else for (const [inner, text] of valuesOf(value, path)) values.set(inner, text)
  }
  return values
}

/** Removes the field at the path, along with any parent object that becomes empty. */
function without(fields: Fields, [name = '', ...inner]: readonly string[]): Fields {
  const value = fields[name]
  const left = inner.length > 0 && isRecord(value) ? without(value, inner) : value
  if (isFilled(left)) return { ...fields, [name]: left }
  return Object.fromEntries(Object.entries(fields).filter(([other]) => other !== name))
}

function isFilled(value: unknown): value is Fields {
  return isRecord(value) && Object.keys(value).length > 0
}

function isRecord(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
