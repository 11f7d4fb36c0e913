// Chooses how many consecutive rows make a sample.
import { listSteps } from '#data-readers/cells/table.ts'
import { countValues, type Input } from './inputs.ts'
import { getQuantile, hasRepeatedTimes, type Order } from './order.ts'

const MAX_WINDOW_VALUES = 32_768
const DAY_MS = 86_400_000
const WINDOW_ROWS = { daily: 14, monthly: 12, other: 24 }
const MIN_WINDOWS_PER_SERIES = 5
/** A step counts as a gap if it is over 1.5 times the usual step. One missing row would double the step. */
const GAP_STEPS = 1.5
/** Skip windows with a gap only if they are under this share of all windows. Weekend gaps, for example, exceed it. */
const MAX_SKIPPED_WINDOWS = 0.25

/** Chooses the number of rows in the input's window. A size that the model or `--window` prescribes is kept. */
export function withWindow(
  input: Input,
  order: Order,
  { rows: wanted, isExcerpt }: { readonly rows: number | undefined; readonly isExcerpt: boolean },
): Input {
  const { window, columns } = input
  const fixed = window ? window.rows : 1
  if (wanted !== undefined && fixed > 0 && fixed !== wanted)
    throw new Error(
      `--window ${wanted}: --model takes ${fixed} ${fixed === 1 ? 'row' : 'rows'} of these columns; remove --window`,
    )
  if (!window) return input
  const most = Math.floor(MAX_WINDOW_VALUES / countValues(columns, 'index'))
  if (wanted !== undefined && wanted > most)
    throw new Error(
      `--window ${wanted}: a window has at most ${MAX_WINDOW_VALUES} values, which are ${most} rows of these columns`,
    )
  const chosen = chooseWindow(order, { most, wanted, isExcerpt })
  return { ...input, window: { ...window, ...chosen, ...(fixed > 0 && { rows: fixed }) } }
}

/** Whether the data suits windows of `rows` rows: every node can fill several, and no series repeats a timestamp. */
export function fitsWindow({ series, shortestNode = Infinity }: Order, rows: number): boolean {
  return shortestNode >= MIN_WINDOWS_PER_SERIES * rows && !hasRepeatedTimes(series)
}

/** A window covers a day of hourly rows, two weeks of daily rows or a year of monthly rows, if the series are long enough. */
function chooseWindow(
  { series }: Order,
  { most, wanted, isExcerpt }: { most: number; wanted: number | undefined; isExcerpt: boolean },
): { rows: number; maximumGapSeconds?: number } {
  const steps = series
    .flatMap((times) => listSteps(times.toSorted((one, other) => one - other)))
    .filter((step) => step > 0)
  const step = getQuantile(steps)
  const days = Math.round(step / DAY_MS)
  const isMonthly = days >= 28 && days <= 31
  const usual = WINDOW_ROWS[days === 1 ? 'daily' : isMonthly ? 'monthly' : 'other']
  const medianRows = getQuantile(series.map(({ length }) => length))
  const longest = series.length > 0 && !isExcerpt ? Math.floor(medianRows / MIN_WINDOWS_PER_SERIES) : usual
  const rows = wanted ?? Math.max(1, Math.min(usual, longest, most))
  const gapMs = GAP_STEPS * step
  const skipped = rows * steps.filter((other) => other > gapMs).length
  return { rows, ...(skipped < steps.length * MAX_SKIPPED_WINDOWS && { maximumGapSeconds: gapMs / 1000 }) }
}
