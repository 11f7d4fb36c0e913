// Addresses nested fields by dotted path, such as payload.temperature or values.0.

export interface Field {
  readonly name: string
  readonly path: readonly string[]
}

/** The deepest path that fits in a 256-character column name. Deeper content counts as a single invalid value. */
const MAX_DEPTH = 128

export function isFlattened(value: unknown, depth: number): value is Record<string, unknown> {
  return depth < MAX_DEPTH && isContainer(value)
}

/** Lists the leaf fields in order. A Date is a leaf. */
export function listLeafFields(value: unknown, path: readonly string[] = []): Field[] {
  if (!isFlattened(value, path.length)) return [{ name: path.join('.'), path }]
  return Object.entries(value).flatMap(([key, inside]) => listLeafFields(inside, [...path, key]))
}

export function getAtPath(value: unknown, path: readonly string[]): unknown {
  let inside = value
  for (const key of path) {
    if (!isContainer(inside) || !Object.hasOwn(inside, key)) return undefined
    inside = inside[key]
  }
  return inside
}

/** The cell of an element that its list is too short to have. It counts as an empty cell. */
export const PAST_END = Symbol('past the end of the list')

/** Like getAtPath, but tells a list that is too short from a value that is absent. */
export function getCellAtPath(value: unknown, path: readonly string[]): unknown {
  const cell = getAtPath(value, path)
  if (cell !== undefined) return cell
  let inside = value
  for (const key of path) {
    if (Array.isArray(inside) && Number(key) >= inside.length) return PAST_END
    inside = getAtPath(inside, [key])
  }
  return undefined
}

export function isContainer(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !(value instanceof Date) && !ArrayBuffer.isView(value)
}
