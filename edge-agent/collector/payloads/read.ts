// Extracts readings (device, timestamp, values) from a message. Unusable messages and values are counted by reason.
import { formatList } from '#util/text/shorten.ts'
import type { Property, Sensor } from '../configuration.ts'
import { PayloadError, getField, hasFields, hasPath, toPropertyValue } from './fields.ts'
import { AssumedUtcTracker } from './assumed-utc.ts'
import type { Decoder, DecoderContext, Entry, Message } from './decoder.ts'
import { createDecoder } from './formats.ts'
import { ColumnConflictDetector } from './column-conflicts.ts'
import { TimestampReader } from './timestamps.ts'
import { type Topic, parseTopicTemplate } from '../topic.ts'
import { judgeQuality } from './quality.ts'

export type { Message } from './decoder.ts'

export interface Reading {
  readonly device: string
  /** Unix milliseconds. */
  readonly timeMs: number
  /** In the order of the sensor's properties; undefined for a property that the message lacks. */
  readonly values: readonly (number | undefined)[]
  /** The timestamp is relative to the arrival time, so it does not reveal the age of a queued message. */
  readonly isRelative?: true
  /** The source has delivered all data up to this Unix time. Steps that end by then can close immediately. */
  readonly completeUntilMs?: number
}

/** A device reported that it has no valid value for a property. */
export interface Withdrawal {
  readonly device: string
  /** A value of Infinity withdraws every value received so far. */
  readonly timeMs: number
  /** Index into the sensor's properties. */
  readonly place: number
}

