// Prunes null and unknown fields and applies defaults, as the API server does.
import { joinPath, isFields, getFieldSchema, type FieldError, type Fields, type Schema } from './schema.ts'

/** @param unknown receives an error for each field that is not in the schema */
export function pruneAndDefault(
  schema: Schema,
  value: unknown,
  path: string,
  unknown: FieldError[],
): unknown {
  const { type, items = {} } = schema
  if (type === 'array' && Array.isArray(value)) {
    return value.map((item, index) => pruneAndDefault(items, item, `${path}[${index}]`, unknown))
  }
  if (type !== 'object' || !isFields(value) || schema['x-kubernetes-preserve-unknown-fields']) return value
  const fields = withDefaults(schema, givenFields(value))
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, part]) => {
      const fieldSchema = getFieldSchema(schema, name)
      if (fieldSchema) return [[name, pruneAndDefault(fieldSchema, part, joinPath(path, name), unknown)]]
      const field = joinPath(path, name)
      const choices = Object.keys(schema.properties ?? {})
      unknown.push({ path: field, text: `unknown field "${field}"`, unknown: { name, choices } })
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
