// Reads the node's data set and validates it against the compiled model.
import type { Samples, TrainingManifest } from '#training/index.ts'
import { copyRows, type Labels, toSource } from '#training/runtime/sample-source.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'

import { mismatchError } from './dataset-failure.ts'
import { type SampleTable, type TableOptions, readTable } from './read.ts'
import { type DatasetConfiguration, NO_LABEL_COLUMN } from './configuration.ts'
import { noteLabelScale, noteUnusedWeights } from './label-notes.ts'
import { assertUnitProtectable } from './row-protection.ts'
import { getNoteTexts } from './table/notes.ts'
import { listIndices, selectSamples } from './windows/select.ts'
import { arrangeInputs, type FeatureTable, type InputView } from './named-inputs.ts'
import { findFeatureProblem, findLabelProblem, formatShape } from './shapes.ts'
import type { Extent, LabeledSource } from './sample-set.ts'
import { copyInputs, createInputReader, gatherInputs } from './windows/inputs.ts'
import { inferArrayShape } from './table/arrays.ts'
import { IGNORED_CLASS } from './table/classes.ts'
import { withReport } from './table/report.ts'
import { dropPandasIndex } from './table/pandas-index.ts'
import { createRuleFinder } from './table/column-rules.ts'

type IntegerRanges = TrainingManifest['input']['integers']
type IntegerRange = NonNullable<IntegerRanges>[number]

export interface Dataset extends SampleTable {
  /** Whether rows may be appended before the next round. */
  readonly grows?: boolean
  readonly extent?: Extent
  /** Whether the rows are sensor readings stored by a collector. */
  readonly collected?: boolean | undefined
  /** The DeviceProfile's floor for the cells of a Statistics task. */
  readonly minCellCount?: number
  /** Whether a random split is stratified. */
  readonly stratified?: true
  readonly averagesLabels?: true
}

/** @param previous the extent of an earlier read; rows appended after that read are ignored */
export async function readDataset(
  configuration: DatasetConfiguration & Pick<TableOptions, 'onRows'>,
  previous?: Extent,
): Promise<Dataset> {
  const { reread, path, labelColumns, minCellCount, stratified, ...options } = configuration
  const grows = reread === 'EachRound'
  assertUnitProtectable({ ...configuration, grows })
  const source = JSON.stringify([path, options.time])
  const known = previous?.source === source ? previous.ends : undefined
  const { ends, ...table } = await readTable(path, labelColumns, { ...options, grows, ends: known })
  return {
    ...table,
    ...(minCellCount && { minCellCount }),
    ...(stratified && { stratified }),
    ...(averagesLabels(configuration) && { averagesLabels: true as const }),
    grows,
    collected: options.collected,
    extent: { source, ends: grows ? ends : undefined },
  }
}

/** Whether a step's label is a mean only by default. The reader cannot know that the loss takes numbers for classes. */
function averagesLabels(configuration: DatasetConfiguration): boolean {
  const { stepSeconds, collected, labelClasses, labelLimits, ignoredLabels, labelColumns } = configuration
  if (!stepSeconds || (collected ?? labelClasses ?? labelLimits ?? ignoredLabels)) return false
  return labelColumns.map(createRuleFinder(configuration)).some((rules) => !rules?.aggregate)
}

/** Drops an unexpected pandas index column. Also drops sensor samples whose labels are invalid, and adds notes. */
export function fitToModel(data: Dataset, manifest: TrainingManifest): Dataset {
  const used = dropUnusedValues(data, manifest)
  const fitted = data.protectedUnit ? dropUnfit(used, manifest) : dropInvalidLabels(used, manifest)
  const { views } = arrangeInputs(fitted, manifest.input)
  const shapes = [...views.map(findFeatureProblem), findLabelProblem(fitted, manifest)]
  const warnings = shapes.flatMap((problem) => (problem?.isFatal === false ? problem.message : []))
  return withReport(fitted, {
    notes: [...warnings, ...noteLabelScale(fitted, manifest), ...noteUnusedWeights(fitted, manifest)],
  })
}