/** Device names become topic levels, and a broker disconnects a client that sends an invalid topic. */
const DEVICE = /^[^/+#\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]{1,128}$/u
/** How long a warning stays active. A shorter time would let it expire between a slow device's messages. */
const WARNING_MS = 3_600_000
const MAX_LISTED_FIELDS = 3

/** A message plus the device and property named in its topic, if any. */
interface AddressedMessage extends Message {
  readonly device: string | undefined
  readonly property: string | undefined
  readonly onWithdrawal: (withdrawal: Withdrawal) => void
}

export class MessageReader {
  readonly #sensor: Sensor
  readonly #node: string
  readonly #topic: Topic
  readonly #skip: DecoderContext['skip']
  readonly #decode: Decoder
  readonly #timestamps: TimestampReader
  readonly #conflicts: ColumnConflictDetector
  readonly #assumedUtc = new AssumedUtcTracker()
  readonly #warnedMs = new Map<string, number>()
  /** The text reported for an unrelated message. It lists the expected fields, which makes typos visible. */
  readonly #unrelatedDetail: string
  /** Number of values that were kept although the sensor expects a quality flag and they had none. */
  unflagged = 0

  constructor(sensor: Sensor, node: string, skip: DecoderContext['skip']) {
    this.#sensor = sensor
    this.#node = node
    const fields = sensor.properties.map(({ name, field = name }) => field)
    this.#unrelatedDetail = `message has none of the properties (${formatList(fields, MAX_LISTED_FIELDS, '…')})`
    this.#topic = parseTopicTemplate(sensor.mqtt?.topic ?? '', node)
    this.#skip = skip
    this.#decode = createDecoder({ sensor, skip })
    this.#timestamps = new TimestampReader(sensor.timeZone)
    this.#conflicts = new ColumnConflictDetector(sensor.mqtt?.topic ?? '')
  }

  /** Number of timestamps without an offset that were interpreted as UTC. */
  get assumedUtc(): number {
    return this.#assumedUtc.count
  }

  /** Returns the message's readings, oldest first. Reports unusable content to `skip`. */
  readAll(message: Message, onWithdrawal: AddressedMessage['onWithdrawal'] = () => {}): Reading[] {
    const levels = message.topic.split('/')
    const { device, property } = this.#topic
    const addressed = {
      ...message,
      onWithdrawal,
      device: device === undefined ? undefined : levels[device],
      property: property === undefined ? undefined : (levels[property] ?? ''),
    }
    const entries = this.#catchAsSkip(() => this.#decodeEntries(addressed)) ?? []
    const readings = entries.flatMap((entry) => this.#catchAsSkip(() => this.#read(entry, addressed)) ?? [])
    return readings.sort((one, other) => one.timeMs - other.timeMs)
  }

  /** Returns recent warnings about accepted readings. The warnings name fields but never quote values. */
  warning(nowMs: number): string | undefined {
    const recent = [...this.#warnedMs].filter(([, warnedMs]) => nowMs - warnedMs < WARNING_MS)
    return recent.length === 0
      ? undefined
      : recent
          .slice(0, 2)
          .map(([text]) => text)
          .join('; ')
  }

  /** Runs `action`. If it throws a PayloadError, reports a skip and returns undefined. */
  #catchAsSkip<Result>(action: () => Result, reason?: string): Result | undefined {
    try {
      return action()
    } catch (error) {
      if (!(error instanceof PayloadError)) throw error
      this.#skip(reason ?? error.reason, error.message)
      return undefined
    }
  }

  #decodeEntries(message: AddressedMessage): Entry[] {
    const { property: named } = message
    const isRelated =
      named === undefined || this.#sensor.properties.some((property) => isNamed(property, named))
    const entries = isRelated ? this.#decode(message) : []
    if (entries.length === 0) throw new PayloadError(this.#unrelatedDetail, 'unrelatedMessage')
    return entries
  }

  /** Returns undefined if all values are invalid. Each invalid value has already been counted as skipped. */
  #read(entry: Entry, message: AddressedMessage): Reading | undefined {
    const { properties } = this.#sensor
    const { content } = entry
    const present = this.#findProperties(content, message.property)
    const device = this.#readDevice(entry, message.device)
    const timeMs = entry.isDeath ? Infinity : this.#readTime(entry, device, message.arrivedMs)
    let nulls = 0
    const values = properties.map((property, place) => {
      if (!present.has(property)) return undefined
      const value = this.#catchAsSkip(() => {
        if (this.#hasBadQuality(property, entry)) return undefined
        const raw = getRawValue(property, content)
        if (raw === null) nulls += 1
        return toPropertyValue(property, raw)
      }, 'invalidValue')
      if (value === undefined) message.onWithdrawal({ device, timeMs, place })
      else message.onValue?.({ device, place, timeMs, value, entry })
      const warning = value === undefined ? undefined : this.#conflicts.check(property, device, entry)
      if (warning !== undefined) this.#warnedMs.set(warning, message.arrivedMs)
      return value
    })
    if (values.some((value) => value !== undefined))
      return { device, timeMs, values, ...(entry.isRelative === true && { isRelative: true }) }
    if (entry.isDeath) throw new PayloadError(this.#unrelatedDetail, 'unrelatedMessage')
    if (nulls === present.size)
      throw new PayloadError('all properties in the message are null', 'invalidValue')
    return undefined
  }

  #hasBadQuality({ name, field = name }: Property, entry: Entry): boolean {
    const { quality } = this.#sensor
    const verdict = quality && judgeQuality(quality, field, entry)
    if (verdict === 'unflagged') this.unflagged += 1
    if (verdict === 'bad') this.#skip('badQuality', `the quality flag of ${name} is not one of quality.good`)
    return verdict === 'bad'
  }

  /** `named` is the property named in the topic, if any. Throws PayloadError if no property is present. */
  #findProperties(content: unknown, named: string | undefined): Set<Property> {
    const { properties } = this.#sensor
    if (!hasFields(content) && named === undefined && properties.length > 1)
      throw new PayloadError(
        'message is a single value, but the sensor has several properties',
        'unrelatedMessage',
      )
    const present = properties.filter(
      (property) =>
        (named === undefined || isNamed(property, named)) &&
        (!hasFields(content) || hasPath(content, property.field ?? property.name)),
    )
    if (present.length === 0) throw new PayloadError(this.#unrelatedDetail, 'unrelatedMessage')
    return new Set(present)
  }

  #readDevice(entry: Entry, named: string | undefined): string {
    const { device: field } = this.#sensor
    const device = field === undefined ? (named ?? this.#node) : getSharedField(entry, field)
    const text = typeof device === 'number' ? String(device) : device
    // Trim the name, because training ignores surrounding whitespace too.
    if (typeof text === 'string' && isDeviceName(text.trim())) return text.trim()
    const place = field === undefined ? '{device} in the topic' : `field ${field}`
    throw new PayloadError(`${place} is not a valid device name: use 1 to 128 characters without /, + and #`)
  }

  #readTime(entry: Entry, device: string, arrivedMs: number): number {
    const { timestamp: field } = this.#sensor
    if (field === undefined) return entry.timeMs ?? arrivedMs
    const timestamp = this.#timestamps.read(getSharedField(entry, field), arrivedMs)
    if (!timestamp) throw new PayloadError(`field ${field} is not a timestamp`)
    if (timestamp.isAssumedUtc && this.#assumedUtc.add(device, timestamp.timeMs, arrivedMs))
      this.#warnedMs.set(
        `times in field ${field} have no offset and are read as UTC: set timeZone`,
        arrivedMs,
      )
    return timestamp.timeMs
  }
}

/** Returns the device name of a single-device sensor, or undefined if each message names its device. */
export function getFixedDevice({ device, mqtt, opcua, camera }: Sensor, node: string): string | undefined {
  if (opcua ?? camera) return device ?? node
  return device === undefined && parseTopicTemplate(mqtt?.topic ?? '', node).device === undefined
    ? node
    : undefined
}

export function isDeviceName(text: string): boolean {
  return DEVICE.test(text)
}

function isNamed({ name, field }: Property, wanted: string): boolean {
  return name === wanted || field === wanted
}

function getRawValue({ name, field = name }: Property, content: unknown): unknown {
  return hasFields(content) ? getField(content, field) : content
}

/** Looks up a field in the entry, falling back to the enclosing batch. */
function getSharedField({ content, envelope }: Entry, path: string): unknown {
  return getField(content, path) ?? getField(envelope, path)
}
