import { forEachThreshold } from '../score-histogram.ts'
import { average, type ClassScores, divide, type Metric } from '../metric.ts'

/** The mean precision at the positives' scores. With more than two classes, the mean of each against the rest. */
export const averagePrecision: Metric<'averagePrecision'> = {
  name: 'averagePrecision',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'Never',
  needs: 'scores',
  finalize({ target, scores = [] }) {
    const defined = scores.filter(({ positives }) => positives.length > 0)
    if (defined.length === 0) return { note: 'it needs positive labels' }
    if (defined.length === scores.length) return average(scores, computePrecision)
    const lacking = `${scores.length - defined.length} of ${scores.length}`
    // scikit-learn counts a yes/no label without positives as 0, and rejects a class without labels.
    return target.kind === 'Labels'
      ? { ...average(scores, computePrecision), note: `${lacking} labels are never positive and count as 0` }
      : {
          ...average(defined, computePrecision),
          note: `leaves out ${lacking} classes, which are in no label`,
        }
  },
}

function computePrecision(scores: ClassScores): number {
  let hits = 0
  let predicted = 0
  let total = 0
  forEachThreshold(scores, (positives, negatives) => {
    hits += positives
    predicted += positives + negatives
    total += (positives * hits) / predicted
  })
  return divide(total, hits)
}
