/*
 * Embeds an EdgeModel's data settings in the ONNX file: preprocessing nodes (one-hot encoding, scaling) and the
 * metadata that the model server reads.
 */
import { withCategories } from './categories.ts'
import { type WindowShape, valuesOf } from './windows.ts'
import { type DataDescription, type DescribedColumn, withDescription } from './data-description.ts'
import { Endings } from '../model/ending.ts'
import { type ColumnStatistics, type Learnt, withStatistics } from './learnt-scales.ts'
import { readModel } from '../model/model.ts'
import { type Scale, withOtherScales, withScaledInput } from './scaled-input.ts'

/** The data settings that the operator writes into a model's plan as JSON. */
export interface PlannedData extends DataDescription {
  readonly columns?: (DescribedColumn & Partial<Scale> & { readonly learnt?: Learnt })[]
}

/** @param data a PlannedData as JSON */
export function describedModel(model: Uint8Array, data: string): Uint8Array {
  const planned = JSON.parse(data) as PlannedData
  const { columns = [], window } = planned
  const isScaled = columns.some(
    ({ width, substitute, learnt }) => (width ?? substitute ?? learnt) !== undefined,
  )
  const spread = withCategories(model, columns)
  return withDescription(isScaled ? withScaledInput(spread, scalesOf(columns, window)) : spread, {
    ...planned,
    ...(planned.classes?.length === 2 && endsInProbability(model) && { threshold: 0.5 }),
  })
}

/**
 * @param model a result of `applyDataSettings`
 * @param statistics one entry per column
 */
export function withLearntScales(
  model: Uint8Array,
  data: string,
  statistics: readonly ColumnStatistics[],
): Uint8Array {
  const { columns = [], window } = JSON.parse(data) as PlannedData
  const learnt = columns.map((column, index) => {
    const found = statistics[index]
    return found ? withStatistics(column, found) : column
  })
  return withOtherScales(model, scalesOf(learnt, window))
}

/** Returns one scale per value of a sample. */
function scalesOf(columns: readonly Partial<Scale>[], window: WindowShape | undefined): Scale[] {
  const scales = columns.map((column) => ({ center: 0, width: 1, ...column }))
  return window ? valuesOf(scales, window).map(({ column }) => column) : scales
}

function endsInProbability(model: Uint8Array): boolean {
  const { nodes, initializers, outputs } = readModel(model)
  const ending = new Endings(nodes, initializers).of(outputs[0]?.name ?? '')
  return outputs.length === 1 && ending?.kind === 'Sigmoid' && ending.form === 'probabilities'
}
