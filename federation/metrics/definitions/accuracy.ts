import { countLabels, type Metric, sum } from '../metric.ts'

/** The share of correct positions. Each of several yes/no labels counts on its own. */
export const accuracy: Metric<'accuracy'> = {
  name: 'accuracy',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'Always',
  needs: 'classes',
  finalize({ target, classes = [] }) {
    const hits = sum(classes, (each) => each.truePositives)
    const labels = sum(classes, countLabels)
    if (target.kind === 'Classes') return { value: hits / labels }
    const negatives = sum(classes, (each) => each.trueNegatives + each.falsePositives)
    return { value: (hits + sum(classes, (each) => each.trueNegatives)) / (labels + negatives) }
  },
}
