// Payload format interface. A decoder splits a message into entries; read.ts turns each entry into a reading.
import type { Sensor } from '../configuration.ts'

export interface Message {
  readonly topic: string
  readonly payload: Uint8Array
  /** Unix milliseconds on the node's clock. */
  readonly arrivedMs: number
  /** Identifies the connection. A new value means a reconnect, so messages may have been lost. */
  readonly connection?: symbol | undefined
  /** Publishes on the connection that received the message. */
  readonly reply?: (topic: string, payload: Uint8Array) => void
  /** Called for each valid value. `tributary init` uses it to notice unrelated values that would land in one column. */
  readonly onValue?: (value: TakenValue) => void
}

export interface TakenValue {
  readonly device: string
  /** Index into the sensor's properties. */
  readonly place: number
  readonly timeMs: number
  readonly value: number
  readonly entry: Entry
}

/** A part of a message that yields at most one reading. */
export interface Entry {
  /** Either a single value, or an object or list that contains the sensor's fields. */
  readonly content: unknown
  /** The enclosing batch message. It supplies the device and timestamp if the entry has none. */
  readonly envelope?: unknown
  /** Unix time, in formats that define one. */
  readonly timeMs?: number | undefined
  /** See Reading.isRelative. */
  readonly isRelative?: boolean | undefined
  /** Set if the entry is not a reading, but says that the fields in `content` are stale, as after a Sparkplug death. */
  readonly isDeath?: boolean
  /** Identifies a field's sender, if the format has one. A device's property should always have the same origin. */
  readonly getOrigin?: (field: string) => Origin | undefined
}

export interface Origin {
  /** Device-supplied, so it must never be reported. */
  readonly id: string
  /** Completes the warning "property X receives values from …", including a remedy. */
  readonly conflict: string
  /** Such as `Cel`. SenML may send one name in several units, and each unit counts as a separate origin. */
  readonly unit?: string | undefined
}

/** Throws PayloadError if the whole message is unusable. Unusable parts are reported to `skip`. */
export type Decoder = (message: Message) => Entry[]

export interface DecoderContext {
  readonly sensor: Sensor
  /** See SensorSink.skip. */
  readonly skip: (reason: string, detail: string) => void
}

/** Payload size limit, which also applies after decompression. */
export const MAX_BYTES = 1024 * 1024
