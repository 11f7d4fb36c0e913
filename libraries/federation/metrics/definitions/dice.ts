import { average, type Metric } from '../metric.ts'
import { computeF1 } from './macro-f1.ts'

/** With two classes, the Dice coefficient of the foreground (class 1). Otherwise the mean over the classes. */
export const dice: Metric<'dice'> = {
  name: 'dice',
  appliesTo: 'Classes',
  better: 'Higher',
  byDefault: 'ForMasks',
  needs: 'classes',
  finalize({ target, classes = [] }) {
    if (target.kind === 'Labels' || target.size > 2) return average(classes, computeF1)
    const foreground = classes.find(({ index }) => index === 1)
    return foreground
      ? { value: computeF1(foreground) }
      : { note: 'class 1 is in no label and no prediction' }
  },
}
