// Reimplements the API server's schema validation: types, enums, bounds, required fields and duplicate list items.
// Messages match k8s.io/kube-openapi and k8s.io/apimachinery.
import { below, isFields, schemaOf, type Fault, type Schema } from './schema.ts'

export function* structuralFaults(schema: Schema, value: unknown, path: string): Generator<Fault> {
  const types = typesOf(schema)
  if (types.length === 0) return
  const type = typeOf(value)
  if (!types.includes(type) && !(type === 'integer' && types.includes('number'))) {
    const text = `Invalid value: "${type}": ${path} in body must be of type ${types.join(',')}: "${type}"`
    yield { path, text, blocksRules: true }
    return
  }
  if (schema.enum && !schema.enum.includes(value)) {
    const supported = schema.enum.map(shown).join(', ')
    yield {
      path,
      text: `Unsupported value: ${shown(value)}: supported values: ${supported}`,
      blocksRules: true,
    }
  }
  if (typeof value === 'number') yield* numberFaults(schema, value, path)
  else if (typeof value === 'string') yield* stringFaults(schema, value, path)
  else if (Array.isArray(value)) yield* listFaults(schema, value, path)
  else if (isFields(value)) yield* objectFaults(schema, value, path)
}

const shown = (value: unknown): string => JSON.stringify(value)

const invalid = (path: string, value: unknown, problem: string): Fault => ({
  path,
  text: `Invalid value: ${shown(value)}: ${path} in body should ${problem}`,
})

function typesOf({ type, ...schema }: Schema): string[] {
  if (schema['x-kubernetes-int-or-string']) return ['integer', 'string']
  return type ? [type] : []
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return Number.isInteger(value) ? 'integer' : typeof value
}

function* numberFaults(schema: Schema, value: number, path: string): Generator<Fault> {
  const { minimum = -Infinity, maximum = Infinity, exclusiveMinimum, exclusiveMaximum } = schema
  if (exclusiveMinimum ? value <= minimum : value < minimum) {
    yield invalid(path, value, `be greater than ${exclusiveMinimum ? '' : 'or equal to '}${minimum}`)
  }
  if (exclusiveMaximum ? value >= maximum : value > maximum) {
    yield invalid(path, value, `be less than ${exclusiveMaximum ? '' : 'or equal to '}${maximum}`)
  }
}

function* stringFaults(schema: Schema, value: string, path: string): Generator<Fault> {
  const { minLength = 0, maxLength = Infinity, pattern = '' } = schema
  const { length } = Array.from(value)
  if (length > maxLength) {
    yield { path, text: `Too long: may not be more than ${maxLength} bytes`, blocksRules: true }
  } else if (length < minLength) yield invalid(path, value, `be at least ${minLength} chars long`)
  else if (!new RegExp(pattern).test(value)) yield invalid(path, value, `match '${pattern}'`)
}

function* listFaults(schema: Schema, value: readonly unknown[], path: string): Generator<Fault> {
  const { items = {}, minItems = 0, maxItems = Infinity } = schema
  if (value.length < minItems) yield invalid(path, value.length, `have at least ${minItems} items`)
  if (value.length > maxItems) {
    yield { path, text: `Too many: ${value.length}: must have at most ${maxItems} items`, blocksRules: true }
    return
  }
  for (const [index, item] of value.entries()) yield* structuralFaults(items, item, `${path}[${index}]`)
  yield* repetitions(schema, value, path)
}

/** Finds duplicate items in a set, or duplicate keys in a map-type list. */
function* repetitions(schema: Schema, value: readonly unknown[], path: string): Generator<Fault> {
  const type = schema['x-kubernetes-list-type'] ?? 'atomic'
  if (type === 'atomic') return
  const times = new Map<string, number>()
  for (const [index, item] of value.entries()) {
    const key = shown(type === 'set' ? item : keyOf(schema, item))
    const before = times.get(key) ?? 0
    if (before === 1) yield { path: `${path}[${index}]`, text: `Duplicate value: ${key}` }
    times.set(key, before + 1)
  }
}

/** The key fields that identify an item of a map-type list. */
export function keyOf(schema: Schema, item: unknown): unknown {
  const names = schema['x-kubernetes-list-map-keys'] ?? []
  return isFields(item) ? Object.fromEntries(names.map((name) => [name, item[name]])) : item
}

function* objectFaults(schema: Schema, value: Record<string, unknown>, path: string): Generator<Fault> {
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
      yield { path: below(path, name), text: 'Required value', blocksRules: true }
  }
  for (const [name, part] of entries) {
    yield* structuralFaults(schemaOf(schema, name) ?? {}, part, below(path, name))
  }
}
