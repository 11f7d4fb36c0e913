// Chooses how many consecutive rows make a sample.
import { listSteps } from '#data-readers/cells/table.ts'
import { getQuantile, type Order } from './order.ts'

const DAY_MS = 86_400_000
const WINDOW_ROWS = { daily: 14, monthly: 12, other: 24 }
const MIN_WINDOWS_PER_SERIES = 5
/** A gap is longer than this many usual steps: halfway between jitter and a missing row. */
const GAP_STEPS = 1.5
/** If gaps are frequent, as weekends are in business days, skipping their windows would leave too few. */
const MAX_SKIPPED_WINDOWS = 0.25

/** A window covers a day of hourly rows, two weeks of daily rows or a year of monthly rows, if the series are long enough. */
export function chooseWindow(
  { series }: Order,
  maximumRows: number,
): { rows: number; maximumGapSeconds?: number } {
  const steps = series
    .flatMap((times) => listSteps(times.toSorted((one, other) => one - other)))
    .filter((step) => step > 0)
  const step = getQuantile(steps)
  const days = Math.round(step / DAY_MS)
  const isMonthly = days >= 28 && days <= 31
  const usual = WINDOW_ROWS[days === 1 ? 'daily' : isMonthly ? 'monthly' : 'other']
  const medianRows = getQuantile(series.map(({ length }) => length))
  const longest = series.length > 0 ? Math.floor(medianRows / MIN_WINDOWS_PER_SERIES) : usual
  const rows = Math.max(1, Math.min(usual, longest, maximumRows))
  const gapMs = GAP_STEPS * step
  const skipped = rows * steps.filter((other) => other > gapMs).length
  return { rows, ...(skipped < steps.length * MAX_SKIPPED_WINDOWS && { maximumGapSeconds: gapMs / 1000 }) }
}
