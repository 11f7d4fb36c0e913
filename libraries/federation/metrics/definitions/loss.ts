import type { Metric } from '../metric.ts'

/** Only the evaluation graph can compute the loss, so nodes report their means and no statistic. */
export const loss: Metric<'loss'> = {
  name: 'loss',
  appliesTo: 'Any',
  better: 'Lower',
  byDefault: 'Always',
  finalize: () => ({}),
}
