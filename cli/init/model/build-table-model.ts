// Builds the untrained built-in model, sized for the proposed inputs and outputs.
import { sum } from '#util/sum.ts'
import type { Draft } from '../proposal.ts'
import { buildModel } from './build-model.ts'
import type { ModelChoice } from './choose-model.ts'

export function buildTableModel({ task, rows, model }: Draft, choice: ModelChoice): Uint8Array {
  const [{ columns = [], window } = {}] = model.inputs ?? []
  const [{ column, classes } = {}] = model.outputs ?? []
  const widths = columns.map(({ categories, size }) => categories?.length ?? size ?? 1)
  const label = classes ? -1 : columns.findIndex(({ name }) => name === column)
  return buildModel({
    task,
    isLinear: choice !== 'network',
    inputs: sum(widths),
    outputs: classes?.length ?? 1,
    rows: sum(rows.values()),
    window: window && {
      rows: window.rows,
      ...(label >= 0 && choice !== 'trees' && { labelInput: sum(widths.slice(0, label)) }),
    },
  })
}
