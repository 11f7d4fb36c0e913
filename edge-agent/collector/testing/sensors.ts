// Builds complete sensor configurations from the few fields that a test cares about.
import { CollectionConfiguration, type Sensor } from '../configuration.ts'
import { type Message, MessageReader, type Reading } from '../payloads/read.ts'

export const ARRIVED = Date.UTC(2026, 11, 22, 12)

export function makeSensor(fields: object): Sensor {
  const common = {
    name: 'segments',
    mqtt: { address: 'mqtt://127.0.0.1', topic: 'traffic/{device}/minute' },
    properties: [{ name: 'speed' }],
    retentionSeconds: 2_592_000,
    maximumBytes: 2 ** 30,
  }
  const { sensors } = CollectionConfiguration.parse({ sensors: [{ ...common, ...fields }] })
  return sensors[0] as Sensor
}

export interface RecordingReader {
  readonly send: (topic: string, payload: unknown, more?: Partial<Message>) => Reading[]
  readonly reasons: string[]
  readonly details: string[]
  readonly warning: (nowMs?: number) => string | undefined
}

/** Creates a MessageReader that records its skips. Payloads other than strings and bytes are sent as JSON. */
export function createRecordingReader(fields: object, topicFilter?: string): RecordingReader {
  const reasons: string[] = []
  const details: string[] = []
  const mqtt = topicFilter === undefined ? {} : { mqtt: { address: 'mqtt://127.0.0.1', topic: topicFilter } }
  const reader = new MessageReader(makeSensor({ ...mqtt, ...fields }), 'edge-a', (reason, detail) => {
    reasons.push(reason)
    details.push(detail)
  })
  const send = (topic: string, payload: unknown, more: Partial<Message> = {}) =>
    reader.readAll({ topic, payload: toPayloadBytes(payload), arrivedMs: ARRIVED, ...more })
  return { send, reasons, details, warning: (nowMs = ARRIVED) => reader.warning(nowMs) }
}

export function toPayloadBytes(payload: unknown): Uint8Array {
  if (payload instanceof Uint8Array) return payload
  return Buffer.from(typeof payload === 'string' ? payload : JSON.stringify(payload))
}
