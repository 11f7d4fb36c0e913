import type { Metric } from '../metric.ts'

/** The mean over all label values. */
export const meanSquaredError: Metric<'meanSquaredError'> = {
  name: 'meanSquaredError',
  appliesTo: 'Numbers',
  better: 'Lower',
  byDefault: 'Always',
  needs: 'errors',
  finalize: ({ errors }) => (errors ? { value: errors.squared / errors.count } : {}),
}
