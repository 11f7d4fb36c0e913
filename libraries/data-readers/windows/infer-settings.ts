// Infers settings that only a whole column reveals: yyyymmddhh times, a separate time-of-day column, and long form.
// After each guess, reads the data again with the guessed setting and adds a note that names the setting.
import { listNamedColumns, toLooseName } from '../table/match-columns.ts'
import { toDetailed } from '../table/notes.ts'
import type { Rows } from '../table/table.ts'
import { MismatchError, UnreadableError } from '../table/errors.ts'
import { quote } from '../table/diagnosis.ts'
import { LONG_WIDTH, TAG, UNUSED } from './long-form.ts'
import { withReport } from '../table/report.ts'
import { forEachAdjacentPair, sortRows } from './row-order.ts'
import type { RawTable, DataSource, SourceSettings } from './data-source.ts'
import { CLOCK_NUMBERS } from '../table/time-columns.ts'
import { TimeParser, UNIX_SECONDS } from '../time/parse-time.ts'

/** These names are matched like manifest names, ignoring case, spaces, hyphens and underscores. */
const TIME_OF_DAY_COLUMNS = ['time', 'time of day']
const TAG_COLUMNS = [
  'tag',
  'tag name',
  'variable',
  'metric',
  'field',
  'parameter',
  'signal',
  'channel',
  'sensor',
  'name',
  'key',
  'entity id',
]
export const VALUE_COLUMNS = ['value', 'val', 'reading', 'state']

const HOUR_MS = 3_600_000
/** Fewer than 1 % of Unix times look like yyyymmddhh, and all such Unix times are in 2030 or later. */
const COMPACT_SHARE = 0.9
const YEAR_1900_AS_UNIX_MS = 1_900_000_000_000
/** 30,000 years. */
const IMPLAUSIBLE_MS = 1e15

/** @param needsOrder whether samples consist of several rows */
export async function readWithGuesses(
  source: DataSource,
  settings: SourceSettings,
  needsOrder: boolean,
): Promise<RawTable> {
  if (settings.protectedUnit) return noteCompact(await source.read(settings), needsOrder)
  try {
    return await readWithTimes(source, settings, needsOrder || settings.longForm !== undefined)
  } catch (error) {
    const mayBeLong = error instanceof MismatchError && settings.featureColumns && !settings.longForm
    const long = mayBeLong && (await readAsLong(source, settings, error))
    if (!long) throw error
    return long
  }
}

/** One unit could change any guess, so under a protected unit the data set must have the setting. */
function noteCompact(raw: RawTable, needsOrder: boolean): RawTable {
  if (!needsOrder || raw.settings.time?.format !== 'Auto' || !looksCompact(raw)) return raw
  return addNote(
    raw,
    'the times look like yyyymmddhh, but are read as Unix time; set time.format to Compact or Seconds',
  )
}

async function readWithTimes(
  source: DataSource,
  settings: SourceSettings,
  needsOrder: boolean,
): Promise<RawTable> {
  const { time } = settings
  if (!time) return await source.read(settings)
  let raw: RawTable
  try {
    raw = await source.read(settings)
  } catch (error) {
    // If the model names no inputs, a time-of-day column may have been parsed as a feature.
    const mayBeSplit = error instanceof UnreadableError && !settings.featureColumns
    const joined = mayBeSplit && (await readWithTimeOfDay(source, settings))
    if (!joined || hasClockNumbers(joined)) throw error
    return joined
  }
  return await (needsOrder ? checkDates : checkNumericTimes)(source, raw, settings)
}

async function checkDates(source: DataSource, raw: RawTable, settings: SourceSettings): Promise<RawTable> {
  const joined = repeatsDates(raw.table) ? await readWithTimeOfDay(source, settings) : undefined
  return joined && !hasClockNumbers(joined) ? joined : await checkNumericTimes(source, raw, settings)
}

/** Such a column may contain ordinary numbers, so it is not taken for the times of day. */
function hasClockNumbers({ table }: RawTable): boolean {
  return table.timeFormat?.includes(CLOCK_NUMBERS) === true
}

async function checkNumericTimes(
  source: DataSource,
  raw: RawTable,
  settings: SourceSettings,
): Promise<RawTable> {
  const { time } = settings
  if (time?.format === 'Auto' && looksCompact(raw)) {
    const compact = await source.read({ ...settings, time: { ...time, format: 'Compact' } })
    return addNote(
      compact,
      `column ${quote(time.column)} is read as yyyymmddhh, not as Unix time; set time.format to Compact or Seconds to make this explicit`,
    )
  }
  if (time && raw.table.times?.some((value) => value > IMPLAUSIBLE_MS))
    return addNote(
      raw,
      `column ${quote(time.column)} has times more than 30,000 years in the future; check time.format, which may be Microseconds or Nanoseconds`,
    )
  return raw
}

