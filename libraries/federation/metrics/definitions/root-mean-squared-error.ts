import { average, type Metric } from '../metric.ts'

/** With several outputs, the mean of their roots, like scikit-learn's root_mean_squared_error. */
export const rootMeanSquaredError: Metric<'rootMeanSquaredError'> = {
  name: 'rootMeanSquaredError',
  appliesTo: 'Numbers',
  better: 'Lower',
  byDefault: 'Always',
  needs: 'outputs',
  finalize: ({ outputs = [] }) =>
    average(outputs, ({ squaredError, count }) => Math.sqrt(squaredError / count)),
}
