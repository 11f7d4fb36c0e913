// Finds the date and time formats that can parse a column's values.
import { TimeParser, type TimeSettings } from '#data-readers/time/parse-time.ts'

const MIN_PARSED = 0.9
const MONTH_DAYS = 31

export interface Notation {
  readonly format?: TimeSettings['format'] | undefined
  readonly pattern?: string | undefined
}

export const createParser = (column: string, { format = 'Auto', pattern }: Notation): TimeParser =>
  new TimeParser({ column, format, pattern, timeZone: 'UTC' })

/** Returns the notations that parse the most values, which must be over 90 %. Dates such as 03/04/26 fit several. */
export function listNotations(
  { name, values }: { readonly name: string; readonly values: ReadonlyMap<string, number> },
  given?: Notation,
): Notation[] {
  const texts = [...values.keys()]
  const usual: Notation[] = [{}, { format: 'DayFirst' }, { format: 'MonthFirst' }]
  const read = (given ? [given] : [...usual, ...listPatterns(texts)]).map((notation) => {
    const parser = createParser(name, notation)
    return { notation, count: texts.filter((text) => parser.read(text) !== undefined).length }
  })
  const most = Math.max(...read.map(({ count }) => count))
  const best = read
    .filter(({ count }) => count === most && count > texts.length * MIN_PARSED)
    .map(({ notation }) => notation)
  // DayFirst and MonthFirst also parse everything that Auto does, so drop them if Auto parses as many values.
  return best[0] === usual[0] ? best.filter(({ format }) => !format) : best
}

/** Returns a pattern for months (2026-03) or year-first dates (26-03-04). Guessing year-first takes over 31 dates. */
function listPatterns(texts: readonly string[]): Notation[] {
  if (/^\d{4}-\d\d$/.test(texts[0] ?? '')) return [{ pattern: '%Y-%m' }]
  const [, mark, rest = ''] = /^\d\d([-./])\d\d?\1\d\d?(?!\d)(.*)$/.exec(texts[0] ?? '') ?? []
  if (mark === undefined || texts.length <= MONTH_DAYS || rest.includes('%')) return []
  const parts = ['%H', '%M', '%S', '%f']
  return [{ pattern: `%y${mark}%m${mark}%d${rest.replaceAll(/\d+/g, (digits) => parts.shift() ?? digits)}` }]
}
