import { average, type Metric, type OutputMoments } from '../metric.ts'

/** The mean over the outputs, like scikit-learn's r2_score. */
export const r2: Metric<'r2'> = {
  name: 'r2',
  appliesTo: 'Numbers',
  better: 'Higher',
  byDefault: 'Always',
  needs: 'outputs',
  finalize({ outputs = [] }) {
    const constant = outputs.filter(({ deviations }) => deviations === 0).length
    if (constant === outputs.length) return { note: 'the labels do not vary' }
    const note = `the labels of ${constant} of ${outputs.length} outputs do not vary; each counts as 0, or 1 if predicted exactly`
    return { ...average(outputs, computeR2), ...(constant > 0 && { note }) }
  },
}

function computeR2({ squaredError, deviations }: OutputMoments): number {
  return deviations === 0 ? Number(squaredError === 0) : 1 - squaredError / deviations
}
