// Generates values.yaml and values.schema.json from the schema in values.ts.
import { Document, isMap, isScalar, type YAMLMap } from 'yaml'
import { z } from 'zod'
import { wrap } from '#util/text/wrap.ts'
import { Values } from './values.ts'

export interface JsonSchema {
  description?: string
  properties?: Record<string, JsonSchema>
  [keyword: string]: unknown
}

/** Helm validates values against this JSON Schema. It uses draft 7 and rejects unknown keys. */
export function valuesSchema(): JsonSchema {
  const schema = z.toJSONSchema(Values, {
    target: 'draft-7',
    io: 'input',
    reused: 'inline',
  }) as JsonSchema
  return { ...(withoutKubernetes(schema) as JsonSchema), title: 'Values of the tributary chart' }
}

/** Strips the x-kubernetes-* keywords (CEL rules, list types), which Helm does not understand. */
function withoutKubernetes(node: unknown): unknown {
  if (Array.isArray(node)) return node.map(withoutKubernetes)
  if (typeof node !== 'object' || node === null) return node
  const entries = Object.entries(node).filter(([keyword]) => !keyword.startsWith('x-kubernetes-'))
  return Object.fromEntries(entries.map(([keyword, value]) => [keyword, withoutKubernetes(value)]))
}

/** Users remove a default with `null`. The schema must allow it, because --reuse-values keeps the null key. */
function makeNullable(schema: JsonSchema, defaults: unknown): JsonSchema {
  const { type, anyOf, enum: choices } = schema as { type?: string; anyOf?: object[]; enum?: unknown[] }
  return {
    ...withNullableFields(schema, defaults),
    ...(type && { type: [type, 'null'] }),
    ...(anyOf && { anyOf: [...anyOf, { type: 'null' }] }),
    ...(choices && { enum: [...choices, null] }),
  }
}

function withNullableFields(schema: JsonSchema, defaults: unknown): JsonSchema {
  if (typeof defaults !== 'object' || defaults === null || Object.keys(defaults).length === 0) return schema
  const { properties, additionalProperties: entries } = schema
  const fields = Object.entries(properties ?? {}).map(([name, field]): [string, JsonSchema] => [
    name,
    name in defaults ? makeNullable(field, (defaults as Record<string, unknown>)[name]) : field,
  ])
  return {
    ...schema,
    ...(properties && { properties: Object.fromEntries(fields) }),
    ...(typeof entries === 'object' && {
      additionalProperties: makeNullable(entries as JsonSchema, undefined),
    }),
  }
}

export const valuesSchemaFile = (): string =>
  `${JSON.stringify(withNullableFields(valuesSchema(), Values.parse({})), null, 2)}\n`

const HEADER = ` Values of the tributary chart. Generated from charts/values.ts by \`make generate\`. values.schema.json\n defines the allowed values; unknown keys are rejected.`

/** Renders every value with its default. A comment above each value gives its description. */
export function valuesFile(): string {
  const document = new Document(Values.parse({}), { aliasDuplicateObjects: false })
  document.commentBefore = HEADER
  if (isMap(document.contents)) describeFields(document.contents, valuesSchema(), 0)
  return document.toString({ lineWidth: 0 })
}

function describeFields(map: YAMLMap, schema: JsonSchema, depth: number): void {
  for (const { key, value } of map.items) {
    if (!isScalar(key)) continue
    const field = schema.properties?.[String(key.value)]
    if (field?.description === undefined) continue
    key.commentBefore = wrap(field.description, 107 - 2 * depth)
      .map((line) => ` ${line}`)
      .join('\n')
    key.spaceBefore = depth === 0 && key !== map.items[0]?.key
    if (isMap(value) && field.properties !== undefined) describeFields(value, field, depth + 1)
  }
}
