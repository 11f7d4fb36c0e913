// Shared reader for Parquet and Arrow. Both store typed columns in row batches and allow records and lists.
import type { FileHandle } from 'node:fs/promises'

import { matchColumns, renameColumns } from '../../table/match-columns.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { PAD_LISTS } from '../../table/diagnosis.ts'
import { UnreadableError } from '../../table/errors.ts'
import { type TimeType, convertTime } from '../../time/convert-ticks.ts'
import { type Field, listLeafFields, isContainer, getAtPath, getCellAtPath } from './nested-fields.ts'
import { withReport } from '../../table/report.ts'
import { PaddedLists } from './padded-lists.ts'
import { TypedColumns } from './typed-columns.ts'
import { checkColumnCount } from './typed-layout.ts'

/** Index columns written by pandas. */
const PANDAS_INDEX = /^__index_level_\d+__$/
export const MAX_NESTING = 100

/** A column, or a field of a record. */
export interface SchemaField {
  readonly path: readonly string[]
  readonly isList: boolean
}

export interface Cells {
  /** Zero-based row index of the first cell. */
  readonly first: number
  readonly cells: ArrayLike<unknown>
}

/** Reads one top-level column of a row batch. */
export type ReadBatch = (column: string) => AsyncIterable<Cells> | Iterable<Cells>

export interface ColumnarFile {
  readonly rows: number
  readonly fields: readonly SchemaField[]
  firstCell(column: string): Promise<unknown>
  timeTypeAt(path: readonly string[]): TimeType | undefined
  /** @param columns the top-level columns that will be read */
  batches(columns: ReadonlySet<string>): AsyncIterable<ReadBatch> | Iterable<ReadBatch>
}

interface Column extends Field {
  /** Set only on a list's first element: the list's path and its length in the first row. */
  readonly list?: { readonly path: readonly string[]; readonly values: number }
}

type Fill = (part: Cells) => void

export async function readColumnar(
  file: ColumnarFile,
  settings: TableSettings,
  limits: Limits,
): Promise<Rows> {
  if (file.rows > limits.maximumRows) throw new UnreadableError(`it has more than ${limits.maximumRows} rows`)
  const lists = new PaddedLists(await listColumns(file), settings, 'row')
  const columns = lists.fields
  const names = columns.map(({ name }) => name)
  const table = new TypedColumns(names, file.rows, { settings, limits })
  const units = getDurationUnits(names, settings)
  const createFill = (columnIndex: number): Fill => {
    const { path, list, padded } = columns[columnIndex] as (typeof columns)[number]
    if (padded) {
      const inside = padded.path.slice(1)
      return ({ first, cells }) => {
        const read = (cell: unknown, row: number) => padded.read(getAtPath(cell, inside), first + row + 1)
        table.fill(columnIndex, first, Array.from(cells, read))
      }
    }
    const select = createSelector(path.slice(1), file.timeTypeAt(path), units.get(columnIndex))
    // Allow longer lists if the model names single elements, because it may use only the first ones.
    const isWhole = !settings.featureColumns || table.startsArray(columnIndex)
    return (part) => {
      if (list && isWhole) checkLengths(part, list, columnIndex)
      table.fill(columnIndex, part.first, select(part.cells))
    }
  }
  const getRoot = (columnIndex: number): string =>
    (columns[columnIndex]?.padded ?? columns[columnIndex])?.path[0] ?? ''
  const usedColumns = [...table.columns]
  const steps = [0, 1, 2].flatMap((rank) => {
    const places = usedColumns.filter((columnIndex) => table.getFillRank(columnIndex) === rank)
    return [...Map.groupBy(places, getRoot)].map(([root, inside]) => ({
      root,
      fill: combineFills(inside.map(createFill)),
    }))
  })
  for await (const read of file.batches(new Set(usedColumns.map(getRoot))))
    for (const { root, fill } of steps) for await (const part of read(root)) fill(part)
  return withReport({ ...table.end(), ...lists.report }, { notes: lists.notes })
}

function combineFills<Part>(fills: readonly ((part: Part) => void)[]): (part: Part) => void {
  return (part) => {
    for (const fill of fills) fill(part)
  }
}

/** Expands each list into one column per element. The first row determines the list's length. */
async function listColumns(file: ColumnarFile): Promise<Column[]> {
  checkColumnCount(file.fields.length)
  const columns: Column[] = []
  for (const { path, isList } of file.fields.filter(({ path }) => !PANDAS_INDEX.test(path[0] ?? ''))) {
    const [root = '', ...inside] = path
    const cell = isList ? getAtPath(await file.firstCell(root), inside) : undefined
    const values = countValues(cell)
    checkColumnCount(columns.length + values)
    const [first = { name: path.join('.'), path }, ...others] = listLeafFields(cell, path)
    columns.push({ ...first, ...(isContainer(cell) && values > 0 && { list: { path: inside, values } }) })
    for (const other of others) columns.push(other)
  }
  return columns
}

function countValues(cell: unknown): number {
  if (!isContainer(cell)) return 1
  let count = 0
  for (const inside of Array.isArray(cell) ? cell : Object.values(cell)) count += countValues(inside)
  return count
}

function checkLengths({ first, cells }: Cells, list: NonNullable<Column['list']>, columnIndex: number): void {
  for (let row = 0; row < cells.length; row++) {
    const values = countValues(getAtPath(cells[row], list.path))
    if (values > list.values)
      throw new UnreadableError(
        `row ${first + row + 1}, column ${columnIndex + 1} begins a list of ${values} values, expected ${list.values} as in row 1; ` +
          `write lists of one length, or name the values to read in the EdgeModel's inputs, such as values.0; if the lengths differ on purpose, ${PAD_LISTS}`,
        [{ column: columnIndex + 1 }],
      )
  }
}

/** Maps each time column to the unit that its durations are converted to. */
function getDurationUnits(
  names: readonly string[],
  { time, rename }: TableSettings,
): Map<number | undefined, string> {
  if (!time) return new Map()
  const findColumn = (name: string) => matchColumns([name], renameColumns(names, rename)).positions.get(name)
  const units = new Map<number | undefined, string>([[findColumn(time.column), time.format]])
  return time.timeOfDayColumn === undefined ? units : units.set(findColumn(time.timeOfDayColumn), 'Clock')
}

function createSelector(inside: readonly string[], time: TimeType | undefined, form: string | undefined) {
  return (cells: ArrayLike<unknown>): ArrayLike<unknown> => {
    if (time) return Array.from(cells, (cell) => convertTime(getAtPath(cell, inside), time, form))
    return inside.length === 0 ? cells : Array.from(cells, (cell) => getCellAtPath(cell, inside))
  }
}

export async function readBytes(file: FileHandle, start: number, end: number): Promise<ArrayBuffer> {
  const bytes = new ArrayBuffer(end - start)
  for (let done = 0; done < bytes.byteLength;) {
    // Node.js reads less than 2 GiB at a time.
    const part = new Uint8Array(bytes, done, Math.min(bytes.byteLength - done, 2 ** 30))
    const { bytesRead } = await file.read(part, 0, part.length, start + done)
    if (bytesRead === 0) throw new UnreadableError('it was truncated while being read')
    done += bytesRead
  }
  return bytes
}

/** Replaces library errors, which may quote file contents, with a generic error. */
export async function withSafeErrors<Result>(
  format: string,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof UnreadableError || (error as NodeJS.ErrnoException).syscall !== undefined)
      throw error
    throw new UnreadableError(
      `it is not a valid ${format} file (truncated, corrupt or unsupported); write it again`,
    )
  }
}
