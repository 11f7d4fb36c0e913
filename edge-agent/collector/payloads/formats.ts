// Selects each message's decoder. If no format is configured, the format is detected, starting with JSON.
import { SWITCH_WORDS } from '#data-readers/readings/rules.ts'
import { PayloadError, isNumber } from './fields.ts'
import { type Decoder, type DecoderContext, type Entry, MAX_BYTES } from './decoder.ts'
import { decodeInflux } from './influx.ts'
import { isOneReading, parseJson, splitJson } from './json.ts'
import { decodeSenml, isSenml } from './senml.ts'
import { SparkplugDecoder, isSparkplugTopic } from './sparkplug.ts'

const MAX_ENTRIES = 20_000
/** Placeholders that devices send for a missing value. */
const NO_VALUE = /^(?:|[+-]?(?:nan|inf|infinity)|unavailable|unknown|none)$/i
/** Matches text that starts like JSON or a number. */
const BROKEN_READING = /^[[{\d+.-]/
const AVAILABILITY = /^(?:online|offline)$/i

export function createDecoder(context: DecoderContext): Decoder {
  const { sensor } = context
  const sparkplug = new SparkplugDecoder(context)
  const detect: Decoder = (message) => {
    const text = decodeText(message.payload)
    const content = parseJson(text)
    if (content === undefined) {
      if (isSparkplugTopic(message.topic)) return sparkplug.decode(message)
      return decodeInflux(text, context) ?? decodeBareValue(text, context)
    }
    const isPack = sensor.batch === undefined && isSenml(content) && !isOneReading(content, sensor)
    return isPack ? decodeSenml(content, message.arrivedMs, context) : splitJson(content, sensor)
  }
  const decoders: Record<NonNullable<typeof sensor.format>, Decoder> = {
    JSON: ({ payload }) => {
      const content = parseJson(decodeText(payload))
      return content === undefined
        ? decodeBareValue(decodeText(payload), context)
        : splitJson(content, sensor)
    },
    SenML: ({ payload, arrivedMs }) => decodeSenml(parseJson(decodeText(payload)), arrivedMs, context),
    Influx: ({ payload }) =>
      decodeInflux(decodeText(payload), context) ?? throwInvalid('payload is not Influx line protocol'),
    SparkplugB: (message) => sparkplug.decode(message),
  }
  const decode = sensor.format === undefined ? detect : decoders[sensor.format]
  return (message) => {
    if (message.payload.byteLength > MAX_BYTES) throwInvalid(`payload exceeds ${MAX_BYTES} bytes`)
    const entries = decode(message)
    return entries.length > MAX_ENTRIES
      ? throwInvalid(`payload has more than ${MAX_ENTRIES} readings`)
      : entries
  }
}

/** Decodes an unquoted value that is not valid JSON, such as +5, ON or nan. */
function decodeBareValue(payload: string, { sensor }: DecoderContext): Entry[] {
  const text = payload.trim()
  const isMapped = sensor.properties.some(({ values }) => values?.some((entry) => entry.text === text))
  if (isMapped || isNumber(text) || NO_VALUE.test(text)) return [{ content: text }]
  if (AVAILABILITY.test(text))
    throw new PayloadError('payload is an availability message', 'unrelatedMessage')
  // A wildcard subscription also receives logs, commands and relay states, which must not become property values.
  const { topic = '' } = sensor.mqtt ?? {}
  const isWildcard = /[+#]$/.test(topic) && !topic.includes('{property}')
  if (!SWITCH_WORDS.has(text.toLowerCase()))
    throw new PayloadError(
      'payload is neither JSON nor a number, line protocol or a string listed in values',
      isWildcard && !BROKEN_READING.test(text) ? 'unrelatedMessage' : 'invalidPayload',
    )
  if (isWildcard)
    throw new PayloadError(
      'payload is a word such as ON, and the topic ends in a wildcard: list the word in values',
      'unrelatedMessage',
    )
  return [{ content: text }]
}

function decodeText(payload: Uint8Array): string {
  // Strip trailing NULs: C firmware often sends the string terminator or its whole buffer.
  return new TextDecoder().decode(payload.subarray(0, payload.findLastIndex((byte) => byte !== 0) + 1))
}

function throwInvalid(message: string): never {
  throw new PayloadError(message)
}
