// Converts the zod schemas to CustomResourceDefinitions. The API server accepts only structural schemas:
// definition.test.ts checks for unsupported keywords, and the cluster test has a real server compile the CEL rules.
import * as z from 'zod'
import { buildImmutableRules } from './common/immutable.ts'
import { GROUP, VERSION } from './common/names.ts'
import { validations } from './common/rules.ts'
import type { Kind } from './kinds.ts'

/** Converts a zod schema to a structural OpenAPI schema, including all defaults and descriptions. */
export function openApiSchema(shape: z.ZodType): Record<string, unknown> {
  const schema = z.toJSONSchema(shape, { target: 'openapi-3.0', io: 'input', reused: 'inline' })
  const { $schema: _dialect, ...rest } = schema as Record<string, unknown>
  return toStructural(rest) as Record<string, unknown>
}

type SchemaNode = Record<string, unknown>

function toStructural(node: unknown): unknown {
  if (Array.isArray(node)) return node.map(toStructural)
  if (typeof node !== 'object' || node === null) return node
  const supported = Object.entries(withDefault(node as SchemaNode)).filter((entry) =>
    isSupportedKeyword(node as SchemaNode, entry),
  )
  return Object.fromEntries(supported.map(([key, value]) => toKubernetesKeyword(key, toStructural(value))))
}

/** Maps `uniqueItems` and our `cel` keyword (see training/choice.ts) to their x-kubernetes-* forms. */
function toKubernetesKeyword(key: string, value: unknown): [string, unknown] {
  if (key === 'uniqueItems') return ['x-kubernetes-list-type', 'set']
  return [key === 'cel' ? 'x-kubernetes-validations' : key, value]
}

/** False for keywords that zod emits but the API server rejects or does not need. */
function isSupportedKeyword(node: SchemaNode, [key, value]: [string, unknown]): boolean {
  switch (key) {
    case 'propertyNames': // key schemas of maps
      return typeof value !== 'object'
    case 'pattern': // Drop the pattern if the field has a format, or if a CEL rule already checks that pattern.
      return typeof value !== 'string' || (node['format'] !== 'date-time' && !hasRuleForPattern(node, value))
    case 'anyOf':
      return node['x-kubernetes-int-or-string'] !== true
    case 'minimum':
    case 'maximum':
      return Math.abs(Number(value)) !== Number.MAX_SAFE_INTEGER
    default:
      return true
  }
}

const hasRuleForPattern = (node: SchemaNode, pattern: string): boolean =>
  JSON.stringify(node['x-kubernetes-validations'] ?? '').includes(JSON.stringify(pattern).slice(1, -1))

/** `kubectl explain` does not show defaults, so they are appended to the description. */
function withDefault(node: SchemaNode): SchemaNode {
  const { description, default: value } = node
  if (typeof description !== 'string' || !['string', 'number', 'boolean'].includes(typeof value)) return node
  return { ...node, description: `${description} Default: ${String(value)}.` }
}

/** Default status, so that clients do not treat an object as ready before the operator has reconciled it. */
const INITIAL_STATUS = { observedGeneration: -1 }

export function customResourceDefinition(kind: Kind): Record<string, unknown> {
  const spec = openApiSchema(kind.spec)
  const rules = [
    ...(kind.rules ?? []),
    ...buildImmutableRules(kind.kind, spec, kind.immutable, kind.formerDefaults),
  ]
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${kind.plural}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: kind.scope ?? 'Namespaced',
      names: {
        kind: kind.kind,
        listKind: `${kind.kind}List`,
        plural: kind.plural,
        singular: kind.kind.toLowerCase(),
        shortNames: kind.shortNames,
        // `kubectl delete tributary --all -n NAMESPACE` must not reach beyond the namespace.
        ...(!kind.scope && { categories: ['tributary'] }),
      },
      versions: [
        {
          name: VERSION,
          served: true,
          storage: true,
          ...(kind.status && { subresources: { status: {} } }),
          additionalPrinterColumns: kind.columns,
          schema: {
            openAPIV3Schema: {
              type: 'object',
              description: kind.description,
              required: ['spec'],
              ...(rules.length > 0 && validations(...rules)),
              properties: {
                apiVersion: { type: 'string' },
                kind: { type: 'string' },
                metadata: { type: 'object' },
                spec,
                ...(kind.account && { account: openApiSchema(kind.account) }),
                ...(kind.status && { status: { ...openApiSchema(kind.status), default: INITIAL_STATUS } }),
              },
            },
          },
        },
      ],
    },
  }
}
