// The metric of a Rows guarantee: a noised sum and a noised count, so that a large node counts more.
// Each protected unit has a value v in 0…1 and adds (v, 1 - v) to a pair. That moves the pair by at most 1, so the count
// costs no more privacy than the sum alone. A node without samples releases the noise alone.
import { addNoise } from '#federation/privacy/noise.ts'
import type { RowsGuarantee } from '#federation/privacy/settings.ts'
import type { Ratio } from '#federation/wire/generated/tributary.ts'
import type { EvaluateRequest, LocalTrainer, SampleSource } from '#training/index.ts'
import { withWeights } from '#training/runtime/sample-source.ts'
import { getSampleWeight } from '#training/runtime/sample-weights.ts'

import type { RowsJob } from '../jobs.ts'

export type RowsEvaluator = Pick<LocalTrainer, 'manifest' | 'evaluate'>
export type RowsRequest = EvaluateRequest & { readonly samples: SampleSource }

/**
 * The noise's grid holds 2²² times the sensitivity, and a node may have more rows. Stating a higher sensitivity, with a
 * multiplier that is lower by the same factor, gives the same noise on a coarser grid.
 */
const GRID_FACTOR = 2 ** 10
/** Covers the rounding to that grid and the rounding of the sum. */
const ROUNDING_MARGIN = 1 + 2 ** -10

/** Neither number is clamped, which would bias the hub's totals. At a small node, both can be negative. */
export async function measureNoisedRatio(
  trainer: RowsEvaluator,
  request: RowsRequest,
  { guarantee, secret }: RowsJob,
): Promise<Ratio> {
  const pair = await sumPairs(trainer, request, guarantee)
  const noiseMultiplier = (guarantee.metricNoiseMultiplier * ROUNDING_MARGIN) / GRID_FACTOR
  const scale = { sensitivity: GRID_FACTOR, noiseMultiplier, dimension: pair.length }
  addNoise(pair, { ...scale, key: secret, purpose: 'evaluation' })
  const [sum = 0, rest = 0] = pair
  return { sum: sum * guarantee.metric.maximum, count: sum + rest }
}

/** The value of a group is the mean of its samples' values, so a group with many samples counts once. */
async function sumPairs(
  trainer: RowsEvaluator,
  request: RowsRequest,
  guarantee: RowsGuarantee,
): Promise<Float64Array> {
  const { samples } = request
  const { name, maximum } = guarantee.metric
  const groups = guarantee.groupBy && samples.protectedGroups
  const totals = new Map<number, { total: number; count: number }>()
  let sum = 0
  let rest = 0
  const addUnit = (share: number): void => {
    sum += share
    rest += 1 - share
  }
  if (hasLabel(samples, trainer))
    await trainer.evaluate({
      ...request,
      samples: withWeights(samples, undefined),
      onMetrics: (metrics: Readonly<Record<string, number>>, sample) => {
        const value = metrics[name]
        if (value === undefined) return
        const share = clampValue(value, guarantee) / maximum
        const group = groups?.[sample]
        if (group === undefined) addUnit(share)
        else {
          const { total = 0, count = 0 } = totals.get(group) ?? {}
          totals.set(group, { total: total + share, count: count + 1 })
        }
      },
    })
  for (const { total, count } of totals.values()) addUnit(total / count)
  return Float64Array.of(sum, rest)
}

/** A value that is not a number counts as the worst one. */
function clampValue(value: number, { metric: { name, maximum } }: RowsGuarantee): number {
  if (Number.isNaN(value)) return name === 'accuracy' ? 0 : maximum
  return Math.max(0, Math.min(maximum, value))
}

/** An evaluation fails without any label, and that failure would have no noise. */
function hasLabel({ labels: y, count }: SampleSource, { manifest }: RowsEvaluator): boolean {
  if (!y) return count > 0
  for (let sample = 0; sample < count; sample++)
    if (getSampleWeight({ y, count }, sample, manifest) > 0) return true
  return false
}
