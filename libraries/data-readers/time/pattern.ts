// Splits a time into its parts by a pattern in strftime notation. As in strptime, numbers need no leading zeros.

const DAY = String.raw`(?<day>3[01]|[12]\d|[0 ]?[1-9])`
const MONTH_NAME = '(?<name>[a-z]{3})[a-z]{0,6}'
const WEEKDAY = String.raw`(?<weekday>\p{L}{1,12})`

const DIRECTIVES: Readonly<Record<string, string>> = {
  Y: String.raw`(?<year>\d{4})`,
  y: String.raw`(?<year>\d\d)`,
  m: '(?<month>1[0-2]|0?[1-9])',
  b: MONTH_NAME,
  B: MONTH_NAME,
  d: DAY,
  e: DAY,
  j: String.raw`(?<dayOfYear>\d{1,3})`,
  a: WEEKDAY,
  A: WEEKDAY,
  H: String.raw`(?<hour>2[0-4]|[01]?\d)`,
  I: '(?<hour>1[0-2]|0?[1-9])',
  p: String.raw`(?<half>[ap]\.?m\.?)`,
  M: String.raw`(?<minute>[0-5]?\d)`,
  S: String.raw`(?<second>60|[0-5]?\d)`,
  f: String.raw`(?<fraction>\d{1,9})`,
  z: String.raw`(?<offset>Z|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)`,
  Z: '(?<zone>[a-z]{1,6})',
  '%': '%',
}

/** Throws a SyntaxError if a part occurs twice. That also bounds the backtracking. */
export function compilePattern(
  pattern: string,
): (text: string) => Record<string, string | undefined> | undefined {
  const expression = new RegExp(`^${translate(pattern.trim())}$`, 'iu')
  return (text) => {
    const parts = expression.exec(text)?.groups
    // Other zone names are not unique, so time.timeZone applies to them.
    const offset = /^(?:UTC|GMT|Z)$/i.test(parts?.['zone'] ?? '') ? 'Z' : undefined
    return parts && { month: '1', day: '1', offset, ...parts }
  }
}

function translate(pattern: string): string {
  return pattern.replaceAll(/%-?(.)|\s+|[$()*+./?[\\\]^{|}]/g, (text, letter?: string) => {
    if (letter === undefined) return text.trim() === '' ? String.raw`\s+` : `\\${text}`
    if (letter === 'F' || letter === 'T') return translate(letter === 'F' ? '%Y-%m-%d' : '%H:%M:%S')
    const directive = DIRECTIVES[letter]
    if (directive === undefined) throw new SyntaxError(`unknown directive ${text}`)
    return directive
  })
}

export function isValidPattern(pattern: string): boolean {
  try {
    return typeof compilePattern(pattern) === 'function'
  } catch {
    return false
  }
}
