// What protects a campaign: clipping, capped weights, a differential privacy guarantee and secure aggregation.
// The operator derives these settings from the spec once, and gives the same value to the hub and to each pod.
// Every object is strict, so that a program rejects a setting that it would not enforce.
import * as z from 'zod'
import { withRule } from '#training/choice.ts'

const norm = z.number().gt(0).max(1e9)
const noiseMultiplier = z.number().gt(0)

/** The bounds and defaults that manifests share with the settings. */
export const CLIPPINGS = {
  Adaptive: {
    meaning: 'the norm follows a quantile of the norms of the updates (Andrew et al. 2021)',
    parameters: {
      initialNorm: norm.default(0.1).describe('Clipping norm of the first round.'),
      quantile: z
        .number()
        .gt(0)
        .lt(1)
        .default(0.5)
        .describe(
          'Share of the updates that should stay unclipped. After each round, the norm is multiplied by exp(-0.5 * (unclipped share - quantile)).',
        ),
    },
  },
  Fixed: {
    meaning: 'the same norm in every round',
    parameters: { maximumNorm: norm.describe('Maximum L2 norm of an update, over all trained values.') },
  },
}

/** In a group of two, each member could subtract its own update from the sum. */
export const MIN_GROUP_MEMBERS = 3
export const MAX_GROUP_MEMBERS = 32

/** A round then has 10,000 steps for each epoch. */
export const MIN_SAMPLING_RATE = 0.0001

export const BOUNDS = {
  norm,
  maxSamples: z.int().min(1).max(1e9),
  epsilon: z.number().gt(0).max(100),
  delta: withRule(z.number().gt(0).lt(1), {
    cel: 'self <= 0.001',
    holds: (value: number) => value <= 0.001,
    message: 'must be at most 0.001',
  }),
  maxRounds: z.int().min(1).max(10000),
  minRows: z.int().min(2).max(1e9),
  samplingRate: z.number().min(MIN_SAMPLING_RATE).max(1),
  groupBy: z.array(z.string().min(1).max(256)).min(1).max(8),
  minMembers: z.int().min(MIN_GROUP_MEMBERS).max(MAX_GROUP_MEMBERS),
}

const Clipping = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('Adaptive'), ...CLIPPINGS.Adaptive.parameters }),
  z.strictObject({ type: z.literal('Fixed'), ...CLIPPINGS.Fixed.parameters }),
])
export type Clipping = z.infer<typeof Clipping>

const claim = {
  /** Guarantees compose per data set. */
  dataset: z.string().min(1).max(253),
  epsilon: BOUNDS.epsilon,
  delta: BOUNDS.delta,
  maxRounds: BOUNDS.maxRounds,
  /** The only metric that is released. Each node's (Nodes) or sample's (Rows) value is clamped to 0…maximum. */
  metric: z.strictObject({ name: z.string().min(1).max(63), maximum: norm }),
}

const NodesGuarantee = z.strictObject({
  type: z.literal('Nodes'),
  ...claim,
  /** Of a whole round. The update, the count of unclipped updates and the metric share it. */
  noiseMultiplier,
})
export type NodesGuarantee = z.infer<typeof NodesGuarantee>

const RowsSettings = z.strictObject({
  type: z.literal('Rows'),
  ...claim,
  /** Of one DP-SGD step. */
  noiseMultiplier,
  /** Of one evaluation. */
  metricNoiseMultiplier: noiseMultiplier,
  /** Clipping norm of the gradient of one sample, or of one group. */
  maximumNorm: norm,
  /** Only in stored plans and accounts; see min-rows.ts. */
  minRows: BOUNDS.minRows.optional(),
  /** Every node samples at this rate and divides by `batchSize`, so a large node takes larger steps. */
  samplingRate: BOUNDS.samplingRate.optional(),
  /** The columns whose values identify the protected unit. Without them, the unit is one row. */
  groupBy: BOUNDS.groupBy.optional(),
  // The accounting depends on the rest. A pod compares them with what the hub assigns.
  batchSize: z.int().min(1),
  epochs: z.int().min(1),
  holdoutFraction: z.number().gt(0).lt(1),
  split: z.enum(['Tail', 'Random']),
  seed: z.int().min(0),
  /** No row decides how another is read or split. Only a guarantee with `minRows` may lack this, which changes its cost. */
  independentRows: z.literal(true).optional(),
})

const RowsGuarantee = RowsSettings.refine(
  ({ minRows, samplingRate, groupBy, split, independentRows }) =>
    samplingRate === undefined
      ? minRows !== undefined && groupBy === undefined
      : minRows === undefined && split === 'Random' && independentRows === true,
  'expected either minRows without groupBy, or samplingRate with a Random split and independentRows',
)
export type RowsGuarantee = z.infer<typeof RowsGuarantee>

export const Guarantee = z.discriminatedUnion('type', [NodesGuarantee, RowsGuarantee])
export type Guarantee = z.infer<typeof Guarantee>

/** All nodes take the same steps. A guarantee with minRows is accounted at the rate of a node of that size. */
export function getSampling({
  batchSize,
  epochs,
  minRows = batchSize,
  samplingRate,
}: Pick<RowsGuarantee, 'batchSize' | 'epochs' | 'minRows' | 'samplingRate'>): {
  samplingRate: number
  stepsPerRound: number
} {
  if (samplingRate !== undefined) return { samplingRate, stepsPerRound: Math.round(epochs / samplingRate) }
  return {
    samplingRate: Math.min(1, batchSize / minRows),
    stepsPerRound: Math.ceil((epochs * minRows) / batchSize),
  }
}

const SecureAggregation = z.strictObject({ minMembers: BOUNDS.minMembers, maxChange: norm })
export type SecureAggregation = z.infer<typeof SecureAggregation>

/** Parsing puts the keys in a fixed order, so equal settings have equal JSON. */
export const Protection = z.strictObject({
  clipping: Clipping.optional(),
  maxSamples: BOUNDS.maxSamples.optional(),
  guarantee: Guarantee.optional(),
  secureAggregation: SecureAggregation.optional(),
  /** Masks the updates of a campaign that sums integers. Unlike `secureAggregation`, it withholds nothing else. */
  maskedSums: z.strictObject({ minMembers: BOUNDS.minMembers }).optional(),
})
export type Protection = z.infer<typeof Protection>

/** Undefined unless updates leave the nodes only under masks, whichever setting asks for that. */
export function getMasking(protection: Protection | undefined): { readonly minMembers: number } | undefined {
  return protection?.secureAggregation ?? protection?.maskedSums
}

/** The canonical text of the settings. Two programs have the same settings if their texts are equal. */
export const serializeProtection = (protection: Protection): string =>
  JSON.stringify(Protection.parse(protection))

/** Parses the value of a pod's `--protection` flag. Throws if it is invalid. */
export function readProtection(json: string): Protection {
  const result = Protection.safeParse(JSON.parse(json))
  if (result.success) return result.data
  throw new RangeError(`protection settings: ${z.prettifyError(result.error)}`)
}
