// Reimplements the API server's schema validation: types, enums, bounds, required fields and duplicate list items.
// Messages match k8s.io/kube-openapi and k8s.io/apimachinery.
import { joinPath, isFields, getFieldSchema, type FieldError, type Schema } from './schema.ts'

export function* validateStructure(schema: Schema, value: unknown, path: string): Generator<FieldError> {
  const types = getAllowedTypes(schema)
  if (types.length === 0) return
  const type = getJsonType(value)
  if (!types.includes(type) && !(type === 'integer' && types.includes('number'))) {
    const text = `Invalid value: "${type}": ${path} in body must be of type ${types.join(',')}: "${type}"`
    yield { path, text, blocksRules: true }
    return
  }
  if (schema.enum && !schema.enum.includes(value)) {
    const supported = schema.enum.map(formatValue).join(', ')
    yield {
      path,
      text: `Unsupported value: ${formatValue(value)}: supported values: ${supported}`,
      unknown: { name: String(value), choices: schema.enum.map(String) },
      blocksRules: true,
    }
  }
  if (typeof value === 'number') yield* validateNumber(schema, value, path)
  else if (typeof value === 'string') yield* validateString(schema, value, path)
  else if (Array.isArray(value)) yield* validateList(schema, value, path)
  else if (isFields(value)) yield* validateObject(schema, value, path)
}

const formatValue = (value: unknown): string => JSON.stringify(value)

const invalid = (path: string, value: unknown, problem: string): FieldError => ({
  path,
  text: `Invalid value: ${formatValue(value)}: ${path} in body should ${problem}`,
})

function getAllowedTypes({ type, ...schema }: Schema): string[] {
  if (schema['x-kubernetes-int-or-string']) return ['integer', 'string']
  return type ? [type] : []
}

function getJsonType(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return Number.isInteger(value) ? 'integer' : typeof value
}

function* validateNumber(schema: Schema, value: number, path: string): Generator<FieldError> {
  const { minimum = -Infinity, maximum = Infinity, exclusiveMinimum, exclusiveMaximum } = schema
  if (exclusiveMinimum ? value <= minimum : value < minimum) {
    yield invalid(path, value, `be greater than ${exclusiveMinimum ? '' : 'or equal to '}${minimum}`)
  }
  if (exclusiveMaximum ? value >= maximum : value > maximum) {
    yield invalid(path, value, `be less than ${exclusiveMaximum ? '' : 'or equal to '}${maximum}`)
  }
}

function* validateString(schema: Schema, value: string, path: string): Generator<FieldError> {
  const { minLength = 0, maxLength = Infinity, pattern = '' } = schema
  const { length } = Array.from(value)
  if (length > maxLength) {
    yield { path, text: `Too long: may not be more than ${maxLength} bytes`, blocksRules: true }
  } else if (length < minLength) yield invalid(path, value, `be at least ${minLength} chars long`)
  else if (!new RegExp(pattern).test(value)) yield invalid(path, value, `match '${pattern}'`)
  if (schema.format === 'date-time' && (!DATE_TIME.test(value) || Number.isNaN(Date.parse(value)))) {
    const text = `Invalid value: ${formatValue(value)}: ${path} in body must be of type date-time: ${formatValue(value)}`
    yield { path, text, blocksRules: true }
  }
}

const DATE_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i

function* validateList(schema: Schema, value: readonly unknown[], path: string): Generator<FieldError> {
  const { items = {}, minItems = 0, maxItems = Infinity } = schema
  if (value.length < minItems) yield invalid(path, value.length, `have at least ${minItems} items`)
  if (value.length > maxItems) {
    yield {
      path,
      text: `Too many: ${value.length}: must have at most ${maxItems} items`,
      blocksRules: true,
      hasTooManyItems: true,
    }
    return
  }
  for (const [index, item] of value.entries()) yield* validateStructure(items, item, `${path}[${index}]`)
  yield* findDuplicates(schema, value, path)
}

/** Finds duplicate items in a set, or duplicate keys in a map-type list. */
function* findDuplicates(schema: Schema, value: readonly unknown[], path: string): Generator<FieldError> {
  const type = schema['x-kubernetes-list-type'] ?? 'atomic'
  if (type === 'atomic') return
  const times = new Map<string, number>()
  for (const [index, item] of value.entries()) {
    const key = formatValue(type === 'set' ? item : getItemKey(schema, item))
    const before = times.get(key) ?? 0
    if (before === 1) yield { path: `${path}[${index}]`, text: `Duplicate value: ${key}` }
    times.set(key, before + 1)
  }
}

/** The key fields that identify an item of a map-type list. */
export function getItemKey(schema: Schema, item: unknown): unknown {
  const names = schema['x-kubernetes-list-map-keys'] ?? []
  return isFields(item) ? Object.fromEntries(names.map((name) => [name, item[name]])) : item
}

function* validateObject(
  schema: Schema,
  value: Record<string, unknown>,
  path: string,
): Generator<FieldError> {
  const { required = [], maxProperties = Infinity } = schema
  const entries = Object.entries(value)
  if (entries.length > maxProperties) {
    yield {
      path,
      text: `Too many: ${entries.length}: must have at most ${maxProperties} items`,
      blocksRules: true,
    }
    return
  }
  for (const name of required) {
    if (!Object.hasOwn(value, name))
      yield { path: joinPath(path, name), text: 'Required value', blocksRules: true }
  }
  for (const [name, part] of entries) {
    yield* validateStructure(getFieldSchema(schema, name) ?? {}, part, joinPath(path, name))
  }
}
