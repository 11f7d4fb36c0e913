// Converts the CRDs' schemas to one JSON schema for editors. It lacks the CEL rules, which `tributary check` runs.
import { API_VERSION, GROUP } from './common/names.ts'
import { KINDS, type Kind } from './kinds.ts'
import type { Fields, Schema } from './validation/schema.ts'
import { schemaWithoutStatus } from './validation/validate.ts'

/** Accepts any object of another API group, such as a Node or a ConfigMap. */
export function manifestsJsonSchema(): Fields {
  const text = (examples: string[]): Fields => ({ type: 'string', examples })
  const isOurs = { properties: { apiVersion: { pattern: `^${GROUP.replaceAll('.', '[.]')}/` } } }
  const kinds = KINDS.map(({ kind }) => kind)
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Tributary manifest',
    type: 'object',
    required: ['apiVersion', 'kind'],
    properties: { apiVersion: text([API_VERSION]), kind: text(kinds) },
    if: isOurs,
    then: {
      properties: { apiVersion: { const: API_VERSION }, kind: { enum: kinds } },
      allOf: KINDS.map(describeKind),
    },
  }
}

function describeKind(kind: Kind): Fields {
  const schema = schemaWithoutStatus(kind)
  // The output of `kubectl get` has a status, which the API server ignores.
  const properties = { ...schema.properties, status: {} }
  return {
    if: { required: ['kind'], properties: { kind: { const: kind.kind } } },
    then: toJsonSchema({ ...schema, properties }),
  }
}

function toJsonSchema(schema: Schema): Fields {
  const { properties, items, additionalProperties } = schema
  const converted = Object.entries(properties ?? {}).map(([name, field]) => [name, toJsonSchema(field)])
  return {
    ...Object.fromEntries(Object.entries(schema).flatMap((entry) => convertKeyword(schema, entry))),
    ...(items && { items: toJsonSchema(items) }),
    ...(additionalProperties && { additionalProperties: toJsonSchema(additionalProperties) }),
    ...(properties && {
      properties: Object.fromEntries(converted),
      additionalProperties: schema['x-kubernetes-preserve-unknown-fields'] ?? false,
    }),
  }
}

function convertKeyword(schema: Schema, [key, value]: [string, unknown]): [string, unknown][] {
  switch (key) {
    case 'x-kubernetes-int-or-string':
      return [['type', ['integer', 'string']]]
    case 'x-kubernetes-list-type':
      return value === 'set' ? [['uniqueItems', true]] : []
    // OpenAPI has a flag beside the bound, where JSON Schema has a number.
    case 'exclusiveMinimum':
      return [[key, schema.minimum]]
    case 'exclusiveMaximum':
      return [[key, schema.maximum]]
    default:
      return key.startsWith('x-kubernetes-') ? [] : [[key, value]]
  }
}
