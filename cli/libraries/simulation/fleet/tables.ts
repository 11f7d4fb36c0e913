// Reads tables into memory that the threads share, and lists folders. Each device owns all the samples or some.
import { resolve } from 'node:path'
import type { z } from 'zod'
import { toDataReport } from '#data-readers/dataset.ts'
import { readTable, type SampleTable, type TableOptions } from '#data-readers/read.ts'
import { concatenateStarts } from '#data-readers/windows/inputs.ts'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { TrainingFailure, type FailureReason } from '#federation/wire/training-failures.ts'
import { prefixNote, toNotesField } from '#data-readers/table/notes.ts'
import type { KeyColumn } from '#data-readers/table/key-column.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import { concat } from '#util/typed-arrays.ts'
import { sumBy } from '#util/sum.ts'
import { resolveLabelsPath } from '#local/device-data.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { type ListedFiles, listFolders } from './listed-files.ts'
import { withLabelsPath } from '#operator/federated-round/training-pod/profile-config.ts'

export type SharedData = SampleTable | ListedFiles

export interface DeviceRows {
  readonly table: SharedData
  /** Row indices; absent means all rows. */
  readonly rows?: Uint32Array
}

/** A device's data, or the error from reading it. */
export type DeviceData = DeviceRows | { readonly reason: FailureReason; readonly message: string }

export async function readColumns(path: string, dataset: Candidate['dataset']): Promise<SampleTable> {
  const { labelColumns, ...model } = toConfiguration(path, dataset)
  return await readTable(path, labelColumns, { ...model, maximumBytes: 2 ** 30, maximumRows: 10_000_000 })
}

/** `key` names an extra column to read. That column is a feature only if the model lists it. */
export async function readSharedTable(
  path: string,
  { unusedColumns, ...dataset }: Candidate['dataset'] & Pick<TableOptions, 'unusedColumns'>,
  key?: KeyColumn,
): Promise<SampleTable> {
  const configuration = toConfiguration(path, dataset)
  const table = await readTable(path, dataset.labelColumns, {
    ...configuration,
    grows: configuration.reread === 'EachRound',
    extraKeys: key && [key],
    unusedColumns,
  })
  const { minCellCount } = configuration
  return {
    ...table,
    ...(minCellCount && { minCellCount }),
    features: toSharedArray(table.features),
    labels: toSharedArray(table.labels),
    ...(table.weights && { weights: toSharedArray(table.weights) }),
  }
}

/** Returns why no node could read a data set with these settings, or undefined. */
export function validateDataset(dataset: Candidate['dataset']): string | undefined {
  const { error } = parseConfiguration('/data', dataset)
  return error && formatIssues(error)
}

/** Returns the settings that a pod would get if the data set were at `path`. Throws a TrainingFailure. */
export function toConfiguration(path: string, dataset: Candidate['dataset']): DatasetConfiguration {
  const parsed = parseConfiguration(path, dataset)
  if (!parsed.success) throw new TrainingFailure('DatasetUnreadable', formatIssues(parsed.error))
  return parsed.data
}

function parseConfiguration(path: string, dataset: Candidate['dataset']) {
  const {
    hostPath: _place,
    files,
    ...settings
  } = withLabelsPath(dataset, (table) => resolveLabelsPath(path, dataset, table))
  return DatasetConfiguration.safeParse({
    path: resolve(path),
    ...settings,
    ...(settings.labels && { files }),
  })
}

/** Whether the samples are images or recordings. */
export function hasFiles({ labels, frames }: Pick<Candidate['dataset'], 'labels' | 'frames'>): boolean {
  return labels !== undefined || frames === true
}

/** Reads the data sets at `paths` as one. */
export async function readSharedData(
  paths: readonly string[],
  dataset: Candidate['dataset'],
): Promise<SharedData> {
  const [first, ...others] = paths
  if (first === undefined)
    throw new TrainingFailure('DatasetUnreadable', 'no data found; expected a directory under data/')
  const configure = (path: string): DatasetConfiguration => toConfiguration(path, dataset)
  // Errors and warnings quote `path`. Make it say that the data comes from several paths, not only from the first.
  const name = others.length === 0 ? {} : { path: `${first} (pooled with ${others.length} more)` }
  if (hasFiles(dataset))
    return { ...(await listFolders([configure(first), ...others.map(configure)])), ...name }
  const tables = [await readSharedTable(first, dataset)] as [SampleTable, ...SampleTable[]]
  for (const path of others) tables.push(await readSharedTable(path, dataset))
  return others.length === 0 ? tables[0] : { ...combineTables(tables), ...name }
}

export function getReport(data: SharedData): DataReport {
  return 'folders' in data ? data.report : toDataReport(data)
}

function formatIssues({ issues }: z.ZodError): string {
  return issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ')
}

function combineTables(tables: readonly [SampleTable, ...SampleTable[]]): SampleTable {
  const [first] = tables
  const other = tables.find(({ featureColumns }) => featureColumns.join() !== first.featureColumns.join())
  if (other)
    throw new TrainingFailure('DatasetMismatch', `${other.path} and ${first.path} have different columns`)
  return {
    ...first,
    rows: sumBy(tables, ({ rows }) => rows),
    rowsRead: sumBy(tables, ({ rowsRead }) => rowsRead),
    skipped: sumSkipped(tables.map(({ skipped }) => skipped)),
    ...toNotesField(
      tables.flatMap(({ path, notes = [] }) =>
        notes.map((note) => (path === first.path ? note : prefixNote(path, note))),
      ),
    ),
    features: toSharedArray(...tables.map(({ features }) => features)),
    ...concatenateStarts(tables),
    labels: toSharedArray(...tables.map(({ labels }) => labels)),
    ...(first.lastKnown && {
      lastKnown: toSharedArray(...tables.flatMap(({ lastKnown }) => (lastKnown ? [lastKnown] : []))),
    }),
    ...(first.weights && {
      weights: toSharedArray(...tables.flatMap(({ weights }) => (weights ? [weights] : []))),
    }),
    ...(first.labelRows && { labelRows: Float64Array.from(concatenateRows(tables, 'labelRows')) }),
    ...(first.readingRows && {
      readingRows: Uint32Array.from(concatenateRows(tables, 'readingRows')),
      featureRows: Uint32Array.from(concatenateRows(tables, 'featureRows')),
    }),
    ...(first.groups && { groups: Float64Array.from(tables.flatMap(({ groups = [] }) => [...groups])) }),
    ...(first.spans && { spans: Float64Array.from(tables.flatMap(({ spans = [] }) => [...spans])) }),
  }
}

/** Each file numbers its own rows, so the numbers are interleaved to keep them distinct. */
function concatenateRows(
  tables: readonly SampleTable[],
  key: 'labelRows' | 'readingRows' | 'featureRows',
): number[] {
  return tables.flatMap((table, file) => Array.from(table[key] ?? [], (row) => row * tables.length + file))
}

/** Reads one device's data. A read error fails only that device, as on a cluster. */
export async function readDeviceData(path: string, dataset: Candidate['dataset']): Promise<DeviceData> {
  try {
    return { table: await readSharedData([path], dataset) }
  } catch (error) {
    if (error instanceof TrainingFailure) return { reason: error.reason, message: error.message }
    throw error
  }
}

function toSharedArray(...parts: readonly Float32Array[]): Float32Array {
  return concat(
    parts,
    (length) => new Float32Array(new SharedArrayBuffer(length * Float32Array.BYTES_PER_ELEMENT)),
  )
}

export function countRows(data: DeviceData): number {
  if ('reason' in data) return 0
  return data.rows?.length ?? data.table.rows
}
