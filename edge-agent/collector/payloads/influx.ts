// Decodes Influx line protocol into the shape of Telegraf's JSON, so the same field paths work for both.
import type { DecoderContext, Entry } from './decoder.ts'
import { toUnixMs } from './timestamps.ts'

// These patterns are sticky and unambiguous, so each line is scanned once. A backslash escapes the next character.
const MEASUREMENT = /[^,\\ ]*(?:\\.[^,\\ ]*)*/y
const TAG = /,([^,=\\ ]*(?:\\.[^,=\\ ]*)*)=([^,\\ ]*(?:\\.[^,\\ ]*)*)/y
const FIELD = /([^,=\\ ]*(?:\\.[^,=\\ ]*)*)=("[^"\\]*(?:\\.[^"\\]*)*"|[^," ]*)/
const FIRST_FIELD = new RegExp(` +(?! )${FIELD.source}`, 'y')
const NEXT_FIELD = new RegExp(`,${FIELD.source}`, 'y')
const END = /(?: +(-?\d+))?$/y

/** A quoted field value may contain newlines. */
const LINE = /(?:="[^"\\]*(?:\\.[^"\\]*)*"(?![^,\s])|[^\n=]+|=)+/g

const CONFLICT =
  'several Influx measurements: select one with a field such as [name=MEASUREMENT].fields.FIELD'

/** Returns undefined if no line is valid line protocol. */
export function decodeInflux(text: string, { skip }: DecoderContext): Entry[] | undefined {
  const lines = (text.match(LINE) ?? []).map((line) => line.trim())
  const entries = lines.filter((line) => line !== '' && !line.startsWith('#')).map(parseLine)
  const valid = entries.filter((entry) => entry !== undefined)
  if (valid.length === 0) return undefined
  for (const entry of entries) {
    if (!entry) skip('invalidPayload', 'a line of the payload is not Influx line protocol')
  }
  return valid
}

function parseLine(line: string): Entry | undefined {
  let position = 0
  const take = (pattern: RegExp) => {
    pattern.lastIndex = position
    const match = pattern.exec(line)
    if (match) position = pattern.lastIndex
    return match
  }
  const takePairs = (first: RegExp, next: RegExp, parse: (text: string) => unknown) => {
    const pairs: [string, unknown][] = []
    for (let match = take(first); match; match = take(next))
      pairs.push([unescapeName(match[1] ?? ''), parse(match[2] ?? '')])
    return pairs
  }
  const name = unescapeName(take(MEASUREMENT)?.[0] ?? '')
  const tags = Object.fromEntries(takePairs(TAG, TAG, unescapeName))
  const pairs = takePairs(FIRST_FIELD, NEXT_FIELD, parseValue)
  const end = take(END)
  if (name === '' || pairs.length === 0 || !end) return undefined
  const [, timestamp] = end
  const timeMs = timestamp === undefined ? undefined : toUnixMs(Number(timestamp))
  if (timestamp !== undefined && timeMs === undefined) return undefined
  const fields = Object.fromEntries(pairs)
  return {
    content: { ...fields, name, tags, fields, timestamp },
    timeMs,
    getOrigin: () => ({ id: name, conflict: CONFLICT }),
  }
}

function unescapeName(text: string): string {
  return text.replace(/\\([,= \\])/g, '$1')
}

/** Floats stay strings: toPropertyValue parses them and rejects invalid ones. */
function parseValue(text: string): unknown {
  if (text.startsWith('"')) return text.slice(1, -1).replace(/\\(["\\])/g, '$1')
  if (/^-?\d+[iu]$/.test(text)) return Number(text.slice(0, -1))
  return /^[tf]$/i.test(text) ? text.toLowerCase() === 't' : text
}
