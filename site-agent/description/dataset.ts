// Reads a data set as the site's policy shows it to the center, and describes it.
import { convertCells } from '#data-readers/cells/convert.ts'
import { isNamedLikeSubject, NO_GROUP, PERSON, toPlain } from '#data-readers/cells/names.ts'
import { listColumns, readLines, type ReadOptions, readTable } from '#data-readers/cells/read-table.ts'
import type { Cells, ColumnTable } from '#data-readers/cells/table.ts'
import { withoutUnits } from '#data-readers/cells/units.ts'
import { listFiles } from '#data-readers/files/list-files.ts'
import { isLong } from '#data-readers/table/classes.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { MismatchError } from '#data-readers/table/errors.ts'
import { matchColumns } from '#data-readers/table/match-columns.ts'
import { createGroupTest, isNoId } from '#data-readers/table/row-keys.ts'
import { parseNumber } from '#data-readers/table/parse-cell.ts'
import { toId } from '#data-readers/windows/group-spelling.ts'
import { formatList } from '#util/text/shorten.ts'
import { type DatasetPolicy, getReaderSettings } from '../policy.ts'
import { locateFiles } from '../review/files.ts'
import { type ColumnDescription, type DatasetDescription, MAX_TEXT_LENGTH } from './format.ts'
import { type Floor, roundCount, summarizeColumn, TIME } from './summarize.ts'

/** As in a Statistics task. */
const DEFAULT_FLOOR = 10
/** All rows are counted, but only this many cells are kept. */
const BUDGET = { kept: 10_000_000, counted: Infinity }
const MEDIA = /\.(?:jpe?g|png|bmp|webp|tiff?|wav|flac|mp3|ogg)$/i
/** A number, with or without a unit, or a cell that stands for none. */
const LIKE_CELL = /^[-+<>≤≥]?\s?\d[\d.,/]*\s?[^\d\s_]{0,4}$|^(?:n\/?a|nan|null|[-?.]+)$/i
const NO_HEADER =
  "its first line looks like a row or a title, which must not be passed on. In the policy, list the names in the header as the data set's columns, or name the columns of a file without a header in csv.header"

export interface Described {
  readonly description: DatasetDescription
  /** For the owner only, because they may have paths and rare names. */
  readonly notes: readonly string[]
}

const formatNames = (names: readonly string[]): string => formatList(names.map(quote), 10)

/** @param group the columns whose groups the floor counts, unless the policy requires some */
export async function describeDataset(
  name: string,
  policy: DatasetPolicy,
  group?: readonly string[],
): Promise<Described> {
  const { table, raw, hasHeader } = await readCells(policy)
  const { floor, groupBy, groups } = findFloor(raw, policy, group)
  const allowed = selectColumns(table, policy.columns ?? [...table.columns.keys()])
  const keys = new Set(selectColumns(table, groupBy ?? []).values())
  const columns = [...allowed].flatMap(([title, cells]) => {
    const summary = keys.has(cells) ? { type: 'Identifier' as const } : summarizeColumn(cells, title, floor)
    return summary && title.length <= MAX_TEXT_LENGTH ? { name: title, ...summary } : []
  })
  if (hasHeader && !policy.columns && (table.hasUnitLine ?? isRow(allowed, columns)))
    throw new Error(NO_HEADER)
  if (columns.length === 0) throw new Error('none of the allowed columns has enough values')
  const named = [...allowed].flatMap(([title, cells]) => (keys.has(cells) ? title : []))
  const description = {
    name,
    floor: floor.count,
    rows: roundCount(table.rows, floor.count),
    groupBy: named.length === groupBy?.length ? matchOrder(named, groupBy) : undefined,
    groups: groups && roundCount(groups, floor.count),
    columns,
  }
  return { description, notes: listNotes(table, policy, columns, { ...floor, groupBy }) }
}

/** @param table the cells before any conversion, which is how the readers compare IDs */
function findFloor(table: ColumnTable, policy: DatasetPolicy, group: readonly string[] | undefined) {
  const { groupBy: required, minCount = 0 } = policy.require
  if (group && required && String(required) !== String(group))
    throw new Error(`the policy requires the groups of ${formatNames(required)}; remove --group`)
  const groupBy = String(group) === NO_GROUP ? undefined : (required ?? group ?? findPeople(table))
  const floor = {
    count: Math.max(DEFAULT_FLOOR, minCount),
    groups: groupBy && listGroups(table, groupBy, policy),
  }
  const groups = floor.groups && new Set(floor.groups.filter((each) => each !== undefined)).size
  if ((groups ?? table.rows) < floor.count)
    throw new Error(`it has fewer than ${floor.count} ${groupBy ? 'groups' : 'rows'}, so all of it is rare`)
  return { floor, groupBy, groups }
}

/** Otherwise one person's rows could make that person's diagnosis look common. */
function findPeople({ columns }: ColumnTable): string[] | undefined {
  const [name] =
    [...columns].find(
      ([title, { first }]) => (PERSON.test(toPlain(title)) || toPlain(title) === 'id') && repeats(first),
    ) ?? []
  return name === undefined ? undefined : [name]
}

function repeats(cells: readonly string[]): boolean {
  const present = cells.filter((text) => !isNoId(text.trim()))
  return new Set(present).size < present.length
}

/** Sites whose files order the columns differently must still list the same groups. */
function matchOrder(names: readonly string[], groupBy: readonly string[]): string[] {
  return [...matchColumns(groupBy, names).positions.values()].flatMap((at) => names[at] ?? [])
}

