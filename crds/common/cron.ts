// A schedule in CronJob syntax: five fields, or a descriptor such as @daily. Only the syntax is validated here.
import { patternString } from './rules.ts'

/** CRD patterns have no case-insensitive flag. */
const inAnyCase = (names: string): string =>
  names.replaceAll(/[A-Z]/g, (letter) => `[${letter}${letter.toLowerCase()}]`)

/** Matches values, ranges and steps (5, 1-5, 8-18/2, 5/15) in linear time: the pattern is unambiguous. */
function cronField(numbers: string, names?: string): string {
  const value = `(0*(${numbers})${names === undefined ? '' : `|${inAnyCase(names)}`})`
  const part = `([*?]|${value}(-${value})?)(/0*[1-9][0-9]*)?`
  return `${part}(,${part})*,?`
}

const CRON_FIELDS = [
  cronField('[1-5]?[0-9]'),
  cronField('1?[0-9]|2[0-3]'),
  cronField('[1-9]|[12][0-9]|3[01]'),
  cronField('[1-9]|1[0-2]', 'JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC'),
  cronField('[0-7]', 'SUN|MON|TUE|WED|THU|FRI|SAT'),
]
const DURATION = '(([0-9]+([.][0-9]*)?|[.][0-9]+)(h|m|s|ms|us|µs|ns))+'
const DESCRIPTOR = `@(yearly|annually|monthly|weekly|daily|midnight|hourly|every ${DURATION})`

export const CronSchedule = patternString(
  new RegExp(`^(\\s*${CRON_FIELDS.join('\\s+')}\\s*|${DESCRIPTOR})$`),
  100,
  'a schedule of five fields: minute, hour, day of month, month, day of week, such as "0 2 * * *" for 02:00 daily. Or @hourly, @daily, @weekly, @monthly, @yearly or "@every 1h30m"',
)