/** Drops a pandas index, and the labels of a model that takes none. */
function dropUnusedValues<Data extends SampleTable>(data: Data, { input, label }: TrainingManifest): Data {
  const table = dropPandasIndex(data, getSampleSize(input.shape))
  if (getSampleSize(label.shape) > 0 || table.labelColumns.length === 0) return table
  const none = { labels: new Float32Array(), labelColumns: [], labelShape: undefined, lastKnown: undefined }
  return withReport(
    { ...table, ...none },
    { notes: ['the model takes no labels, so the label columns are not used'] },
  )
}

export function toDataReport({ rowsRead, rows, skipped = {}, notes = [] }: SampleTable): DataReport {
  return { rows: rowsRead, samples: rows, skipped, notes: getNoteTexts(notes) }
}

/** Drops sensor samples with invalid labels, which users cannot fix. If all labels are invalid, drops nothing. */
export function dropInvalidLabels(data: Dataset, manifest: TrainingManifest): Dataset {
  const { collected, rows, labels } = data
  if (!collected) return data
  const width = labels.length / rows
  const kept = listIndices(rows, (sample) =>
    labels.subarray(sample * width, (sample + 1) * width).every((label) => isLabel(label, manifest)),
  )
  if (kept.length === rows || kept.length === 0) return data
  return withReport(selectSamples(data, kept), { skipped: { unknownLabel: rows - kept.length } })
}

/** Drops each sample whose label or tokens the model cannot take, so that it does not fail the node. */
function dropUnfit(data: Dataset, manifest: TrainingManifest): Dataset {
  const { input } = manifest
  const readLabels = createLabelReader(data)
  const readInputs = createInputReader(arrangeInputs(data, input).table)
  const labeled = listIndices(data.rows, (row) => areLabels(readLabels(row), manifest))
  const kept = input.integers
    ? labeled.filter((row) => areInRanges(readInputs(row), input.integers))
    : labeled
  if (kept.length === data.rows) return data
  const skipped = { unknownLabel: data.rows - labeled.length, missingValue: labeled.length - kept.length }
  return withReport(selectSamples(data, kept), { skipped })
}

/** Returns the table with the values that the model takes, in its order. Throws if they do not fit. */
export function fitFeatures<Features extends FeatureTable>(
  read: Features,
  input: TrainingManifest['input'],
): Features {
  const { table, views } = arrangeInputs(read, input)
  for (const view of views) {
    checkOrder(view)
    checkWidth({ ...view, columns: view.featureColumns }, 'feature', view.input.shape)
    const problem = findFeatureProblem(view)
    if (problem?.isFatal) throw mismatchError(table, problem.message)
  }
  const reader = { values: table.features, read: createInputReader(table) }
  checkIntegers(table, { ...reader, kind: 'feature' }, input.integers)
  return table
}

/** Throws if the table's shape or labels do not match the model. */
export function toTableSource(
  read: SampleTable,
  manifest: TrainingManifest,
): LabeledSource & { labels: Labels } {
  const used = dropUnusedValues(read, manifest)
  if (used.labelColumns.length === 0 && getSampleSize(manifest.label.shape) > 0)
    throw mismatchError(used, NO_LABEL_COLUMN)
  const table = fitFeatures(used, manifest.input)
  const { path, labelColumns: columns } = table
  checkWidth({ path, columns }, 'label', manifest.label.shape, suggestLabelRemedy(table, manifest))
  const problem = findLabelProblem(table, manifest)
  if (problem?.isFatal) throw mismatchError(table, problem.message)
  if (table.rows === 0 && !table.protectedUnit)
    throw mismatchError(table, 'it has no rows; expected at least one')
  checkLabels(table, manifest)
  const reader = { values: table.labels, read: createLabelReader(table) }
  checkIntegers(table, { ...reader, kind: 'label' }, manifest.label.integers, manifest.label.ignores)
  const { features: x, rows: count, starts, picks, lastKnown, weights, readingRows, people } = table
  const labels = manifest.label.type === 'int32' ? toClassIndices(table.labels) : table.labels
  const extras = { labels, weights, readingRows, people, ...(lastKnown && { lastKnown }) }
  if (!starts && !picks) return { ...toSource({ x, y: labels, count, weights }), ...extras }
  const fill: LabeledSource['fill'] = (indices, into) => {
    copyInputs(table, indices, into.x)
    copyRows(labels, count, indices, into.y)
  }
  return { count, fill, ...extras }
}

