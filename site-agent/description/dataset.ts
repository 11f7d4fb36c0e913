// Reads a data set as the site's policy shows it to the center, and describes it.
import { convertCells } from '#data-readers/cells/convert.ts'
import { NO_GROUP, PERSON, toPlain } from '#data-readers/cells/names.ts'
import { readColumnTable } from '#data-readers/cells/read-cells.ts'
import type { Cells, ColumnTable } from '#data-readers/cells/table.ts'
import { withoutUnits } from '#data-readers/cells/units.ts'
import { listFiles } from '#data-readers/files/list-files.ts'
import { isLong } from '#data-readers/table/classes.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { matchColumns } from '#data-readers/table/match-columns.ts'
import { createGroupTest, isNoId } from '#data-readers/table/row-keys.ts'
import { parseNumber } from '#data-readers/table/parse-cell.ts'
import { toId } from '#data-readers/windows/group-spelling.ts'
import { formatList } from '#util/text/shorten.ts'
import { type DatasetPolicy, getProtectedColumns, getReaderSettings } from '../policy.ts'
import { locateFiles } from '../review/files.ts'
import { Candidates, DEFAULT_FLOOR } from './candidates.ts'
import { type ColumnDescription, type DatasetDescription, MAX_TEXT_LENGTH } from './format.ts'
import { areSurelyNames, checkHeader, checkNames } from './header.ts'
import { type Floor, roundCount, summarizeColumn } from './summarize.ts'

/** All rows are counted, but only this many cells are kept. */
const BUDGET = { kept: 10_000_000, counted: Infinity }
const MEDIA = /\.(?:jpe?g|png|bmp|webp|tiff?|wav|flac|mp3|ogg)$/i
const HIDDEN_NAMES = `withheld the columns' names, because the first line may be a row of data; if it is a header, pass --group COLUMN or --group ${NO_GROUP}, and otherwise name the columns in the policy's csv.header`

export interface Described {
  readonly description: DatasetDescription
  /** For the owner only, because they may have paths and rare names. */
  readonly notes: readonly string[]
  /** Whether neither the policy nor a flag has said who the person is. */
  readonly isCautious: boolean
}

const formatNames = (names: readonly string[]): string => formatList(names.map(quote), 10)

/** @param group the value of --group: the columns that identify a person. It must agree with the policy. */
export async function describeDataset(
  name: string,
  policy: DatasetPolicy,
  group?: readonly string[],
): Promise<Described> {
  const { table, raw, hasHeader } = await readCells(policy)
  const { floor, groupBy, groups } = findFloor(raw, policy, group)
  const allowed = selectColumns(table, policy.columns ?? [...table.columns.keys()])
  const keys = new Set(selectColumns(table, groupBy ?? []).values())
  const reduced: string[] = []
  const columns = [...allowed].flatMap(([title, cells]) => {
    const failures = floor.candidates?.failures
    const summary = keys.has(cells)
      ? { type: 'Identifier' as const }
      : (summarizeColumn(cells, title, floor) ?? (hasHeader && findType(cells, title, floor)))
    if (floor.candidates?.failures !== failures) reduced.push(title)
    return summary && title.length <= MAX_TEXT_LENGTH ? { name: title, ...summary } : []
  })
  const needsCheck = hasHeader && !policy.columns
  if (needsCheck) checkNames(table, columns)
  if (columns.length === 0) throw new Error('none of the allowed columns has enough values')
  const hidesNames = needsCheck && floor.candidates !== undefined && !areSurelyNames(table, columns)
  const named = [...allowed].flatMap(([title, cells]) => (keys.has(cells) && !hidesNames ? title : []))
  const description = {
    name,
    floor: floor.count,
    rows: roundCount(table.rows, floor.count),
    groupBy: named.length === groupBy?.length ? matchOrder(named, groupBy) : undefined,
    groups: groups && roundCount(groups, floor.count),
    columns: hidesNames ? columns.map((column, at) => ({ ...column, name: `withheld ${at + 1}` })) : columns,
  }
  const notes = [
    ...listNotes(table, policy, columns, floor.count),
    ...noteUnit(floor, groupBy, reduced),
    ...(hidesNames ? [HIDDEN_NAMES] : []),
  ]
  return { description, notes, isCautious: floor.candidates !== undefined }
}

