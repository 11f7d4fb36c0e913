/* Embeds an EdgeModel's data settings in the ONNX file, as preprocessing nodes and as metadata for serving. */
import { sumBy } from '#lib/sum.ts'
import { withAnomalyScore } from './anomaly-score.ts'
import { listNewerSettings } from './newer-settings.ts'
import { withCategories } from './categories.ts'
import { type WindowShape, listWindowValues } from './windows.ts'
import {
  type DataDescription,
  type DescribedColumn,
  descriptionIn,
  withDescription,
} from './data-description.ts'
import { findClassThreshold } from './declared-output.ts'
import { type ColumnStatistics, type LearnedFields, withStatistics } from './learned-scales.ts'
import type { MediaSettings } from './media.ts'
import { withMediaInput } from './media-input.ts'
import { readModel } from '../onnx/read.ts'
import { type Scale, replaceScales, withScaledInput } from './scaled-input.ts'
import { replaceLabelScale, withScaledOutput } from './scaled-output.ts'
import { awaitsSurvey, hasSameLayout, readStoredScales, satisfies } from './stored-scales.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { withBatchSize } from '../onnx/batch-axis.ts'
import { withDetachedLoss } from '../onnx/transforms/detached-loss.ts'

/** The data settings that the operator writes into a model's plan as JSON. */
export interface PlannedData extends Omit<DataDescription, 'anomaly' | 'image' | 'audio'>, MediaSettings {
  readonly columns?: (DescribedColumn & Partial<Scale> & { readonly learnt?: LearnedFields })[]
  /** Scales the labels. With `learnt`, center and width are placeholders until the survey completes. */
  readonly labelScale?: { readonly center?: number; readonly width?: number; readonly learnt?: boolean }
  /** The model's preprocessed input is its target. */
  readonly reconstruct?: boolean
}

type PlannedColumn = NonNullable<PlannedData['columns']>[number]
type ValueScale = PlannedColumn & Scale

/** Limits the constants that one scale per input value adds to the file. */
const MAX_SAMPLE_VALUES = 2 ** 22

/**
 * Turns the user's file into version 1. Its own loss is detached only if the data settings require that: otherwise
 * clients may rely on all of its inputs and outputs. Returns the same array if `data` is ''.
 */
export function prepareForServing(model: Uint8Array, data: string): Uint8Array {
  if (data === '') return model
  const planned = JSON.parse(data) as PlannedData
  if (planned.holds !== undefined || listNewerSettings(planned).length > 0)
    return applyDataSettings(withDetachedLoss(model), data)
  try {
    return applyDataSettings(model, data)
  } catch (error) {
    const detached = error instanceof ModelError ? withDetachedLoss(model) : model
    if (detached === model) throw error
    return applyDataSettings(detached, data)
  }
}

/** @param data a PlannedData as JSON */
export function applyDataSettings(model: Uint8Array, data: string): Uint8Array {
  const { image, audio, ...planned } = readPlannedData(model, data)
  if (image ?? audio) return applyMediaSettings(model, { image, audio }, planned)
  const { columns = [], window, reconstruct } = planned
  if (isPreparedFor(model, planned))
    return withDescription(model, { ...planned, ...describeThresholds(model, planned) })
  const isScaled = columns.some(hasScale)
  const extended = withOutputSettings(model, planned)
  const encoded = withCategories(extended, expandArrays(columns))
  if (reconstruct) assertNoIndices(columns, encoded !== extended)
  return withDescription(isScaled ? withScaledInput(encoded, expandScales(columns, window)) : encoded, {
    ...planned,
    ...describeThresholds(model, planned),
  })
}

function applyMediaSettings(
  source: Uint8Array,
  settings: MediaSettings,
  planned: Omit<PlannedData, keyof MediaSettings>,
): Uint8Array {
  const { model, media } = withMediaInput(source, { ...planned, ...settings }, (sized) =>
    isPreparedFor(sized, planned) ? sized : withOutputSettings(sized, planned),
  )
  return withDescription(model, { ...planned, ...media, ...describeThresholds(source, planned) })
}

/** Whether the file is a published version that has all the nodes that the settings would add. */
function isPreparedFor(model: Uint8Array, planned: PlannedData): boolean {
  const { columns = [], window, labelScale, reconstruct } = planned
  if (!hasSameLayout(model, planned, reconstruct)) return false
  const isScaled = columns.some(hasScale)
  if (!isScaled && !labelScale) return true
  const stored = readStoredScales(model)
  const scales = isScaled ? expandScales(columns, window) : []
  const other = scales.find((scale, index) => !satisfies(stored.input(index), scale))
  if (other && stored.input(0)) {
    throw new ModelError(
      `the model's input is already scaled, and column ${quote(other.name)} declares another scale or missing; ` +
        'declare those that the model was trained with',
    )
  }
  return !other && (!labelScale || satisfies(stored.label, toLabelScale(labelScale)))
}

function toLabelScale({ center = 0, width = 1, learnt }: NonNullable<PlannedData['labelScale']>) {
  return { center, width, ...(learnt && { learnt: { scale: true } }) }
}

