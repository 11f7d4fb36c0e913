// Writes twins as JSON. Readers mostly send the same twins at about the same time, so they share a small cache.
import type { TwinJson } from './schemas.ts'
import { toTwinId, type Twin, type TwinKey } from './store/twin.ts'

/** The cache holds between one and two times this many characters. */
const GENERATION_LENGTH = 2 ** 21

export class TwinEncoder {
  #recent = new Map<Twin, string>()
  #older = new Map<Twin, string>()
  #length = 0

  encode(twin: Twin, nowMs: number): string {
    const start = this.#recent.get(twin) ?? this.#older.get(twin) ?? this.#add(twin)
    if (!twin.prediction) return start
    return `${start},"ageMs":${Math.max(0, Math.round(nowMs - twin.prediction.timeMs))}}}`
  }

  /** The text stays open after the prediction, whose age differs each time. */
  #add(twin: Twin): string {
    const { prediction, ...rest } = twin
    const stale = twin.staleSinceMs !== undefined
    const fields: Record<Exclude<keyof TwinJson, keyof Twin>, unknown> = { id: toTwinId(twin), stale }
    const json = toLine({ ...fields, ...rest, prediction })
    const start = prediction ? json.slice(0, -2) : json
    this.#length += start.length
    if (this.#length > GENERATION_LENGTH) {
      this.#older = this.#recent
      this.#recent = new Map()
      this.#length = start.length
    }
    this.#recent.set(twin, start)
    return start
  }
}

export function encodeKey(key: TwinKey): string {
  return toLine({ id: toTwinId(key), ...key })
}

/** Some clients, such as Python's `splitlines`, also end a line at these characters, which JSON need not escape. */
function toLine(value: object): string {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(value).replaceAll(/[\u0085\u2028\u2029]/g, escape)
}
