// Measures by how much a model trained with class weights overstates the odds of each class. Early stopping, clipping
// and overfitting weaken the weights' effect, so dividing by the training's weights would correct too much.
import { sumBy } from '#util/sum.ts'
import type { Group } from './group.ts'
import type { ClassScores, ExpectedCases, Pooled } from './metric.ts'
import { countScores, forEachThreshold } from './score-histogram.ts'
import { PRECISION, SHIFTS, toLogOdds } from './statistics/expected-cases.ts'

/** A class with fewer samples than this is not measured, because the result would be mostly noise. */
export const MIN_MEASURED_CASES = 10
/** The bound of the search in `findShift`, in log-odds. No real class weight comes near it. */
const MAX_SHIFT = 30
const HALVINGS = 30

/**
 * Returns the factor by which the model overstates each class's odds, or 0 for a class with too few samples. For
 * example, if a class has 1 % of the samples but the model gives it 5 % on average, its factor is about 5.
 * Nothing is measured unless most nodes contribute, because a few nodes may have other shares of the classes.
 */
export function measureClassWeights(pooled: Pooled, { nodes, model, meanWeight }: Group): number[] {
  const isCovered = (name: keyof Pooled): boolean => 2 * (model.senders.get(name) ?? 0) > nodes
  if (isCovered('expectedCases')) return measureFromSums(pooled.expectedCases ?? [], meanWeight)
  // Nodes of 0.6.0 send only histograms.
  return isCovered('scores') ? measureFromHistograms(pooled, meanWeight) : []
}

function measureFromSums(classes: readonly ExpectedCases[], meanWeight: number): number[] {
  const total = sumBy(classes, ({ cases }) => cases)
  // The nodes have corrected for the training's weights, so a shift gives the factor that remains.
  const remaining = classes.map((each) => {
    const others = total - each.cases
    if (Math.min(each.cases, others) < MIN_MEASURED_CASES * meanWeight) return undefined
    const factor = Math.exp(interpolateShift(each, total))
    return factor > 0 ? (factor * total) / (factor * each.cases + others) : undefined
  })
  const weights = classes.map(({ weight }, index) => weight * (remaining[index] ?? 1))
  // Use the same scale as the training's class weights, which average 1 over all samples.
  const mean = sumBy([...classes.entries()], ([index, { cases }]) => cases * (weights[index] ?? 0)) / total
  return weights.map((weight, index) => (remaining[index] && mean > 0 ? weight / mean : 0))
}

/** Returns the shift nearest to 0 at which the model expects the real number of cases, or NaN if there is none. */
function interpolateShift({ cases, expected }: ExpectedCases, total: number): number {
  const excess = expected.map((each) => toLogOdds(each, total) - toLogOdds(cases, total))
  let at = SHIFTS.indexOf(0)
  const direction = Math.sign(excess[at] ?? NaN)
  // A model that separates the classes expects the right number at almost any shift.
  if (Math.abs(excess[at] ?? NaN) <= PRECISION) return 0
  while (Math.sign(excess[at + direction] ?? NaN) === direction) at += direction
  const before = excess[at] ?? NaN
  const share = before / (before - (excess[at + direction] ?? NaN))
  return (1 - share) * (SHIFTS[at] ?? NaN) + share * (SHIFTS[at + direction] ?? NaN)
}

function measureFromHistograms({ target, scores = [] }: Pooled, meanWeight: number): number[] {
  if (target.kind !== 'Classes') return []
  return scores.flatMap((ranking) => {
    const cases = countScores(ranking.positives)
    const others = countScores(ranking.negatives)
    if (Math.min(cases, others) < MIN_MEASURED_CASES * meanWeight) return target.size === 2 ? [0, 0] : 0
    const factor = Math.exp(findShift(ranking, cases))
    // Use the same scale as the training's class weights, which average 1 over all samples.
    const scale = (cases + others) / (factor * cases + others)
    return target.size === 2 ? [scale, factor * scale] : factor * scale
  })
}

/** Returns the amount to subtract from every sample's log-odds, so that the probabilities add up to `cases`. */
function findShift(ranking: ClassScores, cases: number): number {
  let shift = 0
  for (let step = MAX_SHIFT / 2, left = HALVINGS; left > 0; step /= 2, left--) {
    let expected = 0
    forEachThreshold(ranking, (positives, negatives, logOdds) => {
      expected += (positives + negatives) / (1 + Math.exp(shift - logOdds))
    })
    shift += expected > cases ? step : -step
  }
  return shift
}