/** Finds the type of a column whose values `candidates` withholds, so that the column itself can still be listed. */
function findType(
  cells: Cells,
  title: string,
  { candidates, ...floor }: Floor,
): Pick<ColumnDescription, 'type'> | undefined {
  const type = candidates && summarizeColumn(cells, title, floor)?.type
  return type && { type: type === 'Category' ? 'Text' : type }
}

/** @param table the cells before any conversion, which is how the readers compare IDs */
function findFloor(table: ColumnTable, policy: DatasetPolicy, group: readonly string[] | undefined) {
  const required = getProtectedColumns(policy)
  if (group && required && String(required) !== String(group))
    throw new Error(`the policy requires the groups of ${formatNames(required)}; remove --group`)
  const groupBy = String(group) === NO_GROUP ? undefined : (required ?? group ?? findPeople(table))
  const count = Math.max(DEFAULT_FLOOR, policy.require.minCount ?? 0)
  const hasId = createGroupTest({ protectedUnit: { groupBy: [] }, missing: policy.missing })
  const floor = {
    count,
    groups: groupBy && listGroups(table, groupBy, hasId),
    candidates: (required ?? group) ? undefined : new Candidates(table, count, hasId),
  }
  const groups = floor.groups && new Set(floor.groups.filter((each) => each !== undefined)).size
  if ((groups ?? table.rows) < floor.count)
    throw new Error(`it has fewer than ${floor.count} ${groupBy ? 'groups' : 'rows'}, so all of it is rare`)
  return { floor, groupBy, groups }
}

/** Guesses by name which column identifies the person. A wrong guess is safe, as `Candidates` checks every column. */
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
    await readColumnTable({ path: files ? dir : path, isDirectory: Boolean(files) }, options),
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
  hasId: (text: string) => boolean,
): Floor['groups'] {
  const keys = [...selectColumns(table, groupBy).values()]
  if (keys.length < groupBy.length)
    throw new Error(
      `it lacks a column of the groups (${formatNames(groupBy)}); it has ${formatNames([...table.columns.keys()])}`,
    )
  return keys[0]?.first.map((_, row) => {
    const cells = keys.map(({ first }) => first[row]?.trim() ?? '')
    return cells.every(hasId) ? toId(cells) : undefined
  })
}

function listNotes(
  table: ColumnTable,
  policy: DatasetPolicy,
  columns: readonly ColumnDescription[],
  count: number,
): string[] {
  const kept = [...table.columns.values()][0]?.first.length ?? 0
  const described = new Set(columns.map(({ name }) => name))
  const omitted = (policy.columns ?? [...table.columns.keys()]).filter((name) => !described.has(name))
  const notes = [
    kept < table.rows &&
      `only the first ${kept} of ${table.rows} rows decide the values and the number of groups`,
    omitted.length > 0 && `left out ${formatNames(omitted)}: absent, or fewer than ${count} have a value`,
  ]
  return [...(table.notes ?? []), ...notes.filter((note) => note !== false)]
}

/**
 * Tells the owner whether the minimum count (the "floor" in these notes) applies to rows or to people.
 * @param reduced the columns with withheld values
 */
function noteUnit(
  { candidates }: Floor,
  groupBy: readonly string[] | undefined,
  reduced: readonly string[],
): string[] {
  if (!candidates)
    return [
      groupBy
        ? `the floor counts the groups of ${formatNames(groupBy)}`
        : 'the floor counts rows, not people, so someone with several rows can make a value look common',
    ]
  const suspects = [...candidates.objections].sort(([, one], [, other]) => other - one).map(([name]) => name)
  const notes = [
    `nothing says who the person is, so any column that repeats may name people, and the floor counts the values of each. That does not protect a file with fewer than ${DEFAULT_FLOOR} people. --group COLUMN, or --group ${NO_GROUP} if each row is another person, gives more`,
    reduced.length > 0 &&
      `some values or quantiles of ${formatNames(reduced)} are withheld or coarser, because too few people would have them if one of these columns named the person: ${formatNames(suspects)}`,
    groupBy !== undefined &&
      `groupBy is ${formatNames(groupBy)} only because of its name, and a campaign would protect that unit; if it is not the person, pass --group COLUMN`,
  ]
  return notes.filter((note) => note !== false)
}
