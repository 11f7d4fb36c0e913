// Reads the cells of a file or directory with the nodes' own readers, within a budget of cells.
import { join } from 'node:path'
import { listFiles } from '../files/list-files.ts'
import { readRows } from '../formats/read.ts'
import { MismatchError, NoRowsError } from '../table/errors.ts'
import { KeyColumn } from '../table/key-column.ts'
import { renameColumns } from '../table/match-columns.ts'
import type { TableSettings } from '../table/settings.ts'
import { quote } from '../table/diagnosis.ts'
import { SKIP_REASONS, type Skipped, type SkipReason, sumSkipped } from '#federation/wire/reports/skipped.ts'
import { sum } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { getNoteTexts } from '../table/notes.ts'
import type { Rows } from '../table/table.ts'
import { type Source, withPath } from './source.ts'
import { restoreClocks } from './clocks.ts'
import { dropNonData } from './non-data.ts'
import { type Cells, countValue, ELEMENT, MAX_VALUES, type ColumnTable } from './table.ts'

export interface ReadOptions extends Pick<
  TableSettings,
  'sqlite' | 'sheet' | 'toRows' | 'csv' | 'rename' | 'onlyFiles'
> {
  /** The pattern of a directory's files. */
  readonly files?: string | undefined
  /** Whether a column is not worth reading. */
  readonly omits?: (name: string) => boolean
  /** Tells the header from a title above it. */
  readonly label: string | undefined
  /** Makes each element of an array a column, as a CSV file needs. */
  readonly expandsArrays: boolean
  /** How many cells to keep, and how many to count. */
  readonly budget: { readonly kept: number; readonly counted: number }
}

interface FileReport {
  readonly skipped: Skipped | undefined
  readonly names: readonly string[]
  readonly notes?: readonly string[] | undefined
}

const LIMITS = { maximumBytes: 4 * 1024 ** 3, maximumRows: 50_000_000 }
const MAX_COLUMNS = 4096
const MAX_LINES = 3
const DECIMAL = /^-?\d+\.0*[1-9]/
/** The elements of a shorter list are columns of their own, each with its own scale. */
const MAX_ELEMENTS = 256

/** In rows. Columnar files fill one column after another, so reading stops when `all` taps are `full`. */
type TapLimits = ReadOptions['budget'] & { readonly full: Set<Tap>; readonly all: number }

/** Stops a reader. */
class Enough extends Error {}

/** Receives the text of a column's cells. A reader may put a row twice, so a cell is counted when the next row comes. */
class Tap extends KeyColumn {
  override readonly nonScalar = ''
  cells: Cells = { first: [], counts: new Map() }
  #row = -1
  #text = ''
  readonly #limits: TapLimits

  constructor(name: string, limits: TapLimits) {
    super(
      name,
      () => 0,
      () => ({ what: 'is not a single value', remedies: [] }),
    )
    this.#limits = limits
  }

  /** A reader may start again with other settings. */
  reset(): void {
    this.cells = { first: [], counts: new Map() }
    this.#row = -1
  }