async function readCells(
  policy: DatasetPolicy,
): Promise<{ table: ColumnTable; raw: ColumnTable; hasHeader: boolean }> {
  if (policy.longForm)
    throw new Error('only a table with one column per quantity can be described, not a long one')
  const { dir, path, files, onlyFiles } = await locateFiles(policy)
  const paths = (await listFiles(path, onlyFiles))?.files.map((file) => file.path) ?? [path]
  if (policy.labels ?? paths.some((each) => MEDIA.test(each)))
    throw new Error('only tables can be described, not images or recordings; tell the center their classes')
  const settings = getReaderSettings(policy)
  const options = {
    ...settings,
    files,
    onlyFiles,
    label: policy.columns?.[0],
    expandsArrays: false,
    budget: BUDGET,
  }
  const hasHeader = await checkHeader(paths[0] ?? path, options)
  const read = withoutUnits(
    await readTable({ path: files ? dir : path, isDirectory: Boolean(files) }, options),
  )
  const prepare = (name: string, cells: Cells): Cells => ({
    ...cells,
    unit: policy.convert?.some((rules) => rules.name === name && rules.unit) ? undefined : cells.unit,
    first: policy.csv?.decimal ? cells.first.map((text) => toPlainNumber(text, policy)) : cells.first,
  })
  const columns = new Map([...read.columns].map(([name, cells]) => [name, prepare(name, cells)]))
  return { table: convertCells({ ...read, columns }, settings), raw: read, hasHeader }
}

/** The marks of a long number are not in doubt, and it may be a code, which must keep its digits. */
function toPlainNumber(text: string, { csv }: DatasetPolicy): string {
  const value = /[.,]/.test(text) ? parseNumber(text, csv?.decimal)?.value : undefined
  return value !== undefined && !isLong(value) ? String(value) : text
}

/** Returns whether the names come from a line of the file. In a header, only the index of pandas has no name. */
async function checkHeader(path: string, options: ReadOptions): Promise<boolean> {
  const { columns, line } = await listColumns(path, options).catch((error: unknown) => {
    throw (error as Error).cause instanceof MismatchError ? new Error(NO_HEADER) : error
  })
  const hasHeader = line !== undefined && !options.csv?.header
  const unnamed = columns.flatMap(({ name }, at) => (name === '' && at > 0 ? at : []))
  if (!hasHeader || options.label !== undefined || unnamed.length === 0) return hasHeader
  // A delimiter at the end of each line only adds an empty column.
  const below = await readLines(path, options, { first: line + 1, columns: columns.length })
  if (below.some((cells) => unnamed.some((at) => cells[at]))) throw new Error(NO_HEADER)
  return true
}

/** A word above numbers is a name. Without numbers, a name must not occur below itself. */
function isRow(table: ReadonlyMap<string, Cells>, columns: readonly ColumnDescription[]): boolean {
  const hasNumbers = columns.some(({ type }) => type === 'Number')
  return [...table].some(
    ([name, { counts }]) =>
      LIKE_CELL.test(name) ||
      parseNumber(name) !== undefined ||
      TIME.test(name) ||
      (!hasNumbers && counts.has(name)),
  )
}

/** Finds the columns as the readers do, and gives them the spelling of `names`. */
function selectColumns({ columns }: ColumnTable, names: readonly string[]): Map<string, Cells> {
  const all = [...columns.values()]
  const found = [...matchColumns(names, [...columns.keys()]).positions].filter(([, at]) => at >= 0)
  return new Map(
    found.sort(([, one], [, other]) => one - other).map(([name, at]) => [name, all[at] as Cells]),
  )
}

function listGroups(
  table: ColumnTable,
  groupBy: readonly string[],
  { missing }: DatasetPolicy,
): Floor['groups'] {
  const keys = [...selectColumns(table, groupBy).values()]
  if (keys.length < groupBy.length)
    throw new Error(
      `it lacks a column of the groups (${formatNames(groupBy)}); it has ${formatNames([...table.columns.keys()])}`,
    )
  const hasGroup = createGroupTest({ protectedUnit: { groupBy }, missing })
  return keys[0]?.first.map((_, row) => {
    const cells = keys.map(({ first }) => first[row]?.trim() ?? '')
    return cells.every(hasGroup) ? toId(cells) : undefined
  })
}

function listNotes(
  table: ColumnTable,
  policy: DatasetPolicy,
  columns: readonly ColumnDescription[],
  { count, groupBy }: { count: number; groupBy: readonly string[] | undefined },
): string[] {
  const all = [...table.columns]
  const kept = all[0]?.[1].first.length ?? 0
  const described = new Set(columns.map(({ name }) => name))
  const omitted = (policy.columns ?? [...table.columns.keys()]).filter((name) => !described.has(name))
  const subjects = all.flatMap(([name, { first }]) =>
    isNamedLikeSubject(name) && repeats(first) ? name : [],
  )
  const notes = [
    kept < table.rows &&
      `only the first ${kept} of ${table.rows} rows decide the values and the number of groups`,
    omitted.length > 0 && `left out ${formatNames(omitted)}: absent, or fewer than ${count} have a value`,
    groupBy
      ? `the floor counts the groups of ${formatNames(groupBy)}; --group names other columns, or ${NO_GROUP}`
      : `the floor counts rows${subjects.length > 0 ? `, and the values of ${formatNames(subjects)} repeat` : ''}. If a person can have several rows, they can make a value look common, so add --group COLUMN`,
  ]
  return [...(table.notes ?? []), ...notes.filter((note) => note !== false)]
}