function looksCompact({ table: { times }, files }: RawTable): boolean {
  const reader = new TimeParser({ column: '', format: 'Compact', timeZone: 'UTC' })
  let all = 0
  let compact = 0
  for (const { start, end, timeFormat } of files) {
    if (!timeFormat?.includes(UNIX_SECONDS)) continue
    for (const time of times?.subarray(start, end) ?? []) {
      all += 1
      if (time >= YEAR_1900_AS_UNIX_MS && reader.read(String(time / 1000)) !== undefined) compact += 1
    }
  }
  return compact > 0 && compact >= all * COMPACT_SHARE
}

/** Whether the times look like bare dates: some repeat, and distinct times are at least 23 hours apart. */
function repeatsDates(table: Rows): boolean {
  const { times } = table
  if (!times?.every((time) => time % (HOUR_MS / 4) === 0)) return false
  let same = 0
  let near = 0
  forEachAdjacentPair(sortRows(table.rows, table), (before, row) => {
    const step = (times[row] as number) - (times[before] as number)
    if (step === 0) same += 1
    else if (step < 23 * HOUR_MS) near += 1
  })
  return same > 0 && near === 0
}

async function readWithTimeOfDay(
  source: DataSource,
  settings: SourceSettings,
): Promise<RawTable | undefined> {
  const { time } = settings
  if (!time || time.timeOfDayColumn !== undefined) return undefined
  const [column] = await findColumns(source, TIME_OF_DAY_COLUMNS, settings)
  if (column === undefined) return undefined
  // If this read fails, the guess was wrong and the first result is kept.
  const raw = await source
    .read({ ...settings, time: { ...time, timeOfDayColumn: column } })
    .catch(ignoreRejection)
  if (!raw) return undefined
  return addNote(
    raw,
    `column ${quote(time.column)} has only dates, so the times of day are taken from column ${quote(column)}; set time.timeOfDayColumn to make this explicit`,
    [column],
  )
}

/** @param mismatch the error from reading the data in wide form */
async function readAsLong(
  source: DataSource,
  settings: SourceSettings,
  mismatch: MismatchError,
): Promise<RawTable | undefined> {
  const { featureColumns = [], time } = settings
  const [valueColumn] = await findColumns(source, VALUE_COLUMNS, settings)
  if (valueColumn === undefined || (await source.hasColumns(featureColumns.slice(0, 1)))) return undefined
  for (const tagColumn of await findColumns(source, TAG_COLUMNS, settings)) {
    if (!time)
      throw new MismatchError(
        `${mismatch.message}; if it is in long form (time, tag, value), set the data set's time and longForm`,
      )
    const raw = await readWithTimes(source, { ...settings, longForm: { tagColumn, valueColumn } }, true)
    if (raw.table.features.some((tag, at) => at % LONG_WIDTH === TAG && tag !== UNUSED))
      return addNote(
        raw,
        `it is read in long form, with tags in column ${quote(tagColumn)} and values in column ${quote(valueColumn)}; set longForm to make this explicit`,
        [tagColumn, valueColumn],
      )
  }
  return undefined
}

/** Returns the candidates that exist in the file and are not already used by the manifests. */
async function findColumns(
  source: DataSource,
  candidates: readonly string[],
  settings: SourceSettings,
): Promise<string[]> {
  const used = new Set(listNamedColumns(settings).map(toLooseName))
  const allowed = new Set((settings.inferableColumns ?? candidates).map(toLooseName))
  const unused = candidates.filter((name) => allowed.has(toLooseName(name)) && !used.has(toLooseName(name)))
  if (unused.length === 0 || !(await source.hasAnyColumn(unused))) return []
  const found: string[] = []
  for (const name of unused) if (await source.hasColumns([name])) found.push(name)
  return found
}

function ignoreRejection(error: unknown): undefined {
  if (error instanceof UnreadableError || error instanceof MismatchError) return undefined
  throw error
}

/** @param guessed inferred column names; notes about their inexact matches are removed */
function addNote(raw: RawTable, note: string, guessed: readonly string[] = []): RawTable {
  const notes = (raw.table.notes ?? []).filter(
    (other) => !guessed.some((name) => name === toDetailed(other).inexactName),
  )
  return { ...raw, table: withReport({ ...raw.table, notes }, { notes: [note] }) }
}
