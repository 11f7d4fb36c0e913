// Reads files into one table, whatever their format and column order. Reports all files' errors together.
import { sumSkipped } from '#federation/wire/reports/skipped.ts'

import { sumBy } from '#util/sum.ts'
import { andMore } from '#util/text/shorten.ts'
import { GroupNumbers, type RowKeys } from '../table/row-keys.ts'
import { FileFailures } from './file-failures.ts'
import { type DataFile, type DataFiles, listFiles } from './list-files.ts'
import { inferArrayShape } from '../table/arrays.ts'
import { quote } from '../table/diagnosis.ts'
import { isMissing } from '../table/missing.ts'
import { type Note, noteGap, prefixNote, toDetailed, toNotesField } from '../table/notes.ts'
import { renameColumns } from '../table/match-columns.ts'
import { getBadRowLimit } from '../table/problems.ts'
import type { ReadFile, Rows } from '../table/table.ts'
import type { Limits, TableSettings } from '../table/settings.ts'
import { MismatchError, NoRowsError, UnreadableError } from '../table/errors.ts'

interface Part {
  readonly file: DataFile
  readonly table: Rows
}

export async function readFiles(
  path: string,
  settings: TableSettings,
  { limits, read, reasonOf }: { limits: Limits; read: ReadFile; reasonOf: (error: unknown) => string },
): Promise<Rows> {
  const listed = await listFiles(path, settings.onlyFiles)
  if (!listed) return limitRows(await read(path, settings, limits), settings)
  const groupNumbers = settings.groupNumbers ?? new GroupNumbers()
  const parts: Part[] = []
  let gaps: Note[] = []
  const failures = new FileFailures(reasonOf)
  let { maximumBytes, maximumRows } = limits
  for (const file of listed.files) {
    try {
      const fileSettings = { ...settings, groupNumbers, ...getPartitionValues(file, settings) }
      const table = await read(file.path, fileSettings, { maximumBytes, maximumRows })
      maximumRows -= table.rows
      maximumBytes -= table.features.byteLength + table.labels.byteLength
      if (failures.areFatal) continue
      const first = parts[0]?.table ?? table
      checkArrays(first, table)
      const aligned = alignColumns(first, table)
      if (aligned !== table) gaps = noteOrder(settings)
      parts.push({ file, table: aligned })
    } catch (error) {
      failures.add(file, error)
    }
  }
  failures.check(limits.maximumRows - maximumRows, !settings.protectedUnit)
  if (!settings.protectedUnit) checkMissingValues(parts)
  else if (parts.length === 0) throw new NoRowsError('all its files are empty')
  const tables = parts.map(({ table }) => table)
  return limitRows(
    {
      ...concatTables(tables),
      ...mergeReports(
        parts,
        failures.addSkippedTo({ ...listed, notes: [...new Set(listed.notes), ...gaps] }),
      ),
    },
    settings,
  )
}

/** Without its only row or group, the first file would be gone, and the next would set the order of the features. */
function noteOrder({ protectedUnit }: TableSettings): Note[] {
  return protectedUnit ? [noteGap('fileOrder')] : []
}

function getPartitionValues(
  { values }: DataFile,
  { rename }: TableSettings,
): Pick<TableSettings, 'partitionValues'> {
  if (values.size === 0) return {}
  const names = renameColumns([...values.keys()], rename)
  return { partitionValues: new Map([...values.values()].map((value, place) => [names[place] ?? '', value])) }
}

/** The bad-row limit covers the whole data set, not each file, because a null partition has only bad rows. */
function checkMissingValues(parts: readonly Part[]): void {
  let rows = 0
  let lost = 0
  for (const { file, table } of parts) {
    const { invalidTime = 0, missingGroup = 0, missingLabel = 0 } = table.skipped ?? {}
    if (table.rows === 0 && [...file.values.values()].some(isMissing))
      lost += invalidTime + missingGroup + missingLabel
    rows += table.rows
  }
  if (lost > getBadRowLimit(rows + lost, rows))
    throw new UnreadableError(
      `${lost} of ${rows + lost} rows are in key=value directories whose label, time or group is missing, which is too many to skip; remove those directories, or exclude them from the data set's files`,
    )
}

function mergeReports(parts: readonly Part[], listed: DataFiles): Partial<Rows> {
  const cutLists = sumBy(parts, ({ table }) => table.cutLists ?? 0)
  return {
    ...(cutLists > 0 && { cutLists }),
    skipped: sumSkipped([listed.skipped, ...parts.map(({ table }) => table.skipped)]),
    skippedAt: parts.flatMap(({ file, table }) =>
      (table.skippedAt ?? []).map((text) => `${file.name}: ${text}`),
    ),
    detected: parts.flatMap(({ file, table }) =>
      (table.detected ?? []).map((one) => ({ ...one, file: file.name })),
    ),
    ...toNotesField([...listed.notes, ...mergeNotes(parts)]),
  }
}

