// Reads all samples into memory that the threads share. Each device owns a whole table or some of its rows.
import { resolve } from 'node:path'
import type { z } from 'zod'
import { readTable, type Table, type TableOptions } from '#datasets/read.ts'
import { concatenateStarts } from '#datasets/windows/inputs.ts'
import { selectSamples } from '#datasets/windows/select.ts'
import { DatasetConfiguration } from '#datasets/configuration.ts'
import { TrainingFailure, type FailureReason } from '#federation/wire/training-failures.ts'
import { toNotesField } from '#datasets/table/notes.ts'
import type { KeyColumn } from '#datasets/table/key-column.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import { resolveDatasetPath } from '#local/device-data.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'

export interface DeviceRows {
  readonly table: Table
  /** Row indices; absent means all rows. */
  readonly rows?: Uint32Array
}

/** A device's data, or the error from reading it. */
export type DeviceData = DeviceRows | { readonly reason: FailureReason; readonly message: string }

export async function readColumns(
  path: string,
  { labelColumns, ...model }: Candidate['dataset'],
): Promise<Table> {
  return await readTable(path, labelColumns, { maximumBytes: 2 ** 30, maximumRows: 10_000_000, ...model })
}

/** `key` names an extra column to read. That column is a feature only if the model lists it. */
export async function readSharedTable(
  path: string,
  {
    hostPath: _place,
    files: _files,
    unusedColumns,
    ...columns
  }: Candidate['dataset'] & Pick<TableOptions, 'unusedColumns'>,
  key?: KeyColumn,
): Promise<Table> {
  const parsed = DatasetConfiguration.safeParse({ path: resolve(path), ...columns })
  if (!parsed.success) throw new TrainingFailure('DatasetUnreadable', formatIssues(parsed.error))
  const configuration = parsed.data
  const table = await readTable(path, columns.labelColumns, {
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
  }
}

/** Returns why no node could read a data set with these settings, or undefined. */
export function validateDataset({
  hostPath: _place,
  files: _files,
  ...columns
}: Candidate['dataset']): string | undefined {
  const { error } = DatasetConfiguration.safeParse({ path: '/data', ...columns })
  return error && formatIssues(error)
}

function formatIssues({ issues }: z.ZodError): string {
  return issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ')
}

export async function readCombinedTable(
  folders: readonly string[],
  dataset: Candidate['dataset'],
): Promise<Table> {
  const tables: Table[] = []
  for (const folder of folders)
    tables.push(await readSharedTable(resolveDatasetPath(folder, dataset), dataset))
  const [first] = tables
  if (!first)
    throw new TrainingFailure('DatasetUnreadable', 'no data found; expected a directory under data/')
  const other = tables.find(({ featureColumns }) => featureColumns.join() !== first.featureColumns.join())
  if (other)
    throw new TrainingFailure('DatasetMismatch', `${other.path} and ${first.path} have different columns`)
  return {
    ...first,
    rows: tables.reduce((sum, { rows }) => sum + rows, 0),
    rowsRead: tables.reduce((sum, { rowsRead }) => sum + rowsRead, 0),
    skipped: sumSkipped(tables.map(({ skipped }) => skipped)),
    ...toNotesField(
      tables.flatMap(({ path, notes = [] }) =>
        notes.map((note) => (path === first.path ? note : `${path}: ${note}`)),
      ),
    ),
    features: toSharedArray(...tables.map(({ features }) => features)),
    ...concatenateStarts(tables),
    labels: toSharedArray(...tables.map(({ labels }) => labels)),
    ...(first.lastKnown && {
      lastKnown: toSharedArray(...tables.flatMap(({ lastKnown }) => (lastKnown ? [lastKnown] : []))),
    }),
    ...(first.spans && { spans: Float64Array.from(tables.flatMap(({ spans = [] }) => [...spans])) }),
  }
}

/** Reads one device's data. A read error fails only that device, as on a cluster. */
export async function readDeviceData(folder: string, dataset: Candidate['dataset']): Promise<DeviceData> {
  try {
    return { table: await readSharedTable(resolveDatasetPath(folder, dataset), dataset) }
  } catch (error) {
    if (error instanceof TrainingFailure) return { reason: error.reason, message: error.message }
    throw error
  }
}

function toSharedArray(...parts: readonly Float32Array[]): Float32Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0)
  const whole = new Float32Array(new SharedArrayBuffer(length * Float32Array.BYTES_PER_ELEMENT))
  let filled = 0
  for (const part of parts) {
    whole.set(part, filled)
    filled += part.length
  }
  return whole
}

export function countRows(data: DeviceData): number {
  if ('reason' in data) return 0
  return data.rows?.length ?? data.table.rows
}

export function toDeviceTable(data: DeviceData): Table {
  if ('reason' in data) throw new TrainingFailure(data.reason, data.message)
  const { table, rows } = data
  return rows ? selectSamples(table, rows) : table
}
