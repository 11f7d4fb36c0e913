// Minimal protobuf codec for Sparkplug B. Field numbers follow the specification's schema.
import { unzipSync } from 'node:zlib'

import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'

import { PayloadError } from './fields.ts'
import { MAX_BYTES } from './decoder.ts'

export interface Metric {
  name?: string
  alias?: bigint
  timeMs?: number
  datatype?: number
  isHistorical?: boolean
  isNull?: boolean
  hasBadQuality?: boolean
  /** Integers stay unsigned bigints until their datatype is known. Non-numeric types become NaN. */
  value?: bigint | number | boolean | string
  /** Set for a template instance. */
  members?: Metric[]
}

export interface Payload {
  timeMs?: number
  seq?: number
  uuid?: string
  body?: Uint8Array
  metrics: Metric[]
}

const { Varint, Bit32, Bit64, LengthDelimited } = WireType
const COMPRESSED = 'SPBV1.0_COMPRESSED'
const MAX_TEMPLATE_DEPTH = 8
const BOOLEAN = 11
/** The specification defines 0 as bad, 192 as good and 500 as stale. As in OPC, the lowest six bits only add detail. */
const isGoodQuality = (code: number) => code >> 6 === 3

/** Throws PayloadError. */
export function decodePayload(bytes: Uint8Array): Payload {
  try {
    const payload = readPayload(bytes)
    if (payload.uuid !== COMPRESSED || !payload.body) return payload
    // Recognizes both DEFLATE and GZIP by their headers.
    return readPayload(unzipSync(payload.body, { maxOutputLength: MAX_BYTES }))
  } catch {
    throw new PayloadError(`payload is not valid Sparkplug B, or exceeds ${MAX_BYTES} bytes`)
  }
}

export function encodeRebirthRequest(nowMs: number): Uint8Array {
  const timeMs = Math.round(nowMs)
  const writer = new BinaryWriter().tag(1, Varint).uint64(timeMs).tag(2, LengthDelimited).fork()
  writer.tag(1, LengthDelimited).string('Node Control/Rebirth').tag(3, Varint).uint64(timeMs)
  return writer.tag(4, Varint).uint32(BOOLEAN).tag(14, Varint).bool(true).join().finish()
}

/** Maps a field number to its wire type and a function that reads the value into the target. */
type Fields<Target> = Record<
  number,
  [WireType, (target: Target, reader: BinaryReader, depth: number) => unknown]
>

function readFields<Target>(
  bytes: Uint8Array,
  fields: Fields<Target>,
  target: NoInfer<Target>,
  depth = 0,
): Target {
  const reader = new BinaryReader(bytes)
  while (reader.pos < reader.len) {
    const [number, wireType] = reader.tag()
    const field = fields[number]
    if (!field) reader.skip(wireType, number)
    else if (field[0] === wireType) field[1](target, reader, depth)
    else throw new TypeError('wrong wire type')
  }
  return target
}

const readPayload = (bytes: Uint8Array) => readFields(bytes, PAYLOAD, { metrics: [] })

const PAYLOAD: Fields<Payload> = {
  1: [Varint, (payload, reader) => (payload.timeMs = Number(reader.uint64()))],
  2: [LengthDelimited, (payload, reader) => payload.metrics.push(readFields(reader.bytes(), METRIC, {}))],
  3: [Varint, (payload, reader) => (payload.seq = Number(reader.uint64()))],
  4: [LengthDelimited, (payload, reader) => (payload.uuid = reader.string())],
  5: [LengthDelimited, (payload, reader) => (payload.body = reader.bytes())],
}

const NOT_A_NUMBER: Fields<Metric>[number] = [
  LengthDelimited,
  (metric, reader) => {
    reader.bytes()
    metric.value = NaN
  },
]

const METRIC: Fields<Metric> = {
  1: [LengthDelimited, (metric, reader) => (metric.name = reader.string())],
  2: [Varint, (metric, reader) => (metric.alias = BigInt(reader.uint64()))],
  3: [Varint, (metric, reader) => (metric.timeMs = Number(reader.uint64()))],
  4: [Varint, (metric, reader) => (metric.datatype = reader.uint32())],
  5: [Varint, (metric, reader) => (metric.isHistorical = reader.bool())],
  7: [Varint, (metric, reader) => (metric.isNull = reader.bool())],
  9: [LengthDelimited, (metric, reader) => (metric.hasBadQuality = hasBadQuality(reader.bytes()))],
  10: [Varint, (metric, reader) => (metric.value = BigInt(reader.uint32()))],
  11: [Varint, (metric, reader) => (metric.value = BigInt(reader.uint64()))],
  12: [Bit32, (metric, reader) => (metric.value = reader.float())],
  13: [Bit64, (metric, reader) => (metric.value = reader.double())],
  14: [Varint, (metric, reader) => (metric.value = reader.bool())],
  15: [LengthDelimited, (metric, reader) => (metric.value = reader.string())],
  16: NOT_A_NUMBER,
  17: NOT_A_NUMBER,
  18: [LengthDelimited, (metric, reader, depth) => (metric.members = readMembers(reader.bytes(), depth + 1))],
}

const TEMPLATE: Fields<{ members: Metric[]; isDefinition?: boolean }> = {
  2: [
    LengthDelimited,
    ({ members }, reader, depth) => members.push(readFields(reader.bytes(), METRIC, {}, depth)),
  ],
  5: [Varint, (template, reader) => (template.isDefinition = reader.bool())],
}

function readMembers(bytes: Uint8Array, depth: number): Metric[] {
  if (depth > MAX_TEMPLATE_DEPTH) throw new RangeError('templates are nested too deeply')
  const { members, isDefinition } = readFields(bytes, TEMPLATE, { members: [] }, depth)
  // A template definition contains default values, not measurements.
  return isDefinition ? [] : members
}

const PROPERTY_VALUE: Fields<{ code?: number }> = {
  3: [Varint, (value, reader) => (value.code = reader.int32())],
}

const PROPERTY_SET: Fields<{ keys: string[]; values: Uint8Array[] }> = {
  1: [LengthDelimited, ({ keys }, reader) => keys.push(reader.string())],
  2: [LengthDelimited, ({ values }, reader) => values.push(reader.bytes())],
}

function hasBadQuality(bytes: Uint8Array): boolean {
  const { keys, values } = readFields(bytes, PROPERTY_SET, { keys: [], values: [] })
  const quality = values[keys.indexOf('Quality')]
  const code = quality && readFields(quality, PROPERTY_VALUE, {}).code
  return code !== undefined && !isGoodQuality(code)
}
