import type { Metric } from '../metric.ts'

/** The mean over all label values. */
export const meanAbsoluteError: Metric<'meanAbsoluteError'> = {
  name: 'meanAbsoluteError',
  appliesTo: 'Numbers',
  better: 'Lower',
  byDefault: 'Always',
  needs: 'errors',
  finalize: ({ errors }) => (errors ? { value: errors.absolute / errors.count } : {}),
}
