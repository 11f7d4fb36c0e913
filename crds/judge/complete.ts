// Prunes null and unknown fields and applies defaults, as the API server does.
import { below, isFields, schemaOf, type Fields, type Schema } from './schema.ts'

/** @param unknown receives the path of each field that is not in the schema */
export function complete(schema: Schema, value: unknown, path: string, unknown: string[]): unknown {
  const { type, items = {} } = schema
  if (type === 'array' && Array.isArray(value)) {
    return value.map((item, index) => complete(items, item, `${path}[${index}]`, unknown))
  }
  if (type !== 'object' || !isFields(value)) return value
  const fields = withDefaults(schema, givenFields(value))
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, part]) => {
      const of = schemaOf(schema, name)
      if (of) return [[name, complete(of, part, below(path, name), unknown)]]
      unknown.push(below(path, name))
      return []
    }),
  )
}

/** Null fields count as absent. */
function givenFields(value: Fields): Fields {
  return Object.fromEntries(Object.entries(value).filter(([, part]) => part !== undefined && part !== null))
}

function withDefaults({ properties = {} }: Schema, given: Fields): Fields {
  const missing = Object.entries(properties).filter(
    ([name, field]) => field.default !== undefined && !Object.hasOwn(given, name),
  )
  return { ...given, ...Object.fromEntries(missing.map(([name, field]) => [name, field.default])) }
}
