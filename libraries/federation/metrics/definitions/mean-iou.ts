import { average, divide, type Metric } from '../metric.ts'

/** Intersection over union, averaged over the classes that occur in labels or predictions, background included. */
export const meanIoU: Metric<'meanIoU'> = {
  name: 'meanIoU',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'ForMasks',
  needs: 'classes',
  finalize: ({ classes = [] }) =>
    average(classes, ({ truePositives, falsePositives, falseNegatives }) =>
      divide(truePositives, truePositives + falsePositives + falseNegatives),
    ),
}
