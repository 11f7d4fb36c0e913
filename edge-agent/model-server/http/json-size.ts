// Estimates the memory needed to parse JSON. Text length is a poor guide: `{},` takes 64 bytes once parsed.

export interface JsonSize {
  /** Offset just past the outermost array or object, or the input length if it is never closed. */
  readonly end: number
  readonly isClosed: boolean
  readonly depth: number
  /** Estimated peak memory during parsing. */
  readonly memoryBytes: number
  /** The part of `memoryBytes` that is on the JavaScript heap. */
  readonly heapBytes: number
}

const toCharCode = (character: string): number => character.charCodeAt(0)
const QUOTE = toCharCode('"')
const BACKSLASH = toCharCode('\\')
const ZERO = toCharCode('0')
const NINE = toCharCode('9')

/** Heap bytes (64-bit V8) for the value that each character starts. For example, `"` starts a string. */
const HEAP_COST = buildCostTable({ ',': 8, '.': 16, e: 16, E: 16, '"': 32, '[': 56, '{': 72, ':': 160 })
/** The parser keeps a handle for each element until its array is closed. */
const PARSER_COST = buildCostTable({ ',': 24, ':': 48 })
const NESTING = buildCostTable({ '[': 1, '{': 1, ']': -1, '}': -1 })

function buildCostTable(costs: Record<string, number>): Int16Array {
  const table = new Int16Array(256)
  for (const [character, cost] of Object.entries(costs)) table[toCharCode(character)] = cost
  return table
}

/** Accepts any bytes; validation is left to JSON.parse. */
export function measureJson(bytes: Uint8Array): JsonSize {
  let end = 0
  let level = 0
  let depth = 0
  let heap = 0
  let parser = 0
  while (end < bytes.length && (level > 0 || depth === 0)) {
    const byte = bytes[end] as number
    // Most bytes are digits, which cost nothing.
    if (byte >= ZERO && byte <= NINE) {
      end++
      continue
    }
    heap += HEAP_COST[byte] as number
    parser += PARSER_COST[byte] as number
    level += NESTING[byte] as number
    if (level > depth) depth = level
    const next = byte === QUOTE ? findStringEnd(bytes, end + 1) : end + 1
    // Strings are copied out of the source, at up to two bytes per character.
    heap += 2 * (next - end - 1)
    end = next
  }
  const heapBytes = heap + 2 * bytes.length
  return { end, isClosed: depth > 0 && level === 0, depth, heapBytes, memoryBytes: heapBytes + parser }
}

function findStringEnd(bytes: Uint8Array, start: number): number {
  let at = start
  while (at < bytes.length && bytes[at] !== QUOTE) at += bytes[at] === BACKSLASH ? 2 : 1
  return Math.min(at + 1, bytes.length)
}
