// Compares desired objects with those stored by the API server. Pure.

import { parseQuantity } from '#crds/common/quantity.ts'
import { toSortedJson } from '#util/sorted-json.ts'

/** Compares as JSON, ignoring key order and undefined fields. A status is large, so this stops at a difference. */
export function equalValues(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, index) => equalValues(item ?? null, b[index] ?? null))
  if (!isPlain(a) || !isPlain(b)) return toSortedJson(a) === toSortedJson(b)
  return (
    Object.keys(a).every((key) => equalValues(a[key], Object.hasOwn(b, key) ? b[key] : undefined)) &&
    Object.keys(b).every((key) => Object.hasOwn(a, key) || b[key] === undefined)
  )
}

const isPlain = (value: unknown): value is Record<string, unknown> =>
  isRecord(value) && Object.getPrototypeOf(value) === Object.prototype

/** Whether `desired` has an empty object where `observed` has one with entries. Lists are not searched. */
export function emptiesMap(observed: unknown, desired: unknown): boolean {
  if (!isRecord(observed) || !isRecord(desired)) return false
  const entries = Object.entries(desired).filter(([, value]) => value !== undefined)
  if (entries.length === 0) return Object.keys(observed).length > 0
  return entries.some(([key, value]) => emptiesMap(observed[key], value))
}

/** Returns the path of the first desired field that differs. Extra fields and extra named list items are OK. */
export function findDifference(desired: unknown, observed: unknown, path = ''): string | undefined {
  if (desired === undefined) return undefined
  if (Array.isArray(desired)) return findListDifference(desired, observed, path)
  if (isRecord(desired)) return findRecordDifference(desired, observed, path)
  return isSameScalar(desired, observed) ? undefined : path
}

function findRecordDifference(
  desired: Record<string, unknown>,
  observed: unknown,
  path: string,
): string | undefined {
  // The server omits empty objects.
  if (observed === undefined && Object.keys(desired).length === 0) return undefined
  if (!isRecord(observed)) return path
  for (const [field, value] of Object.entries(desired)) {
    const difference = findDifference(value, observed[field], path === '' ? field : `${path}.${field}`)
    if (difference !== undefined) return difference
  }
  return undefined
}

function findListDifference(desired: unknown[], observed: unknown, path: string): string | undefined {
  if (observed === undefined && desired.length === 0) return undefined
  if (!Array.isArray(observed)) return path
  const key = findListKey(desired)
  if (!key && observed.length !== desired.length) return path
  for (const [index, item] of desired.entries()) {
    const counterpart: unknown = key ? findByKey(observed, key, item) : observed[index]
    const difference = findDifference(item, counterpart, `${path}[${String(index)}]`)
    if (difference !== undefined) return difference
  }
  return undefined
}

const LIST_KEYS = ['name', 'type', 'uid', 'mountPath', 'containerPort'] as const

/** Returns the merge key of a list of named items. Other lists are compared by position. */
function findListKey(items: unknown[]): string | undefined {
  return LIST_KEYS.find((key) => items.length > 0 && items.every((item) => isRecord(item) && key in item))
}

function findByKey(items: unknown[], key: string, desired: unknown): unknown {
  const name = isRecord(desired) ? desired[key] : undefined
  return items.find((item) => isRecord(item) && item[key] === name)
}

function isSameScalar(desired: unknown, observed: unknown): boolean {
  if (desired === observed) return true
  // The server often omits zero values.
  if (observed === undefined) return desired === '' || desired === false || desired === null || desired === 0
  const a = parseQuantity(desired)
  return a !== undefined && a === parseQuantity(observed)
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
