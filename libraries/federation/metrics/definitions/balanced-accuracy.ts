import { average, type ClassCounts, countLabels, type Metric } from '../metric.ts'

/** The mean recall of the classes that occur in the labels. With several yes/no labels, the mean over the labels. */
export const balancedAccuracy: Metric<'balancedAccuracy'> = {
  name: 'balancedAccuracy',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'Always',
  needs: 'classes',
  finalize({ target, classes = [] }) {
    if (target.kind === 'Labels') return average(classes, computeForLabel)
    const labeled = classes.filter((each) => countLabels(each) > 0)
    return average(labeled, (each) => each.truePositives / countLabels(each))
  },
}

function computeForLabel(counts: ClassCounts): number {
  const recall = counts.truePositives / countLabels(counts)
  const specificity = counts.trueNegatives / (counts.trueNegatives + counts.falsePositives)
  if (Number.isNaN(recall)) return specificity
  return Number.isNaN(specificity) ? recall : (recall + specificity) / 2
}
