import { average, type ClassCounts, divide, type Metric } from '../metric.ts'

/** The mean F1 of the classes that occur in labels or predictions, or of all yes/no labels. */
export const macroF1: Metric<'macroF1'> = {
  name: 'macroF1',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'Always',
  needs: 'classes',
  finalize: ({ classes = [] }) => average(classes, computeF1),
}

export function computeF1({ truePositives, falsePositives, falseNegatives }: ClassCounts): number {
  return divide(2 * truePositives, 2 * truePositives + falsePositives + falseNegatives)
}
