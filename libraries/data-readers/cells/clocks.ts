// Finds a workbook's times of day. Excel stores 24:00 as a date or a duration, and a reader needs to be told what it is.
import { parseTimeOfDay } from '../time/parse-time.ts'
import { type Cells, listSteps, toCells } from './table.ts'

const DAY_SECONDS = 86_400
/** Fewer values may be intervals, such as 6 or 12 hours. */
const MIN_STEPS = 7
const MIN_TICKS = 0.9
/** One day, as a duration and as a date in both of Excel's calendars. */
const END_OF_DAY = /^(?:86400|1899-12-31T00:00:00|1904-01-02T00:00:00)$/

export function restoreClocks(columns: Map<string, Cells>): void {
  for (const [name, cells] of columns) {
    const texts = [...cells.counts.keys()].filter((text) => text !== '' && !END_OF_DAY.test(text))
    const areClocks =
      texts.length > 0 && texts.every((text) => text.includes(':') && parseTimeOfDay(text) !== undefined)
    if (
      areClocks
        ? cells.first.some((text) => END_OF_DAY.test(text))
        : divideDay(texts.map(Number), cells.first)
    )
      columns.set(name, toCells(cells.first.map(toClock)))
  }
}

/** Whether the durations are the even steps of a whole day, and follow each other as a clock's do. */
function divideDay(seconds: readonly number[], cells: readonly string[]): boolean {
  const inner = seconds.filter((value) => value !== 0).sort((one, other) => one - other)
  const step = DAY_SECONDS / (inner.length + 1)
  if (inner.length < MIN_STEPS || inner.some((value, at) => value !== (at + 1) * step)) return false
  const ticks = listSteps(cells.map(Number)).filter((change) =>
    [0, step, DAY_SECONDS - step].includes(Math.abs(change)),
  )
  return ticks.length > MIN_TICKS * cells.length
}

function toClock(text: string): string {
  if (END_OF_DAY.test(text)) return '24:00:00'
  return /^\d+$/.test(text) ? new Date(1000 * Number(text)).toISOString().slice(11, 19) : text
}
