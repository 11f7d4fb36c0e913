import { countScores, forEachThreshold } from '../score-histogram.ts'
import { average, type ClassScores, type Metric } from '../metric.ts'

/** The area under the ROC curve. With more than two classes, the mean of each class against the rest. */
export const auc: Metric<'auc'> = {
  name: 'auc',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'Never',
  needs: 'scores',
  finalize({ scores = [] }) {
    const defined = scores.filter(({ positives, negatives }) => positives.length > 0 && negatives.length > 0)
    if (defined.length === 0) return { note: 'it needs both positive and negative labels' }
    const lacking = scores.length - defined.length
    const note = `leaves out ${lacking} of ${scores.length} classes, which lack positive or negative labels`
    return { ...average(defined, computeArea), ...(lacking > 0 && { note }) }
  },
}

function computeArea(scores: ClassScores): number {
  let above = 0
  let pairs = 0
  forEachThreshold(scores, (positives, negatives) => {
    // A tie counts as half a correctly ordered pair.
    pairs += negatives * (above + positives / 2)
    above += positives
  })
  return pairs / (above * countScores(scores.negatives))
}
