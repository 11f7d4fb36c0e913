// The running sums of the nodes whose statistics describe the same target.
import type { Metric, Pooled, Target } from './metric.ts'
import { selectNoChange, StatisticsPool } from './statistics/index.ts'
import { addCounts, type Vectors } from './statistics/statistic.ts'
import type { Weighting } from './weights.ts'

export class Group {
  readonly target: Target
  readonly model: StatisticsPool
  readonly noChange: StatisticsPool
  readonly confusion = new Map<number, number>()
  readonly anomalyScores = new Map<number, number>()
  nodes = 0
  samples = 0
  /** Whether a node has sample weights. The samples of the others have weight 1. */
  isWeighted = false
  /** The number of nodes whose weights have changed much by blurring. */
  roughNodes = 0
  #weight = 0

  constructor(target: Target) {
    this.target = target
    this.model = new StatisticsPool(target)
    this.noChange = new StatisticsPool(target)
  }

  get meanWeight(): number {
    return this.#weight > 0 ? this.#weight / this.samples : 1
  }

  add(vectors: Vectors, samples: number, { meanWeight, hasRoughWeights = false }: Weighting = {}): void {
    this.isWeighted ||= meanWeight !== undefined
    this.#weight += samples * (meanWeight ?? 1)
    this.roughNodes += Number(hasRoughWeights)
    this.nodes += 1
    this.samples += samples
    this.model.add(vectors)
    this.noChange.add(selectNoChange(vectors))
    addCounts(this.confusion, vectors['confusion'])
    addCounts(this.anomalyScores, vectors['anomalyScores'])
  }
}

/** Computes the metrics whose statistics are there. An undefined metric gets a note instead of a value. */
export function finalizeAll(
  metrics: readonly Metric[],
  pooled: Pooled,
): { values: Record<string, number>; notes: string[] } {
  const values: Record<string, number> = {}
  const notes: string[] = []
  for (const { name, needs, finalize } of metrics) {
    if (!needs || !pooled[needs]) continue
    const { value = NaN, note } = finalize(pooled)
    if (Number.isFinite(value)) {
      values[name] = value
      if (note !== undefined) notes.push(`${name}: ${note}`)
    } else notes.push(`${name}: undefined, because ${note ?? 'no label counts'}`)
  }
  return { values, notes }
}
