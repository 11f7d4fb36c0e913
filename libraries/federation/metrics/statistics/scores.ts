// Histograms of each class's score among its positives and negatives. A score is the log-odds of the class, which
// orders samples like its probability but does not saturate.
import { correctLogits } from '#answers/outputs/probabilities.ts'
import { sumBy } from '#util/sum.ts'
import type { ClassScores, ScoreHistogram, Target } from '../metric.ts'
import { coarsen, HistogramSum, RESOLUTION, toHistogram } from '../score-histogram.ts'
import {
  type Collector,
  type IsAmount,
  readDense,
  type StatisticKind,
  toDense,
  type Vectors,
} from './statistic.ts'

const MAX_CLASSES = 32
/** Infinite logits are clamped to this, which is beyond float32. */
const MAX_LOGIT = 1e39
/** Limit for the elements of all histograms of a node. */
const MAX_VALUES = 160_000
/** Scores are compacted in chunks, so that masks with billions of positions fit in memory. */
const CHUNK_SCORES = 2 ** 16

export const scores: StatisticKind<ClassScores[]> = {
  marker: 'positives.0',
  limit: `the model has more than ${MAX_CLASSES} classes`,
  collect: (target, _minimum, classWeights) =>
    target.size > MAX_CLASSES ? undefined : collectScores(target, classWeights),
  isValid: (vectors, target, isAmount) =>
    target.size <= MAX_CLASSES &&
    listNames(target).every((name) => name in vectors && isHistogram(vectors, name, isAmount)),
  createPool(target) {
    const sums = Array.from(
      { length: countRankings(target) },
      () => [new HistogramSum(), new HistogramSum()] as const,
    )
    return {
      add(vectors) {
        for (const [index, [positives, negatives]] of sums.entries()) {
          positives.add(Float64Array.from(readDense(vectors[`positives.${index}`])))
          negatives.add(Float64Array.from(readDense(vectors[`negatives.${index}`])))
        }
      },
      finish: () =>
        sums.map(([positives, negatives]) => ({
          positives: positives.finish(),
          negatives: negatives.finish(),
        })),
    }
  },
}

function countRankings({ kind, size }: Target): number {
  return kind === 'Classes' && size === 2 ? 1 : size
}

function listNames(target: Target): string[] {
  return Array.from({ length: countRankings(target) }, (_, at) => [
    `positives.${at}`,
    `negatives.${at}`,
  ]).flat()
}

function isHistogram(vectors: Vectors, name: string, isAmount: IsAmount): boolean {
  const values = readDense(vectors[name])
  if (values.length % 2 !== 0 || values.length !== vectors[name]?.length) return false
  return values.every((value, at) =>
    at % 2 === 0 ? value < (values[at - 2] ?? Infinity) : isAmount(value) && value > 0,
  )
}

class ScoreList {
  readonly #sum = new HistogramSum()
  #pending: number[] = []
  /** Empty without sample weights. */
  #weights: number[] = []

  add(score: number, weight: number | undefined): void {
    if (weight !== undefined) this.#weights.push(weight)
    if (this.#pending.push(score) < CHUNK_SCORES) return
    this.#flush()
  }

  finish(): ScoreHistogram {
    this.#flush()
    return this.#sum.finish()
  }

  #flush(): void {
    this.#sum.add(toHistogram(this.#pending, this.#weights))
    this.#pending = []
    this.#weights = []
  }
}

/** With two classes, the correction for class weights changes no order, so only more classes need it. */
function collectScores(target: Target, classWeights: readonly number[] | undefined): Collector {
  const offsets = classWeights && findOffsets(classWeights)
  const rankings = countRankings(target)
  const lists = listNames(target).map((name) => ({ name, list: new ScoreList() }))
  const add = (ranking: number, isPositive: boolean, score: number, weight: number | undefined): void => {
    lists[2 * ranking + (isPositive ? 0 : 1)]?.list.add(score, weight)
  }
  return {
    add({ labels, logits, weights }) {
      const width = logits.length / labels.length
      for (let at = 0; at < labels.length; at++) {
        const label = labels[at] as number
        if (Number.isNaN(label)) continue
        const read = (index: number): number =>
          Math.min(Math.max(logits[at * width + index] as number, -MAX_LOGIT), MAX_LOGIT)
        if (width <= 2)
          add(at % rankings, label === 1, width === 1 ? read(0) : read(1) - read(0), weights?.[at])
        else {
          const row = Array.from({ length: width }, (_, index) => read(index))
          for (const [index, score] of toLogOdds(
            classWeights ? correctLogits(row, classWeights) : row,
          ).entries())
            add(index, label === index, score + (offsets?.[index] ?? 0), weights?.[at])
        }
      }
    },
    finish: () => fitToLimit(lists.map(({ name, list }) => [name, list.finish()])),
  }
}

/**
 * Nodes of 0.6.0 send uncorrected scores into the same histograms. These constants change no order, and keep both kinds
 * on one scale: equal logits get the same score with and without the correction.
 */
function findOffsets(classWeights: readonly number[]): number[] {
  const equal = classWeights.map(() => 0)
  return toLogOdds(correctLogits(equal, classWeights)).map((score) => -Math.log(equal.length - 1) - score)
}

/** Each logit minus the log-sum-exp of the others. The largest is kept apart, or the others would vanish beside it. */
function toLogOdds(logits: readonly number[]): number[] {
  const top = Math.max(...logits)
  const winner = logits.indexOf(top)
  const others = logits.toSpliced(winner, 1)
  const second = Math.max(...others)
  const rest = sumBy(others, (logit) => Math.exp(logit - second))
  const relative = rest * Math.exp(second - top)
  return logits.map((logit, index) =>
    index === winner
      ? top - second - Math.log(rest)
      : logit - top - Math.log1p(relative - Math.exp(logit - top)),
  )
}

/** Lowers the resolution only for many classes, whose errors average out. */
function fitToLimit(histograms: readonly (readonly [string, ScoreHistogram])[]): Vectors {
  for (let resolution = RESOLUTION; ; resolution /= 2) {
    const coarse = histograms.map(
      ([name, histogram]) => [name, toDense(coarsen(histogram, resolution))] as const,
    )
    if (sumBy(coarse, ([, vector]) => vector.length) <= MAX_VALUES) return Object.fromEntries(coarse)
  }
}
