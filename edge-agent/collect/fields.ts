// Reads the payload of a message, from whatever device: JSON, or a single value as text. An error says what is wrong with which field and
// never quotes what the message holds, as it goes into logs and reports.
const MAXIMUM_BYTES = 64 * 1024
const NUMBER = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?\s*$/

/** The message is no reading. */
export class Refused extends Error {
  override readonly name = 'Refused'
}

/** What the message holds: an object or a list with fields, or a single value. */
export function contentOf(payload: Uint8Array): unknown {
  if (payload.byteLength > MAXIMUM_BYTES) throw new Refused(`it has more than ${MAXIMUM_BYTES} bytes`)
  const text = new TextDecoder().decode(payload)
  try {
    return JSON.parse(text) as unknown
  } catch {
    // Devices write numbers as JSON does not know them, such as +5 and .5.
    if (NUMBER.test(text)) return Number(text)
    throw new Refused('it is neither JSON nor a number')
  }
}

export function hasFields(content: unknown): content is object {
  return typeof content === 'object' && content !== null
}

/** Undefined where it has no such field. @param path names with dots between; a name may have dots itself */
export function fieldIn(content: unknown, path: string): unknown {
  if (!hasFields(content)) return undefined
  if (Object.hasOwn(content, path)) return (content as Record<string, unknown>)[path]
  const dot = path.indexOf('.')
  return dot < 0 ? undefined : fieldIn(fieldIn(content, path.slice(0, dot)), path.slice(dot + 1))
}

/** Undefined for null: the device has no value. @param name of the field, for the error */
export function numberIn(value: unknown, name: string): number | undefined {
  if (value === undefined || value === null) return undefined
  if (typeof value === 'boolean') return value ? 1 : 0
  const number = typeof value === 'string' && NUMBER.test(value) ? Number(value) : value
  if (typeof number === 'number' && Number.isFinite(number)) return number
  throw new Refused(`${name} holds no number`)
}
