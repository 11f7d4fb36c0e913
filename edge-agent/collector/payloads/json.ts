// Decodes JSON payloads: one reading, a list of readings, or a single value.
import { tryParseJson } from '#util/attempt.ts'
import type { Sensor } from '../configuration.ts'
import { PayloadError, getField, findFields, hasFields, hasPath } from './fields.ts'
import type { Entry } from './decoder.ts'

/** Also matches strings, so that their contents can be skipped. The closing quote is optional to avoid rescans. */
const STRING_OR_NON_FINITE = /"[^"\\]*(?:\\.[^"\\]*)*"?|[+-]?\b(?:nan|inf(?:inity)?)\b/gis
/** The field in which Telegraf sends a batch. */
const DEFAULT_BATCH = 'metrics'

/** Returns undefined for invalid JSON. Accepts the unquoted nan and inf that printf and Python write. */
export function parseJson(text: string): unknown {
  const content = tryParseJson(text)
  if (content !== undefined || !/^\s*[[{]/.test(text)) return content
  const quoted = text.replace(STRING_OR_NON_FINITE, (token) => (token.startsWith('"') ? token : '"nan"'))
  return quoted === text ? undefined : tryParseJson(quoted)
}

/** Whether the configured fields address the whole message as one reading, for example with a list index. */
export function isOneReading(content: unknown, sensor: Sensor): boolean {
  // The field `length` means the array's length, unless an entry has its own value named "length".
  const isEntryField = (field: string) =>
    field === 'length' && Array.isArray(content) && content.some(hasLength)
  const fields = sensor.properties
    .map(({ name, field = name }) => field)
    .filter((field) => !isEntryField(field))
  if (sensor.batch !== undefined || !fields.some((field) => hasPath(content, field))) return false
  if (!Array.isArray(content) || !fields.every((field) => field.startsWith('['))) return true
  // With selectors, the list is still a batch if names repeat or if entries have their own device or time.
  const hasShared = [sensor.device, sensor.timestamp].every(
    (path) => path === undefined || hasPath(content, path),
  )
  return hasShared && fields.every((field) => findFields(content, field).length <= 1)
}

function hasLength(entry: unknown): boolean {
  return !Array.isArray(entry) && (hasPath(entry, 'length') || getField(entry, 'n') === 'length')
}

export function splitJson(content: unknown, sensor: Sensor): Entry[] {
  if (isOneReading(content, sensor)) return [{ content }]
  const { batch } = sensor
  const list = Array.isArray(content) ? content : getField(content, batch ?? DEFAULT_BATCH)
  if (Array.isArray(list) && (batch !== undefined || list.some(hasFields)))
    return list.map((entry: unknown) => ({ content: entry, envelope: content }))
  if (batch !== undefined && list !== undefined) throw new PayloadError(`field ${batch} is not a list`)
  return [{ content }]
}
