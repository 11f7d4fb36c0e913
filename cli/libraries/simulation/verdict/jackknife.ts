// Paired 95 % intervals from the delete-a-block jackknife. It needs only scores of pooled blocks, so it works for every
// metric. For a mean over equal blocks, it is the paired t interval of the blocks' means.
import type { Difference } from '#insights/verdict/verdict.ts'
import { sumBy } from '#util/sum.ts'

/** A score is NaN if it is undefined. */
export interface Estimate {
  readonly value: number
  /** For each block, the score of all others. */
  readonly without: readonly number[]
}

const MIN_BLOCKS = 3
const MIN_SAMPLES = 20
/** The 97.5 % quantiles of Student's t distribution, for 1 to 19 degrees of freedom. */
export const T_QUANTILES = [
  12.7062, 4.3027, 3.1824, 2.7764, 2.5706, 2.4469, 2.3646, 2.306, 2.2622, 2.2281, 2.201, 2.1788, 2.1604,
  2.1448, 2.1314, 2.1199, 2.1098, 2.1009, 2.093,
]

/** Returns all blocks, and then the others of each block. */
export function listSubsets<Block>(blocks: readonly Block[]): (readonly Block[])[] {
  return [blocks, ...blocks.map((_, index) => blocks.toSpliced(index, 1))]
}

/** `scores` are those of `listSubsets`. */
export function toEstimate([value = NaN, ...without]: readonly (number | undefined)[]): Estimate {
  return { value, without: without.map((score) => score ?? NaN) }
}

/** The mean of several models' scores on the same blocks. */
export function averageEstimates(all: readonly Estimate[]): Estimate {
  const average = (get: (estimate: Estimate) => number | undefined): number =>
    sumBy(all, (estimate) => get(estimate) ?? NaN) / all.length
  return {
    value: average(({ value }) => value),
    without: (all[0]?.without ?? []).map((_, block) => average(({ without }) => without[block])),
  }
}

export interface Sampling {
  /** No single answer moves the score by much more than 1 / samples. */
  readonly samples: number
  /** Whether the score counts right and wrong answers, one for each sample. */
  readonly countsAnswers: boolean
}

/** Returns `one` minus `other`, or undefined if either is undefined. */
export function subtract(
  one: Estimate,
  other: Estimate,
  { samples, countsAnswers }: Sampling,
): Difference | undefined {
  const value = one.value - other.value
  if (!Number.isFinite(value)) return undefined
  const differences = one.without.map((score, block) => score - (other.without[block] ?? NaN))
  const { length } = differences
  const mean = sumBy(differences, (each) => each) / length
  const variance = ((length - 1) / length) * sumBy(differences, (each) => (each - mean) ** 2)
  // Two models may disagree on very few samples, whose spread then understates the noise. As in Bonett and Price's
  // interval for paired proportions, one more disagreement is assumed in each direction.
  const unseen = countsAnswers ? 2 / samples ** 2 : 0
  const margin = (T_QUANTILES[length - 2] ?? NaN) * Math.sqrt(variance + unseen)
  return length < MIN_BLOCKS || samples < MIN_SAMPLES || !Number.isFinite(margin)
    ? { value }
    : { value, margin }
}
