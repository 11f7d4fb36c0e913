/* Embeds an EdgeModel's data settings in the ONNX file, as preprocessing nodes and as metadata for serving. */
import { withCategories } from './categories.ts'
import { type WindowShape, listWindowValues } from './windows.ts'
import { type DataDescription, type DescribedColumn, withDescription } from './data-description.ts'
import { ActivationMatcher } from '../onnx/final-activation.ts'
import { type ColumnStatistics, type LearnedFields, withStatistics } from './learned-scales.ts'
import { readModel } from '../onnx/read.ts'
import { type Scale, replaceScales, withScaledInput } from './scaled-input.ts'

/** The data settings that the operator writes into a model's plan as JSON. */
export interface PlannedData extends DataDescription {
  readonly columns?: (DescribedColumn & Partial<Scale> & { readonly learnt?: LearnedFields })[]
}

/** @param data a PlannedData as JSON */
export function applyDataSettings(model: Uint8Array, data: string): Uint8Array {
  const planned = JSON.parse(data) as PlannedData
  const { columns = [], window } = planned
  const isScaled = columns.some(
    ({ width, substitute, learnt }) => (width ?? substitute ?? learnt) !== undefined,
  )
  const encoded = withCategories(model, columns)
  return withDescription(isScaled ? withScaledInput(encoded, expandScales(columns, window)) : encoded, {
    ...planned,
    ...(planned.classes?.length === 2 && endsInProbability(model) && { threshold: 0.5 }),
  })
}

/** Applies survey statistics, one entry per column, to a model produced by `applyDataSettings`. */
export function withLearnedScales(
  model: Uint8Array,
  data: string,
  statistics: readonly ColumnStatistics[],
): Uint8Array {
  const { columns = [], window } = JSON.parse(data) as PlannedData
  const learnt = columns.map((column, index) => {
    const found = statistics[index]
    return found ? withStatistics(column, found) : column
  })
  return replaceScales(model, expandScales(learnt, window))
}

/** Returns one scale per value of a sample. */
function expandScales(columns: readonly Partial<Scale>[], window: WindowShape | undefined): Scale[] {
  const scales = columns.map((column) => ({ center: 0, width: 1, ...column }))
  return window ? listWindowValues(scales, window).map(({ column }) => column) : scales
}

function endsInProbability(model: Uint8Array): boolean {
  const { nodes, initializers, outputs } = readModel(model)
  const ending = new ActivationMatcher(nodes, initializers).findFinalActivation(outputs[0]?.name ?? '')
  return outputs.length === 1 && ending?.kind === 'Sigmoid' && ending.form === 'probabilities'
}
