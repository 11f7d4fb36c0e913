import { sumBy } from '#util/sum.ts'
import { countLabels, type Metric } from '../metric.ts'

/** The share of correct positions. Each of several yes/no labels counts on its own. */
export const accuracy: Metric<'accuracy'> = {
  name: 'accuracy',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'Always',
  needs: 'classes',
  finalize({ target, classes = [] }) {
    const hits = sumBy(classes, (each) => each.truePositives)
    const labels = sumBy(classes, countLabels)
    if (target.kind === 'Classes') return { value: hits / labels }
    const negatives = sumBy(classes, (each) => each.trueNegatives + each.falsePositives)
    return { value: (hits + sumBy(classes, (each) => each.trueNegatives)) / (labels + negatives) }
  },
}
