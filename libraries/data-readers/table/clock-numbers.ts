// Parses times of day of up to four digits. Leading zeros are often dropped, so 15 means 15:00 in a column of hours but
// 00:15 in an hhmm column. Cells are stored as negative codes until the whole column reveals its type.
import { UnreadableError } from './errors.ts'

const MINUTE_MS = 60_000
/** Added to the code to flag a number of three or four digits. */
const LONG = 10_000
/** Minimum share of 3- and 4-digit numbers in an hhmm column. Rarer ones may be outliers in a column of hours. */
const MIN_LONG_SHARE = 0.1

/** Returns undefined if the number is neither a valid hour nor valid hhmm. */
export function encodeClockNumber(digits: string): number | undefined {
  const number = Number(digits)
  if (number >= 2500 || number % 100 >= 60) return undefined
  return -1 - number - (digits.length > 2 ? LONG : 0)
}

/**
 * Replaces the codes with milliseconds since midnight. Returns whether other cells suggest that a possible hour means
 * minutes. @param isAlone whether each cell is read without regard to the others
 */
export function decodeClockNumbers(values: Float64Array, isAlone = false): boolean {
  const count = (least: number): number => values.reduce((sum, value) => sum + Number(-1 - value >= least), 0)
  const isHhmm = count(25) > 0
  const hasGuessedMinutes = isHhmm && count(1) > count(25)
  if (!isAlone && isHhmm && count(LONG) < count(0) * MIN_LONG_SHARE)
    throw new UnreadableError(
      'the numbers in time.timeOfDayColumn may be hours or hhmm; write them as in 23:59',
    )
  for (const [row, value] of values.entries()) {
    if (value >= 0) continue
    const number = (-1 - value) % LONG
    const hasMinutes = isAlone ? -1 - value >= 25 : isHhmm
    values[row] = (hasMinutes ? Math.floor(number / 100) * 60 + (number % 100) : number * 60) * MINUTE_MS
  }
  return hasGuessedMinutes
}
