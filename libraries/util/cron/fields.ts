// Expands a schedule into explicit lists of values, following CronJob semantics (robfig/cron v3). This is needed
// because cron libraries interpret step values and wildcards differently.

interface Field {
  readonly title: string
  readonly first: number
  readonly last: number
  /** Names of the values, starting at `first`. */
  readonly names?: readonly string[]
}

const WEEKDAY: Field = {
  title: 'day of the week',
  first: 0,
  last: 6,
  names: 'sun mon tue wed thu fri sat'.split(' '),
}
const FIELDS: readonly Field[] = [
  { title: 'minute', first: 0, last: 59 },
  { title: 'hour', first: 0, last: 23 },
  { title: 'day of the month', first: 1, last: 31 },
  { title: 'month', first: 1, last: 12, names: 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ') },
  WEEKDAY,
]
/** crontab accepts 7 for Sunday; a CronJob accepts only 0. */
const SUNDAY_AS_7 = 7

const DESCRIPTORS = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
])

const PART = /^(?:[*?]|(?<from>\w+)(?:-(?<to>\w+))?)(?:\/(?<step>0*[1-9]\d*))?$/

/** Returns five fields, each `*` or a list of numbers. If both day fields are lists, either field may match. */
export function expandSchedule(schedule: string): string {
  const texts = (DESCRIPTORS.get(schedule) ?? schedule).trim().split(/\s+/)
  if (texts.length !== FIELDS.length) throw new Error(`it has ${texts.length} fields, expected 5`)
  return FIELDS.map((field, index) => expandField(texts[index] ?? '', field)).join(' ')
}

function expandField(text: string, field: Field): string {
  const parts = text.replace(/,$/, '').split(',')
  const values = new Set(parts.flatMap((part) => expandPart(part, field)))
  // A wildcard with step 1 is still a wildcard. A full range such as 1-31 is not.
  return parts.some((part) => /^[*?](\/0*1)?$/.test(part)) ? '*' : [...values].join(',')
}

function expandPart(part: string, field: Field): number[] {
  const groups = PART.exec(part)?.groups
  if (!groups) throw new Error(`${field.title} "${part}" is not a value, a range or a step`)
  const [start, end] = parseRange(groups, field)
  if (start > end) throw new Error(`${field.title} "${part}" ends before it starts; write two ranges`)
  const values: number[] = []
  for (let value = start; value <= end; value += Number(groups['step'] ?? 1))
    values.push(field === WEEKDAY ? value % SUNDAY_AS_7 : value)
  return values
}

function parseRange({ from, to, step }: Partial<Record<string, string>>, field: Field): [number, number] {
  if (from === undefined) return [field.first, field.last]
  const start = parseValue(from, field)
  if (to === undefined) return [start, step === undefined ? start : Math.max(start, field.last)]
  const end = parseValue(to, field)
  // In a range such as FRI-SUN, Sunday counts as 7.
  return [start, field === WEEKDAY && end === 0 && start > 0 ? SUNDAY_AS_7 : end]
}

function parseValue(text: string, field: Field): number {
  const { title, first, last, names = [] } = field
  const value = /^\d+$/.test(text) ? Number(text) : first + names.indexOf(text.toLowerCase())
  if (value >= first && value <= (field === WEEKDAY ? SUNDAY_AS_7 : last)) return value
  throw new Error(`${title} "${text}" is not between ${first} and ${last}`)
}
