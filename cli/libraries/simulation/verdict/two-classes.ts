// Makes the precision-recall curve and the calibration from the histograms of a model's scores. Pure.
import { correctLogits } from '#answers/outputs/probabilities.ts'
import type { ClassScores } from '#federation/metrics/metric.ts'
import { countScores, forEachThreshold } from '#federation/metrics/score-histogram.ts'
import type { TwoClasses } from '#insights/verdict/explanation.ts'
import { MIN_HELD_OUT } from '#insights/verdict/verdict.ts'
import { sumBy } from '#util/sum.ts'

const MAX_CURVE_POINTS = 100
const MAX_CALIBRATION_GROUPS = 10
/** The observed share of fewer samples is mostly noise. */
const MIN_CALIBRATION_SAMPLES = 10

interface Bin {
  positives: number
  size: number
  /** The sum of the probabilities. */
  expected: number
  /** The lowest probability. */
  threshold: number
}

/** The second class, unless it is more than twice as frequent: the curve of a clear majority says little. */
export function choosePositive(scores: ClassScores): { index: number; scores: ClassScores } {
  const { positives, negatives } = scores
  if (countScores(positives) <= 2 * countScores(negatives)) return { index: 1, scores }
  const negate = (pairs: Float64Array): Float64Array =>
    pairs.map((_, at) =>
      at % 2 === 0 ? -(pairs[pairs.length - 2 - at] ?? 0) : (pairs[pairs.length - at] ?? 0),
    )
  return { index: 0, scores: { positives: negate(negatives), negatives: negate(positives) } }
}

/**
 * Returns undefined if there are too few samples, or if all of them have the same class. `classWeights` are those of
 * the negative and the positive class.
 */
export function describeTwoClasses(
  weighted: ClassScores,
  samples: number,
  classWeights: readonly number[] = [],
): Omit<TwoClasses, 'positive'> | undefined {
  const scores = { ...weighted, classWeights }
  const positives = countScores(scores.positives)
  const negatives = countScores(scores.negatives)
  if (positives === 0 || negatives === 0 || samples < 2 * MIN_CALIBRATION_SAMPLES) return undefined
  const total = positives + negatives
  // With sample weights, the histograms hold weights instead of counts.
  const leastSize = (MIN_HELD_OUT * total) / samples
  const step = 2 / MAX_CURVE_POINTS
  // Steps of recall keep the curve of a rare class detailed.
  const steps = joinBins(scores, leastSize, (bin) => bin.positives / positives + bin.size / total >= step)
  const groups = Math.min(MAX_CALIBRATION_GROUPS, Math.floor(samples / MIN_CALIBRATION_SAMPLES))
  const toShare = (part: number, whole: number): number => Math.min(1, part / whole)
  return {
    prevalence: positives / total,
    precisionRecall: steps.map(({ threshold }, at) => {
      const above = steps.slice(0, at + 1)
      const hits = sumBy(above, (bin) => bin.positives)
      const precision = toShare(
        hits,
        sumBy(above, ({ size }) => size),
      )
      return { threshold, precision, recall: toShare(hits, positives) }
    }),
    calibration: joinBins(scores, leastSize, ({ size }) => size >= total / groups)
      .map((bin) => ({
        predicted: toShare(bin.expected, bin.size),
        observed: toShare(bin.positives, bin.size),
      }))
      .reverse(),
  }
}

/** Joins neighboring scores, from the highest down. A remainder below `leastSize` joins the last bin. */
function joinBins(
  scores: ClassScores & { classWeights: readonly number[] },
  leastSize: number,
  isFull: (bin: Bin) => boolean,
): Bin[] {
  const bins: Bin[] = []
  let remaining = countScores(scores.positives) + countScores(scores.negatives)
  forEachThreshold(scores, (positives, negatives, logOdds) => {
    let bin = bins.at(-1)
    const mayClose = bins.length < MAX_CURVE_POINTS && remaining >= leastSize
    if (!bin || (mayClose && bin.size >= leastSize && isFull(bin)))
      bins.push((bin = { positives: 0, size: 0, expected: 0, threshold: 0 }))
    const size = positives + negatives
    const [corrected = NaN] = correctLogits([logOdds], scores.classWeights)
    bin.threshold = 1 / (1 + Math.exp(-corrected))
    bin.positives += positives
    bin.size += size
    bin.expected += size * bin.threshold
    remaining -= size
  })
  return bins
}