/** Like toTableSource, but returns arrays. Only for small tables, because it copies every window. */
export function toSamples(
  table: SampleTable,
  manifest: TrainingManifest,
): Samples & Pick<LabeledSource, 'lastKnown'> {
  const { count, labels: y, lastKnown, weights, resident } = toTableSource(table, manifest)
  return {
    x: resident?.samples.x ?? gatherInputs(arrangeInputs(table, manifest.input).table),
    y,
    count,
    ...(lastKnown && { lastKnown }),
    ...(weights && { weights }),
  }
}

export function toClassIndices(labels: Float32Array): Int32Array {
  const indices = new Int32Array(labels)
  for (let at = 0; at < labels.length; at++) if (Number.isNaN(labels[at])) indices[at] = IGNORED_CLASS
  return indices
}

function checkLabels(table: SampleTable, manifest: TrainingManifest): void {
  const { labels, labelColumns } = table
  const wrong = labels.findIndex((label) => !isLabel(label, manifest))
  if (wrong < 0) return
  const row = `${getRowNoun(table)} ${Math.floor(wrong / labelColumns.length) + 1}`
  const where = `${row}, label column ${JSON.stringify(labelColumns[wrong % labelColumns.length])}`
  const isPadded = labelColumns.length > 1 && manifest.label.type === 'int32'
  const remedy = isPadded ? "; if it marks padding, add it to ignore in the EdgeModel's outputs" : ''
  throw mismatchError(table, `${where} is not ${describeValidLabel(manifest)}${remedy}`)
}

function checkWidth(
  table: { path: string; columns: readonly string[]; title?: string },
  kind: 'feature' | 'label',
  shape: readonly number[],
  remedy = '',
): void {
  const { columns, title = '' } = table
  const expected = getSampleSize(shape)
  if (columns.length === expected) return
  const found = inferArrayShape(columns)
  const array = found && found.length > 1 ? ` of shape ${formatShape(found)}` : ''
  throw mismatchError(
    table,
    `${title}it has ${columns.length} ${kind} columns${array}; the model's ${kind} shape ${formatShape(shape.slice(1))} needs ${expected}${remedy}`,
  )
}

function suggestLabelRemedy(table: SampleTable, { label }: TrainingManifest): string {
  const { labelColumns, featureColumns, lastKnown } = table
  const expected = getSampleSize(label.shape)
  if (label.type === 'int32' && labelColumns.length === expected * (label.classes ?? 0))
    return '; save class numbers instead of one-hot labels'
  if (expected === 1 || labelColumns.length === expected) return ''
  if (lastKnown) return "; steps in the EdgeModel's outputs sets the number of rows to forecast"
  if (label.type === 'float32' && table.classes > 0 && expected === table.classes * labelColumns.length)
    return '; for classes, set training.loss.type to SoftmaxCrossEntropy'
  const isAutoencoder = label.type === 'float32' && expected === featureColumns.length
  return isAutoencoder ? "; for an autoencoder, set reconstruct: true in the EdgeModel's outputs" : ''
}

/** Detects transposed windows. The width check misses them, because they have the right number of values. */
function checkOrder(table: InputView): void {
  const { window, featureColumns, input, title } = table
  if (!window) return
  const sizes = [window.rows, featureColumns.length / window.rows]
  const [first, second] = window.order === 'RowsFirst' ? sizes : sizes.toReversed()
  const sample = input.shape.slice(1).filter((size) => size > 1)
  if (first === second || sample.length !== 2 || sample[0] !== second || sample[1] !== first) return
  const remedy = "set window.order in the EdgeModel's inputs to the other one"
  throw mismatchError(
    table,
    `${title}its windows are ${formatShape(sample.toReversed())}, the model takes ${formatShape(sample)}: ${remedy}`,
  )
}

