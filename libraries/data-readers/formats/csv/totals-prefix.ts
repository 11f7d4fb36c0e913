// Cheaply checks a line's first bytes. A line that may contain totals goes to the slow path.

const QUOTE = 0x22
const LOWERCASE_BIT = 0x20
/** The first three letters of the keywords in totals.ts. */
const PREFIXES = new Set(
  ['tot', 'gra', 'sub', 'sum', 'ins', 'ges', 'ave', 'avg', 'mea', 'mit', 'dur'].map(packPrefix),
)

function packPrefix(text: string): number {
  return (text.charCodeAt(0) << 16) | (text.charCodeAt(1) << 8) | text.charCodeAt(2)
}

export function mayBeTotal(bytes: Buffer, line: number): boolean {
  const first = bytes[line] === QUOTE ? line + 1 : line
  if ((bytes[first] as number) < 0x41) return false
  const one = bytes[first] ?? 0
  const two = bytes[first + 1] ?? 0
  const three = bytes[first + 2] ?? 0
  return PREFIXES.has(((one | LOWERCASE_BIT) << 16) | ((two | LOWERCASE_BIT) << 8) | three | LOWERCASE_BIT)
}
