// Measures by how much a model trained with class weights overstates the odds of each class. Early stopping, clipping
// and overfitting weaken the weights' effect, so dividing by the training's weights would correct too much.
import type { ClassScores, Pooled } from './metric.ts'
import { countScores, forEachThreshold } from './score-histogram.ts'

/** A class with fewer samples than this is not measured, because the result would be mostly noise. */
export const MIN_MEASURED_CASES = 10
/** The bound of the search in `findShift`, in log-odds. No real class weight comes near it. */
const MAX_SHIFT = 30
const HALVINGS = 30

/**
 * Returns the factor by which the model overstates each class's odds, or 0 for a class with too few samples. For
 * example, if a class has 1 % of the samples but the model gives it 5 % on average, its factor is about 5.
 */
export function measureClassWeights({ target, scores = [] }: Pooled, meanWeight: number): number[] {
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