/** Merges notes that differ only in their line or row number. */
function mergeNotes(parts: readonly Part[]): Note[] {
  const all = parts.flatMap(({ file, table }) =>
    (table.notes ?? []).map((note) => ({ title: file.title, note, ...toDetailed(note) })),
  )
  return [...Map.groupBy(all, ({ text, pattern = text }) => pattern).values()].flatMap((similar) => {
    const [first] = similar
    const more = new Set(similar.map(({ title }) => title)).size - 1
    return first ? prefixNote(first.title + andMore(more), first.note) : []
  })
}

/** Drops the rows after `lastRow`, unless the reader already dropped them. Assumes that files are append-only. */
function limitRows(table: Rows, { lastRow = Infinity }: TableSettings): Rows {
  if (table.lastRow !== undefined) return table
  const { times, groups, features, labels } = table
  const rows = Math.min(table.rows, lastRow)
  if (rows === table.rows) return { ...table, lastRow: rows }
  const part = (values: Float32Array): Float32Array => values.subarray(0, (values.length / table.rows) * rows)
  return {
    ...table,
    rows,
    lastRow: rows,
    features: part(features),
    labels: part(labels),
    ...(times && { times: times.subarray(0, rows) }),
    ...(groups && { groups: groups.subarray(0, rows) }),
  }
}

function checkArrays(first: Rows, { arrays }: Rows): void {
  for (const name of new Set([...(first.arrays?.keys() ?? []), ...(arrays?.keys() ?? [])])) {
    const expected = first.arrays?.get(name) ?? [name]
    const found = arrays?.get(name) ?? [name]
    if (found.length === expected.length && found.every((element, at) => element === expected[at])) continue
    const describe = (names: readonly string[]) =>
      `[${(inferArrayShape(names) ?? [names.length]).join(', ')}]`
    throw new MismatchError(
      `its array ${quote(name)} has the shape ${describe(found)}, but ${describe(expected)} in the first file; write arrays of one shape`,
    )
  }
}

/** Reorders the feature columns to match the first file. */
function alignColumns({ featureColumns }: Rows, rows: Rows): Rows {
  const isSame = (name: string, place: number): boolean => name === rows.featureColumns[place]
  if (featureColumns.length === rows.featureColumns.length && featureColumns.every(isSame)) return rows
  const byName = new Map(rows.featureColumns.map((name, place) => [name, place]))
  const places = featureColumns.map((name) => byName.get(name) ?? -1)
  const width = places.length
  if (places.includes(-1) || width !== rows.featureColumns.length)
    throw new MismatchError(
      "its columns differ from those of the first file; name the model's columns in the EdgeModel's inputs, or set the data set's rename",
    )
  const features = new Float32Array(rows.features.length)
  for (let start = 0; start < features.length; start += width)
    for (const [index, place] of places.entries())
      features[start + index] = rows.features[start + place] as number
  return { ...rows, featureColumns, features }
}

/** Concatenates the tables and frees their buffers. */
function concatTables(tables: readonly Rows[]): Rows {
  const [first] = tables
  if (!first || tables.length === 1) return first as Rows
  const rows = sumBy(tables, (table) => table.rows)
  const whole = {
    features: new Float32Array(sumBy(tables, ({ features }) => features.length)),
    labels: new Float32Array(sumBy(tables, ({ labels }) => labels.length)),
  }
  const filled = { features: 0, labels: 0 }
  for (const { features, labels } of tables) {
    whole.features.set(features, filled.features)
    whole.labels.set(labels, filled.labels)
    filled.features += features.length
    filled.labels += labels.length
    // Free immediately: the files together may take all available memory.
    for (const { buffer } of [features, labels])
      if (buffer instanceof ArrayBuffer && !buffer.detached) buffer.transfer(0)
  }
  return { ...first, ...whole, ...concatKeys(tables, rows), rows }
}

function concatKeys(tables: readonly RowKeys[], rows: number): RowKeys {
  const times = new Float64Array(rows)
  const groups = new Uint32Array(rows)
  let filled = 0
  for (const table of tables) {
    times.set(table.times ?? [], filled)
    groups.set(table.groups ?? [], filled)
    filled += (table.times ?? table.groups)?.length ?? 0
  }
  return { ...(tables[0]?.times && { times }), ...(tables[0]?.groups && { groups }) }
}