  override put(row: number, cell: string): boolean {
    const { counted, full, all } = this.#limits
    if (row > this.#row) this.flush(counted)
    this.#row = row
    this.#text = cell.trim()
    if (row >= counted && full.add(this).size === all) throw new Enough()
    return true
  }

  flush(rows: number): void {
    if (this.#row < 0 || this.#row >= rows) return
    const { first, counts } = this.cells
    if (this.#row < this.#limits.kept) first.push(this.#text)
    // Counting is the main cost of a read, and a column with so many values has no classes among its decimals.
    if (counts.size < MAX_VALUES || !DECIMAL.test(this.#text)) countValue(counts, this.#text)
  }

  override values(): Float64Array {
    return new Float64Array()
  }
}

/** A directory's table has the columns that all its files have, and those of its key=value directories. */
export async function readColumnTable(
  { path, isDirectory }: Source,
  options: ReadOptions,
): Promise<ColumnTable> {
  const listed = isDirectory
    ? await withPath(path, listFiles(join(path, options.files ?? '*'), options.onlyFiles))
    : undefined
  const parts: FileReport[] = []
  let { kept, counted } = options.budget
  let whole: ColumnTable | undefined
  for (const file of listed?.files ?? [{ path, values: new Map<string, string>() }]) {
    if (whole?.isPartial) break
    const table = await withPath(file.path, readFile(file.path, { ...options, budget: { kept, counted } }))
    if (table.rows === 0 && !table.isPartial) continue
    kept -= table.rows * table.columns.size
    counted -= table.rows * table.columns.size
    parts.push({ skipped: table.skipped, names: table.names, notes: table.notes })
    whole = append(whole, withConstants(table, file.values))
  }
  if (!whole) throw new Error(`${path}: it has no rows`)
  const hasUnitLine = parts.some(({ skipped }) => skipped?.units)
  const repeatsHeader = parts.some(({ skipped }) => skipped?.repeatedHeader)
  const signs = { ...(hasUnitLine && { hasUnitLine }), ...(repeatsHeader && { repeatsHeader }) }
  return { ...whole, notes: describeOmissions(path, parts, whole), ...signs }
}

/** Returns a few lines of a CSV file or a sheet, from line number `first` on. A line with other cells is skipped. */
export async function readLines(
  path: string,
  options: ReadOptions,
  { first, columns }: { first: number; columns: number },
): Promise<string[][]> {
  const header = Array.from({ length: columns }, (_, at) => `c${at}`)
  const limits = { kept: MAX_LINES, counted: MAX_LINES, full: new Set<Tap>(), all: columns }
  const taps = header.map((name) => new Tap(name, limits))
  const csv = { ...options.csv, header, skipLines: Array.from({ length: first - 1 }, (_, at) => at + 1) }
  await readRows(path, { ...toSettings(options), csv, extraKeys: taps }, LIMITS).catch((error: unknown) => {
    if (!(error instanceof Enough)) throw error
  })
  return Array.from({ length: MAX_LINES }, (_, row) => taps.map(({ cells }) => cells.first[row] ?? ''))
}

function describeOmissions(path: string, parts: readonly FileReport[], { columns }: ColumnTable): string[] {
  const lost = [...new Set(parts.flatMap(({ names }) => names))].filter((name) => !columns.has(name))
  const skipped = Object.entries(sumSkipped(parts.map((part) => part.skipped)))
  return [
    ...new Set(parts.flatMap(({ notes = [] }) => notes.map((note) => `${path}: ${note}`))),
    ...skipped.map(
      ([reason, count]) =>
        `${path}: skipped ${count} ${reason}: ${SKIP_REASONS[reason as SkipReason].meaning}`,
    ),
    ...(lost.length > 0
      ? [`left out ${formatList(lost.map(quote), 10)}: unnamed, repeated, or not in all files`]
      : []),
  ]
}

function toSettings({ sqlite, sheet, toRows, csv, rename }: ReadOptions): TableSettings {
  return { featureColumns: [], labelColumns: [], sqlite, sheet, toRows, csv, rename }
}

async function readFile(path: string, options: ReadOptions): Promise<ColumnTable & FileReport> {
  const { budget } = options
  const all = (await listColumns(path, options)).columns.filter(({ name }) => !options.omits?.(name))
  const byName = Map.groupBy(all, ({ element }) => element)
  const named = all.filter(({ name, element }) => name !== '' && byName.get(element)?.length === 1)
  if (named.length > MAX_COLUMNS)
    throw new Error(
      `it has ${named.length} columns, and a model can name ${MAX_COLUMNS}; store them as an array`,
    )
  const toRows = (cells: number): number => Math.max(0, Math.ceil(cells / named.length))
  const limits = {
    kept: toRows(budget.kept),
    counted: toRows(budget.counted),
    full: new Set<Tap>(),
    all: named.length,
  }
  const taps = named.map(({ element }) => new Tap(element, limits))
  const reset = (): void => {
    for (const tap of taps) tap.reset()
  }
  const settings = {
    ...toSettings(options),
    extraKeys: taps,
    onColumns: reset,
    onHeader: reset,
  }
  const read = await readRows(path, settings, LIMITS).catch((error: unknown) => {
    if (error instanceof NoRowsError) return { rows: 0, detected: [], skipped: error.skipped }
    if (!(error instanceof Enough)) throw error
    return undefined
  })
  const rows = Math.min(read?.rows ?? Infinity, limits.counted)
  for (const tap of taps) tap.flush(rows)
  const columns = new Map(named.map(({ name, size }, at) => [name, { ...(taps[at] as Tap).cells, size }]))
  const delimiter = read?.detected?.[0]?.delimiter
  const dropped = dropNonData(columns, rows === read?.rows && rows <= limits.kept)
  if (read?.detected?.[0]?.format === 'Excel') restoreClocks(columns)
  return {
    rows: rows - sum(Object.values(dropped)),
    columns,
    isPartial: rows !== read?.rows,
    delimiter,
    skipped: sumSkipped([read?.skipped, dropped]),
    notes: listSheetNotes(read),
    names: all.map(({ name }) => name),
  }
}

/** The notes of other formats concern the columns that a model names. */
function listSheetNotes({ detected, notes }: Partial<Rows> = {}): string[] {
  return detected?.[0]?.format === 'Excel' ? getNoteTexts(notes) : []
}

interface Named {
  readonly name: string
  /** The column to read, which is the first element of an array. */
  readonly element: string
  readonly size?: number
}

const toNamed = (element: string): Named => ({ name: element.trim(), element })

/** `line` is that of the header, in a format that has one. */
export async function listColumns(
  path: string,
  options: ReadOptions,
): Promise<{ columns: Named[]; line?: number | undefined }> {
  const { label, expandsArrays, rename } = options
  let found: Awaited<ReturnType<typeof listColumns>> = { columns: [] }
  const stop = (columns: Named[], line?: number): never => {
    found = { columns, line }
    throw new Enough()
  }
  const settings: TableSettings = {
    ...toSettings(options),
    labelColumns: label === undefined ? [] : [label],
    onHeader: (names, line) => stop(names.map(toNamed), line),
    onColumns(written) {
      const names = renameColumns(written, rename)
      stop(expandsArrays ? names.map(toNamed) : groupArrays(names))
    },
  }
  try {
    await readRows(path, settings, LIMITS)
  } catch (error) {
    if (error instanceof MismatchError && label !== undefined)
      return await listColumns(path, { ...options, label: undefined })
    if (error instanceof MismatchError)
      throw new Error(
        "it has no header in its first 100 lines; name the columns with --set csv.header=a,b,c, skip the lines above a later header with --set csv.skipLines=1-N, name another delimiter with --set csv.delimiter=' ', or choose a workbook's --sheet",
        { cause: error },
      )
    if (!(error instanceof Enough)) throw error
  }
  // In a long table the label is a tag, so one of its rows can pass for the header.
  const isRow = label !== undefined && found.columns.some(({ name }) => /\d{2}[T ]\d\d?:\d\d/.test(name))
  return isRow ? await listColumns(path, { ...options, label: undefined }) : found
}

function groupArrays(names: readonly string[]): Named[] {
  return [...Map.groupBy(names, (name) => name.replace(ELEMENT, ''))].flatMap(([stem, elements]) => {
    const [element = ''] = elements
    const isGrid = element.slice(stem.length).split('.').length > 2
    if (isGrid || elements.length > MAX_ELEMENTS) return [{ name: stem, element, size: elements.length }]
    return elements.map(toNamed)
  })
}

function withConstants(table: ColumnTable, values: ReadonlyMap<string, string>): ColumnTable {
  const kept = [...table.columns.values()][0]?.first.length ?? 0
  const columns = new Map(table.columns)
  for (const [key, text] of values)
    columns.set(key, { first: Array<string>(kept).fill(text), counts: new Map([[text, table.rows]]) })
  return { ...table, columns }
}

/** Reuses the cells of `whole`. */
function append(whole: ColumnTable | undefined, part: ColumnTable): ColumnTable {
  if (!whole) return part
  const shared = [...whole.columns].filter(([name]) => part.columns.has(name))
  for (const [name, { first, counts }] of shared) {
    const added = part.columns.get(name) as Cells
    for (const text of added.first) first.push(text)
    for (const [text, count] of added.counts) countValue(counts, text, count)
  }
  return { ...part, rows: whole.rows + part.rows, columns: new Map(shared) }
}