/** Number of values per sample. */
function getSampleSize(shape: readonly number[]): number {
  return shape.slice(1).reduce((product, size) => product * size, 1)
}

export function isLabel(
  label: number,
  { loss, label: { type, classes, ignores } }: TrainingManifest,
): boolean {
  if (ignores && Number.isNaN(label)) return true
  if (type === 'int32') return Number.isInteger(label) && label >= 0 && label < (classes ?? 2 ** 24)
  return loss.type !== 'BinaryCrossEntropy' || (label >= 0 && label <= 1)
}

function areLabels(labels: Float32Array, manifest: TrainingManifest): boolean {
  const { integers, ignores } = manifest.label
  return labels.every((label) => isLabel(label, manifest)) && areInRanges(labels, integers, ignores)
}

function areInRanges(values: Float32Array, ranges: IntegerRanges = [], ignores = false): boolean {
  return !ranges.some((range) =>
    values.subarray(range.first, range.first + range.count).some((value) => isOutside(value, range, ignores)),
  )
}

function isOutside(value: number, { minimum, maximum }: IntegerRange, ignores: boolean): boolean {
  return Number.isInteger(value) ? value < minimum || value > maximum : !(ignores && Number.isNaN(value))
}

export function describeValidLabel({ label: { type, classes } }: TrainingManifest): string {
  return type === 'int32' ? `an integer class from 0 to ${(classes ?? 2 ** 24) - 1}` : 'a number from 0 to 1'
}

/** Validates values that the model treats as integers, such as tokens. */
function checkIntegers(
  table: FeatureTable,
  { kind, values, read }: { kind: string; values: Float32Array; read: (row: number) => Float32Array },
  ranges: IntegerRanges = [],
  ignores = false,
): void {
  const isWrong = (value: number, range: IntegerRange) => isOutside(value, range, ignores)
  // Checking all values once is much faster than checking each of the windows that share them.
  const extremes = ranges.length > 0 ? findExtremes(values, ignores) : []
  const doubtful = ranges.filter((range) => extremes.some((value) => isWrong(value, range)))
  for (let row = 0; doubtful.length > 0 && row < table.rows; row++) {
    const sample = read(row)
    for (const range of doubtful) {
      const { first, count, minimum, maximum } = range
      const wrong = sample.subarray(first, first + count).findIndex((value) => isWrong(value, range))
      if (wrong < 0) continue
      const where = `${getRowNoun(table)} ${row + 1}, ${kind} ${first + wrong + 1}`
      const remedy = minimum === -maximum - 1 && kind === 'feature' ? EMBEDDING_REMEDY : ''
      throw mismatchError(table, `${where} is not an integer from ${minimum} to ${maximum}${remedy}`)
    }
  }
}

/** Returns the first value that is not an integer, or else the lowest and the highest. */
function findExtremes(values: Float32Array, ignores: boolean): number[] {
  let lowest = Infinity
  let highest = -Infinity
  for (const value of values) {
    if (ignores && Number.isNaN(value)) continue
    if (!Number.isInteger(value)) return [value]
    lowest = Math.min(lowest, value)
    highest = Math.max(highest, value)
  }
  return lowest <= highest ? [lowest, highest] : []
}

const EMBEDDING_REMEDY =
  "; if the model looks it up in an embedding, check the order of the EdgeModel's columns, their categories and padding.value"

function createLabelReader({ labels, rows }: SampleTable): (row: number) => Float32Array {
  const width = labels.length / rows
  return (row) => labels.subarray(row * width, (row + 1) * width)
}

/** Time-ordered samples are numbered differently from the file's rows. */
function getRowNoun({ spans }: FeatureTable): string {
  return spans ? 'sample' : 'row'
}
