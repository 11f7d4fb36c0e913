// Reads the node's data set and validates it against the compiled model.
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import type { Samples, TrainingManifest } from '#training/index.ts'

import { type LastRows, type Table, type TableOptions, readTable } from './read.ts'
import type { DatasetConfiguration } from './configuration.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { dropPandasIndex } from './table/pandas-index.ts'

/** Identifies a data set and how far it was read, so that the same rows can be read again. */
export interface Extent {
  readonly source: string
  readonly ends?: LastRows | undefined
}

export interface Dataset extends Table {
  /** Whether rows may be appended before the next round. */
  readonly grows?: boolean
  readonly extent?: Extent
  /** Whether the rows are sensor readings stored by a collector. */
  readonly collected?: boolean | undefined
}

/** @param previous the extent of an earlier read; rows appended after that read are ignored */
export async function readDataset(
  configuration: DatasetConfiguration & Pick<TableOptions, 'onRows'>,
  previous?: Extent,
): Promise<Dataset> {
  const { reread, path, labelColumns, ...options } = configuration
  const grows = reread === 'EachRound'
  const source = JSON.stringify([path, options.time])
  const known = previous?.source === source ? previous.ends : undefined
  const { ends, ...table } = await readTable(path, labelColumns, { ...options, grows, ends: known })
  return { ...table, grows, collected: options.collected, extent: { source, ends: grows ? ends : undefined } }
}

/** Drops an unexpected pandas index column. Also drops sensor samples whose labels are invalid. */
export function fitToModel(data: Dataset, manifest: TrainingManifest): Dataset {
  return dropInvalidLabels(
    { ...data, ...dropPandasIndex(data, getSampleSize(manifest.input.shape)) },
    manifest,
  )
}

export function toDataReport({ rowsRead, rows, skipped = {}, notes = [] }: Table): DataReport {
  return { rows: rowsRead, samples: rows, skipped, notes: [...notes] }
}

/** Drops sensor samples with invalid labels, which users cannot fix. If all labels are invalid, drops nothing. */
export function dropInvalidLabels(data: Dataset, manifest: TrainingManifest): Dataset {
  const { collected, rows, labels, features, spans } = data
  if (!collected) return data
  const width = labels.length / rows
  const isKnown = (sample: number): boolean =>
    labels.subarray(sample * width, (sample + 1) * width).every((label) => isLabel(label, manifest))
  const kept = new Uint8Array(rows).map((_, sample) => Number(isKnown(sample)))
  const count = kept.reduce((sum, one) => sum + one, 0)
  if (count === rows || count === 0) return data
  const isKept = (_value: number, index: number, all: ArrayLike<number>): boolean =>
    kept[Math.floor(index / (all.length / rows))] === 1
  return {
    ...data,
    rows: count,
    skipped: sumSkipped([data.skipped, { unknownLabel: rows - count }]),
    features: features.filter(isKept),
    labels: labels.filter(isKept),
    ...(spans && { spans: spans.filter(isKept) }),
  }
}

/** Throws if the table's shape or labels do not match the model. */
export function toSamples(read: Table, manifest: TrainingManifest): Samples {
  const table = dropPandasIndex(read, getSampleSize(manifest.input.shape))
  checkOrder(table, manifest.input.shape)
  checkWidth(table, 'feature', table.featureColumns, manifest.input.shape)
  checkWidth(table, 'label', table.labelColumns, manifest.label.shape)
  if (table.rows === 0) throw mismatchError(table, 'it has no rows; expected at least one')
  const { labels } = table
  const wrong = labels.findIndex((label) => !isLabel(label, manifest))
  if (wrong >= 0) {
    const row = `${getRowNoun(table)} ${Math.floor(wrong / table.labelColumns.length) + 1}`
    const column = JSON.stringify(table.labelColumns[wrong % table.labelColumns.length])
    const where = `${row}, label column ${column}`
    throw mismatchError(table, `${where} is not ${describeValidLabel(manifest)}`)
  }
  checkIntegers(table, manifest)
  const y = manifest.label.type === 'int32' ? Int32Array.from(labels) : labels
  return { x: table.features, y, count: table.rows }
}

function checkWidth(table: Table, kind: string, columns: readonly string[], shape: readonly number[]): void {
  const expected = getSampleSize(shape)
  if (columns.length === expected) return
  const shown = `[${['batch', ...shape.slice(1)].join(', ')}]`
  throw mismatchError(
    table,
    `it has ${columns.length} ${kind} columns; the model's ${kind} shape ${shown} needs ${expected}`,
  )
}

/** Detects transposed windows. The width check misses them, because they have the right number of values. */
function checkOrder(table: Table, shape: readonly number[]): void {
  const { window, featureColumns } = table
  if (!window) return
  const sizes = [window.rows, featureColumns.length / window.rows]
  const [first, second] = window.order === 'RowsFirst' ? sizes : sizes.toReversed()
  const sample = shape.slice(1).filter((size) => size > 1)
  if (first === second || sample.length !== 2 || sample[0] !== second || sample[1] !== first) return
  const shown = (sizes: readonly unknown[]): string => `[${['batch', ...sizes].join(', ')}]`
  const remedy = "set window.order in the EdgeModel's inputs to the other one"
  throw mismatchError(
    table,
    `its windows are ${shown([first, second])}, the model takes ${shown(sample)}: ${remedy}`,
  )
}

/** Number of values per sample. */
function getSampleSize(shape: readonly number[]): number {
  return shape.slice(1).reduce((product, size) => product * size, 1)
}

function isLabel(label: number, { loss, label: { type, classes } }: TrainingManifest): boolean {
  if (type === 'int32') return Number.isInteger(label) && label >= 0 && label < (classes ?? 2 ** 24)
  return loss.type !== 'BinaryCrossEntropy' || (label >= 0 && label <= 1)
}

function describeValidLabel({ label: { type, classes } }: TrainingManifest): string {
  return type === 'int32' ? `an integer class from 0 to ${(classes ?? 2 ** 24) - 1}` : 'a number from 0 to 1'
}

/** Validates features that the model treats as integers, such as tokens. */
function checkIntegers(table: Table, { input }: TrainingManifest): void {
  const { features, rows } = table
  const width = features.length / rows
  for (const { first, count, minimum, maximum } of input.integers ?? []) {
    const isWrong = (value: number) => !Number.isInteger(value) || value < minimum || value > maximum
    for (let row = 0; row < rows; row++) {
      const start = row * width + first
      const wrong = features.subarray(start, start + count).findIndex(isWrong)
      if (wrong < 0) continue
      const where = `${getRowNoun(table)} ${row + 1}, feature ${first + wrong + 1}`
      throw mismatchError(table, `${where} is not an integer from ${minimum} to ${maximum}`)
    }
  }
}

/** Time-ordered samples are numbered differently from the file's rows. */
function getRowNoun({ spans }: Table): string {
  return spans ? 'sample' : 'row'
}

function mismatchError(table: Table, message: string): TrainingFailure {
  return new TrainingFailure('DatasetMismatch', `data set ${table.path}: ${message}`)
}
