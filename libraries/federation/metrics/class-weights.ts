// Measures by how much a model overstates the odds of each class. The weights of its training are only a guide: early
// stopping, clipping and overfitting weaken them, so that dividing by them can halve a rare class's probabilities.
import type { ClassScores, Pooled } from './metric.ts'
import { countScores, forEachThreshold } from './score-histogram.ts'

/** The count of fewer samples is mostly noise. */
export const MIN_MEASURED_CASES = 10
/** In log-odds. No class weight comes near it. */
const MAX_SHIFT = 30
const HALVINGS = 30

/**
 * Dividing by the results makes each class's probabilities add up to its count: exactly for two classes, and nearly for
 * more. A class with too few samples gets 0.
 */
export function measureClassWeights({ target, scores = [] }: Pooled, meanWeight: number): number[] {
  if (target.kind !== 'Classes') return []
  return scores.flatMap((ranking) => {
    const cases = countScores(ranking.positives)
    const others = countScores(ranking.negatives)
    if (Math.min(cases, others) < MIN_MEASURED_CASES * meanWeight) return target.size === 2 ? [0, 0] : 0
    const factor = Math.exp(findShift(ranking, cases))
    // As with the weights of training, all samples together keep their weight.
    const scale = (cases + others) / (factor * cases + others)
    return target.size === 2 ? [scale, factor * scale] : factor * scale
  })
}

/** Returns by how much all log-odds must fall, so that the probabilities add up to `cases`. */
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
