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

/** Returns the notations that read the most values, if that is nearly all. Several remain for 03/04/26. */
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
  // A format only adds a notation to those of Auto.
  return best[0] === usual[0] ? best.filter(({ format }) => !format) : best
}

/** Returns patterns for monthly data, and for short dates that begin with the year. Too few dates would fit the latter by chance. */
function listPatterns(texts: readonly string[]): Notation[] {
  if (/^\d{4}-\d\d$/.test(texts[0] ?? '')) return [{ pattern: '%Y-%m' }]
  const [, mark, rest = ''] = /^\d\d([-./])\d\d?\1\d\d?(?!\d)(.*)$/.exec(texts[0] ?? '') ?? []
  if (mark === undefined || texts.length <= MONTH_DAYS || rest.includes('%')) return []
  const parts = ['%H', '%M', '%S', '%f']
  return [{ pattern: `%y${mark}%m${mark}%d${rest.replaceAll(/\d+/g, (digits) => parts.shift() ?? digits)}` }]
}
