// Resolves ambiguous local times by row order: when daylight saving ends, the times jump back exactly once. If order
// matters, rows that remain ambiguous are skipped, because they would scramble windows.
import { sumBy } from '#util/sum.ts'
import type { Rows } from '../table/table.ts'
import { dropRows } from './drop-rows.ts'
import { withReport } from '../table/report.ts'
import type { ClockChange } from '../table/time-columns.ts'

/** Consecutive rows of one series within a clock change, and the times of the rows around them. */
interface Run {
  readonly rows: number[]
  readonly shift: number
  readonly before: number | undefined
  after?: number | undefined
}

interface Options {
  /** Maps a row to its series. A series has a single clock and at most one row per timestamp. */
  readonly getSeries: (row: number) => number
  readonly needsOrder: boolean
}

const DAY_MS = 86_400_000
/** Maximum ratio between the intervals of a regular series. Sorting the repeated hour halves some intervals. */
const MAX_STEP_RATIO = 1.5
const OFFSETS = 'check time.timeZone, or write times with their UTC offset'

/** Modifies the table in place. */
export function resolveClockChanges(table: Rows, changes: readonly ClockChange[], options: Options): Rows {
  const { times } = table
  if (!times || changes.length === 0) return table
  const unclear: Run[] = []
  let placed = 0
  for (const runs of findRuns(times, changes, options.getSeries)) {
    const seconds = runs.map((run) => findSecondPass(run, times, runs.length === 1))
    if (seconds.includes(undefined)) {
      for (const run of runs) unclear.push(run)
      continue
    }
    for (const [index, run] of runs.entries()) {
      for (const row of seconds[index] ?? []) times[row] = (times[row] as number) + run.shift
      placed += run.rows.length
    }
  }
  const repeated = unclear.flatMap(({ rows, shift }) => (shift > 0 ? rows : []))
  const missing = unclear.flatMap(({ rows, shift }) => (shift < 0 ? rows : []))
  const noted = withReport(table, { notes: formatNotes(placed, repeated.length, missing.length) })
  return options.needsOrder ? dropBoth(noted, repeated, missing) : noted
}

function formatNotes(placed: number, repeated: number, missing: number): string[] {
  const notes: [number, string][] = [
    [placed, 'fall into a clock change and were placed by their order in the file'],
    [
      repeated,
      `fall into the hour that repeats when clocks go back, in no clear order; ${OFFSETS}; files are read in the order of their names`,
    ],
    [missing, `have a time that the clocks skipped when they went forward; ${OFFSETS}`],
  ]
  return notes.filter(([rows]) => rows > 0).map(([rows, note]) => `${rows} rows ${note}`)
}

function dropBoth(table: Rows, repeated: readonly number[], missing: readonly number[]): Rows {
  const marks = new Uint8Array(table.rows)
  for (const row of repeated) marks[row] = 1
  for (const row of missing) marks[row] = 2
  const rest = dropRows(
    table,
    marks.map((mark) => mark & 1),
    'ambiguousTime',
  )
  return dropRows(
    rest,
    marks.filter((mark) => mark !== 1).map((mark) => mark >> 1),
    'invalidTime',
  )
}

/** Groups runs by series and clock change. Overlapping or unordered files produce several runs per group. */
function findRuns(
  times: Float64Array,
  changes: readonly ClockChange[],
  getSeries: Options['getSeries'],
): Run[][] {
  const all = new Map<string, Run[]>()
  const lastTimes = new Map<number, number>()
  const open = new Map<number, Run>()
  let next = 0
  for (const [row, time] of times.entries()) {
    const series = getSeries(row)
    const before = lastTimes.get(series)
    const change = changes[next]?.row === row ? changes[next++] : undefined
    lastTimes.set(series, time)
    const run = open.get(series)
    if (run && change && toDay(before) === toDay(time)) {
      run.rows.push(row)
      continue
    }
    if (run) run.after = time
    open.delete(series)
    if (change)
      open.set(series, addRun(all, `${series} ${toDay(time)}`, { rows: [row], shift: change.shift, before }))
  }
  return [...all.values()]
}

function addRun(all: Map<string, Run[]>, key: string, run: Run): Run {
  all.getOrInsert(key, []).push(run)
  return run
}

function toDay(time = NaN): number {
  return Math.floor(time / DAY_MS)
}

/** Returns the rows recorded after the clocks went back, or undefined if the order is ambiguous. */
function findSecondPass(written: Run, times: Float64Array, isOnly: boolean): number[] | undefined {
  const run = toAscending(written, times)
  if (!run) return undefined
  const { rows, shift, before = -Infinity, after = Infinity } = run
  const runTimes = rows.map((row) => times[row] as number)
  const steps = diff(runTimes)
  const isRising = steps.every((step) => step > 0)
  // Nonexistent local times are harmless if the device merely set its clock forward late.
  if (shift < 0)
    return isOnly && diff([before, ...runTimes, after]).every((step) => step > 0) ? [] : undefined
  if (isRising) return isOnly ? resolveSinglePass(run, runTimes) : undefined
  const turn = findTurn(steps, (runTimes[0] as number) - before > shift / MAX_STEP_RATIO)
  return turn === undefined ? undefined : rows.slice(turn)
}

/** Returns the number of rows before the clocks go back. */
function findTurn(steps: readonly number[], isHourly: boolean): number | undefined {
  if (isHourly && steps.length === 1 && steps[0] === 0) return 1
  const first = steps.findIndex((step) => step < 0)
  return first >= 0 && first === steps.findLastIndex((step) => step < 0) ? first + 1 : undefined
}

/** Handles times that never jump back. The data starts or ends in this hour, covers it only once, or is sorted. */
function resolveSinglePass(
  { rows, shift, before, after }: Run,
  runTimes: readonly number[],
): number[] | undefined {
  if (after === undefined) return []
  if (before === undefined) return rows
  const steps = diff([before, ...runTimes, after - shift])
  const shortest = steps.reduce((least, step) => Math.min(least, step))
  return rows.length === 1 || steps.every((step) => step <= shortest * MAX_STEP_RATIO) ? [] : undefined
}

/** Reverses a descending run. Returns undefined if the surrounding rows disagree on the direction. */
function toAscending(run: Run, times: Float64Array): Run | undefined {
  const { rows, before, after } = run
  const runTimes = rows.map((row) => times[row] as number)
  const around = [(runTimes[0] as number) - (before ?? NaN), (after ?? NaN) - (runTimes.at(-1) as number)]
  const known = around.filter((step) => !Number.isNaN(step))
  if (known.some((step) => step > 0) && known.some((step) => step < 0)) return undefined
  const direction = sumBy(known.length > 0 ? known : diff(runTimes), (step) => Math.sign(step))
  return direction >= 0 ? run : { ...run, rows: rows.toReversed(), before: after, after: before }
}

function diff(times: readonly number[]): number[] {
  return times.slice(1).map((time, place) => time - (times[place] as number))
}