/** Names the columns and the label whose scale or mean no survey has written into the file yet. */
export function listUnlearnedScales(model: Uint8Array, data: string): string[] {
  const { columns = [], window, labelScale } = readPlannedData(model, data)
  const stored = readStoredScales(model)
  const waiting = expandScales(columns, window).filter(({ learnt }, index) =>
    awaitsSurvey(stored.input(index), learnt),
  )
  const names = [...new Set(waiting.map(({ name }) => name))].map((name) => `column ${quote(name)}`)
  return labelScale?.learnt && awaitsSurvey(stored.label, { scale: true }) ? [...names, 'the label'] : names
}

/**
 * Applies survey statistics to a model produced by `applyDataSettings`. All label values share one entry. A source that
 * was published by an earlier campaign keeps the scales that it was trained with.
 */
export function withLearnedScales(
  model: Uint8Array,
  data: string,
  statistics: readonly ColumnStatistics[],
  [labels]: readonly ColumnStatistics[] = [],
): Uint8Array {
  const { columns = [], window, labelScale } = readPlannedData(model, data)
  const learnt = columns.map((column, index) => {
    const found = statistics[index]
    return found ? withStatistics(column, found) : column
  })
  const stored = readStoredScales(model)
  const keepLearned = (scale: ValueScale, index: number): Scale => {
    const known = stored.input(index)
    return known && !awaitsSurvey(known, scale.learnt) ? known : scale
  }
  const scaled = columns.some((column) => column.learnt)
    ? replaceScales(model, expandScales(learnt, window).map(keepLearned))
    : model
  if (!labelScale?.learnt || !awaitsSurvey(stored.label, { scale: true })) return scaled
  if (!labels?.count) {
    throw new ModelError(
      'outputs[0].scale is Standard, but the survey found no labels: upgrade the nodes, or declare a Fixed scale',
    )
  }
  return replaceLabelScale(scaled, withStatistics({ center: 0, width: 1, learnt: { scale: true } }, labels))
}

/** A version of a campaign with loss Model has lost its loss output, so it may now end in a probability. */
export function withClassThreshold(published: Uint8Array): Uint8Array {
  const description = descriptionIn(published)
  if (description?.classes === undefined) return published
  return withDescription(published, { ...description, ...describeClassThreshold(published, description) })
}

function hasScale({ width, substitute, learnt }: PlannedColumn): boolean {
  return (width ?? substitute ?? learnt) !== undefined
}

/**
 * A single scaled column without a size is an array if the model takes more than one value per row. Without a scale,
 * the agent infers the size, and the file keeps the digest that earlier releases gave it.
 */
function readPlannedData(model: Uint8Array, data: string): PlannedData {
  const planned = JSON.parse(data) as PlannedData
  const { columns: [only, ...others] = [], window = { rows: 1 } } = planned
  if (!only || others.length > 0 || only.size !== undefined || only.categories) return planned
  if (!hasScale(only)) return planned
  const size = countSampleValues(model) / window.rows
  return Number.isInteger(size) && size > 1 ? { ...planned, columns: [{ ...only, size }] } : planned
}

/** Returns NaN if the size varies, or if only a runtime can read the model. */
function countSampleValues(model: Uint8Array): number {
  try {
    const { inputs } = readModel(model)
    return sumBy(withBatchSize(inputs, 1), ({ shape }) => elementCount(shape))
  } catch (error) {
    if (error instanceof ModelError) return NaN
    throw error
  }
}

function withOutputSettings(model: Uint8Array, { reconstruct, labelScale }: PlannedData): Uint8Array {
  if (reconstruct) return withAnomalyScore(model)
  return labelScale ? withScaledOutput(model, { center: 0, width: 1, ...labelScale }) : model
}

function assertNoIndices(columns: readonly PlannedColumn[], isOneHot: boolean): void {
  const column = columns.find(({ categories }) => categories)
  if (!column || isOneHot) return
  throw new ModelError(
    `column ${quote(column.name)}: reconstruct needs an input for each category, and the model takes an index`,
  )
}

/** A published version that becomes another EdgeModel's source keeps its anomaly threshold, as its weights stay. */
function describeThresholds(model: Uint8Array, planned: PlannedData): DataDescription {
  if (planned.reconstruct) return { anomaly: descriptionIn(model)?.anomaly ?? {} }
  return describeClassThreshold(model, planned)
}

function describeClassThreshold(model: Uint8Array, settings: PlannedData | DataDescription): DataDescription {
  const threshold = findClassThreshold(model, settings)
  return threshold === undefined ? {} : { threshold }
}

function expandArrays<Column extends PlannedColumn>(columns: readonly Column[]): Column[] {
  assertWithinLimit(sumBy(columns, ({ size = 1 }) => size))
  return columns.flatMap((column) => Array<Column>(column.size ?? 1).fill(column))
}

/** Returns one scale per value of a sample. */
function expandScales(columns: readonly PlannedColumn[], window: WindowShape | undefined): ValueScale[] {
  const scales = expandArrays(columns.map((column) => ({ center: 0, width: 1, ...column })))
  if (!window) return scales
  assertWithinLimit(scales.length * window.rows)
  return listWindowValues(scales, window).map(({ column }) => column)
}

function assertWithinLimit(values: number): void {
  if (values > MAX_SAMPLE_VALUES)
    throw new ModelError(
      `spec.inputs describes ${values} values per sample; the limit is ${MAX_SAMPLE_VALUES}`,
    )
}
