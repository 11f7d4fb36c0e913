// Interfaces between a sensor's protocol and the rest of the collector.
import type { Problem } from '../problems.ts'
import type { Message, Reading } from '../payloads/read.ts'

export interface ReceivedMessage extends Message {
  /** An MQTT retained message, published before the subscription. */
  readonly isRetained?: boolean
  /** Set if the broker may have queued the message. The device sent the message at or after this time. */
  readonly queuedSinceMs?: number | undefined
}

export interface SensorSink {
  /** Accepts a raw payload to decode. */
  readonly take: (message: ReceivedMessage) => void
  /** Accepts values that are already decoded and scaled. */
  readonly takeReading: (reading: Reading, arrivedMs: number) => void
  /**
   * Counts dropped data. `reason` becomes a metric label (camelCase). `detail` is reported and must quote no values.
   */
  readonly skip: (reason: string, detail: string) => void
  /** The source confirmed that the device's newest row is still valid. */
  readonly confirm: (device: string) => void
}

export interface Source {
  /** Undefined while the source is healthy. */
  readonly problem: Problem | undefined
  /** Number of events that made the stored rows less reliable, by kind of event. */
  readonly guessed?: Readonly<Record<string, number>>
}
