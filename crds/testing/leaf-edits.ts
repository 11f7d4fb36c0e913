// Derives edits of every leaf field of a FederatedRound's spec from its schema, so a new field is tested at once.
import { openApiSchema } from '../definition.ts'
import { FederatedRoundSpec } from '../federated-round/federated-round.ts'
import { type Fields, isFields, type Schema } from '../validation/schema.ts'
import { PROTECTIONS, withSamplingRate } from './invalid-privacy.ts'
import { treeRound } from './invalid-trees.ts'
import { containerRound, evaluationRound, minimalRound, plannedRound, statisticsRound } from './manifests.ts'

export interface LeafEdits {
  /** Such as `participants.windows.0.schedule`. */
  readonly path: string
  /** A valid spec to which the edits were made. */
  readonly base: Fields
  /** The spec without the field, and with two different values. Not all of these are valid. */
  readonly specs: readonly [without: Fields, one: Fields, other: Fields]
}

const expression = { matchExpressions: [{ key: 'tier', operator: 'In', values: ['edge'] }] }
const select = (fields: Fields) => minimalRound({ participants: { profiles: ['gateway'], ...fields } })
const zones = (fields: Fields) => minimalRound({ hierarchy: { type: 'Zones', zones: fields } })

/** The first match is the campaign whose field is edited. */
const BASES: readonly (readonly [RegExp, { spec: Fields }])[] = [
  [/^task\.statistics/, statisticsRound()],
  [/^task\.evaluation/, evaluationRound()],
  [/^trainer\.container/, containerRound()],
  [/^trainer\.trees/, treeRound()],
  [/^privacy\.guarantee\.rows/, minimalRound(withSamplingRate())],
  [/^privacy\.guarantee|^rounds/, minimalRound(PROTECTIONS.Nodes)],
  [/^privacy/, minimalRound(PROTECTIONS.masked)],
  [/^participants\.readmit/, select({ maxRefusals: 3 })],
  [/^participants\.nodeSelector/, select({ nodeSelector: expression })],
  [/^participants/, plannedRound()],
  [/^hierarchy\.zones\.controller\.nodeSelector/, zones({ controller: { nodeSelector: expression } })],
  [/^until\.(atLeast|atMost)/, minimalRound({ until: { metric: 'loss', patience: 3 } })],
  [/^until/, minimalRound({ until: { metric: 'loss', atMost: 0.1 } })],
  [
    /^template\.tolerations/,
    minimalRound({ template: { tolerations: [{ key: 'tier', effect: 'NoExecute' }] } }),
  ],
  [
    /^publish/,
    minimalRound({ personalization: { type: 'Ditto', ditto: { lambda: 1 }, serve: 'Personalized' } }),
  ],
]

/** For the fields whose rules reject what the schema alone suggests. */
const VALUES: readonly (readonly [RegExp, readonly [unknown, unknown]])[] = [
  [/\.(requests|limits)\.|memoryLimit$/, ['1Gi', '2Gi']],
  [/minCharge$|zones\.minUpdates$/, ['40%', '50%']],
  [/\.schedule$/, ['0 2 * * *', '0 3 * * *']],
  [/timeZone$/, ['Europe/Vienna', 'Asia/Seoul']],
  [/^until\.metric/, ['accuracy', 'macroF1']],
]

function chooseValues(schema: Schema, path: string): readonly [unknown, unknown] {
  const [, listed] = VALUES.find(([pattern]) => pattern.test(path)) ?? []
  if (listed) return listed
  if (schema.items) {
    const items = chooseValues(schema.items, path)
    return [items, items.toReversed()]
  }
  if (schema.enum) return [schema.enum[0], schema.enum[1] ?? schema.enum[0]]
  if (schema.type === 'boolean') return [true, false]
  return schema.type === 'string' ? ['a', 'b'] : chooseNumbers(schema)
}

function chooseNumbers({ type, minimum = 0, maximum = Infinity }: Schema): [number, number] {
  const step = type === 'integer' ? 1 : Math.min(maximum - minimum, 1) / 4
  return [minimum + step, Math.min(minimum + 2 * step, maximum)]
}

/** A list of objects is represented by its first item, and a map by one entry. A list of scalars is a leaf. */
function listChildren({ properties, items, additionalProperties }: Schema): Record<string, Schema> {
  if (items?.properties) return { 0: items }
  return properties ?? (additionalProperties ? { memory: additionalProperties } : {})
}

interface Leaf {
  readonly steps: readonly string[]
  readonly schema: Schema
  /** Whether the field identifies an item of a map-type list. */
  readonly isKey: boolean
}

function listLeaves(schema: Schema, steps: readonly string[], keys: readonly string[] = []): Leaf[] {
  const children = Object.entries(listChildren(schema))
  if (children.length === 0) return [{ steps, schema, isKey: keys.includes(steps.at(-1) ?? '') }]
  const inner = schema['x-kubernetes-list-map-keys'] ?? keys
  return children.flatMap(([name, child]) => listLeaves(child, [...steps, name], inner))
}

/** The smallest value that has all required fields. */
function fill(schema: Schema, path: string): unknown {
  const children = listChildren(schema)
  if (Object.keys(children).length === 0) return chooseValues(schema, path)[0]
  if (schema.items) return [fill(schema.items, path)]
  const required = Object.entries(children).filter(([name]) => schema.required?.includes(name))
  return Object.fromEntries(required.map(([name, child]) => [name, fill(child, `${path}.${name}`)]))
}

/** Creates missing parents, and sets the `type` that selects a member of a union. */
function withLeaf(
  schema: Schema,
  parent: unknown,
  [name, ...rest]: readonly string[],
  leaf: unknown,
): unknown {
  if (name === undefined) return leaf
  const child = listChildren(schema)[name] ?? {}
  const present = (parent as Fields)[name] ?? fill(child, name)
  const value = withLeaf(child, present, rest, leaf)
  if (!isFields(parent)) return [value]
  const type = schema.properties?.['type']?.enum?.find(
    (each) => String(each).toLowerCase() === name.toLowerCase(),
  )
  return { ...parent, ...(type !== undefined && { type }), [name]: value }
}

export function listLeafEdits(): LeafEdits[] {
  const root: Schema = openApiSchema(FederatedRoundSpec)
  return listLeaves(root, []).map(({ steps, schema, isKey }) => {
    const path = steps.join('.')
    const { spec: base } = BASES.find(([pattern]) => pattern.test(path))?.[1] ?? minimalRound()
    const [one, other] = chooseValues(schema, path)
    const set = (value: unknown): Fields => withLeaf(root, base, steps, value) as Fields
    // Server-side apply cannot read a list whose item lacks its key, so the whole list is left out.
    return { path, base, specs: [isKey ? base : set(undefined), set(one), set(other)] }
  })
}
