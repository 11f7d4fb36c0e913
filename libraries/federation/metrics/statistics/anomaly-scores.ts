// A histogram of anomaly scores with logarithmic bins, each 0.54 % wide, over the whole range of float32.
import { sumBy } from '#util/sum.ts'
import type { Statistic } from '../../wire/generated/tributary.ts'
import { increment, isCountVector, toSparse } from './statistic.ts'

const BINS_PER_OCTAVE = 128
const MIN_EXPONENT = -150
const MAX_EXPONENT = 128
const BINS = (MAX_EXPONENT - MIN_EXPONENT) * BINS_PER_OCTAVE + 1

export class AnomalyHistogram {
  readonly #counts = new Map<number, number>()

  /** Scores must be finite. Bin 0 holds the score 0. */
  add(scores: Iterable<number>): void {
    for (const score of scores) {
      const bin = score > 0 ? Math.ceil((Math.log2(score) - MIN_EXPONENT) * BINS_PER_OCTAVE) : 0
      increment(this.#counts, Math.min(Math.max(bin, 0), BINS - 1))
    }
  }

  finish(): Statistic {
    return toSparse(BINS, this.#counts)
  }
}

export function isAnomalyHistogram(vector: Statistic): boolean {
  return isCountVector(vector, BINS)
}

/** Interpolates like numpy.quantile, but between the bins' upper edges, so that equal scores are never anomalies. */
export function findQuantile(
  histogram: ReadonlyMap<number, number>,
  quantile: number,
): { value: number; count: number } | undefined {
  const bins = [...histogram].sort(([a], [b]) => a - b)
  const count = sumBy(bins, ([, scores]) => scores)
  if (count === 0) return undefined
  const readEdge = (rank: number): number => {
    let seen = 0
    const [bin = 0] = bins.find(([, scores]) => (seen += scores) > rank) ?? []
    return bin === 0 ? 0 : 2 ** (bin / BINS_PER_OCTAVE + MIN_EXPONENT)
  }
  const rank = quantile * (count - 1)
  const low = readEdge(Math.floor(rank))
  const high = readEdge(Math.ceil(rank))
  return { value: low + (high - low) * (rank % 1), count }
}
