import { describe, expect, it } from 'vitest'

import { scaleValue } from './fields.ts'
import { ARRIVED, createRecordingReader } from '../testing/sensors.ts'

interface Case {
  readonly payload: string | Uint8Array
  readonly topic?: string
  /** Sensor settings. */
  readonly fields?: object
}

function readAll({ payload, topic = 'traffic/a1/minute', fields = {} }: Case) {
  const { send, details } = createRecordingReader(fields)
  return { readings: send(topic, payload), details }
}

const read = (message: Case) => readAll(message).readings[0]

const mqtt = (topic: string) => ({ mqtt: { address: 'mqtt://127.0.0.1', topic } })
const several = { properties: [{ name: 'speed' }, { name: 'count' }] }
const byTopic = { ...mqtt('plant/{device}/{property}'), ...several }
const UNKNOWN_FORMAT = 'payload is neither JSON nor a number, line protocol or a string listed in values'
const timed = { timestamp: 'time' }

describe('message values', () => {
  it.each([
    { name: 'numbers', payload: '{"speed":2.5,"other":"x"}', want: [2.5] },
    { name: 'numeric strings', payload: '{"speed":"2.15e+01"}', want: [21.5] },
    { name: 'true as 1', payload: '{"speed":true,"count":false}', fields: several, want: [1, 0] },
    { name: 'ON and False', payload: '{"speed":"ON","count":"False"}', fields: several, want: [1, 0] },
    {
      name: 'mapped strings, which take precedence and are scaled',
      payload: '{"speed":"off"}',
      fields: { properties: [{ name: 'speed', scale: 2, values: [{ text: 'off', value: 3 }] }] },
      want: [6],
    },
    { name: 'a single value', payload: '21.5', want: [21.5] },
    { name: 'a single value in a JSON string', payload: '"21.5"', want: [21.5] },
    { name: 'a number that is not valid JSON', payload: ' +.5\n', want: [0.5] },
    {
      name: 'nested fields and list items',
      payload: '{"payload":{"speed":1},"values":[7,8]}',
      fields: {
        properties: [
          { name: 'a', field: 'payload.speed' },
          { name: 'b', field: 'values.1' },
        ],
      },
      want: [1, 8],
    },
    {
      name: 'a field whose name contains a dot',
      payload: '{"data":{"speed.mean":3}}',
      fields: { properties: [{ name: 'speed', field: 'data.speed.mean' }] },
      want: [3],
    },
    {
      name: 'values with scale, offset and limits applied in that order',
      payload: '{"a":10,"b":-100,"c":100}',
      fields: {
        properties: [
          { name: 'a', scale: 0.5, offset: -1 },
          { name: 'b', minimum: 0 },
          { name: 'c', scale: 2, maximum: 150 },
        ],
      },
      want: [4, 0, 150],
    },
    {
      name: 'absent and null fields as missing',
      payload: '{"speed":null,"count":1}',
      fields: several,
      want: [undefined, 1],
    },
    {
      name: 'the property named in the topic',
      topic: 'plant/press/count',
      payload: '7',
      fields: byTopic,
      want: [undefined, 7],
    },
    {
      name: 'only the field of the property named in the topic',
      topic: 'plant/press/speed',
      payload: '{"value":"7","count":9}',
      fields: { ...byTopic, properties: [{ name: 'speed', field: 'value' }, { name: 'count' }] },
      want: [7, undefined],
    },
  ])('reads $name', ({ want, ...message }) => {
    expect(read(message)?.values).toEqual(want)
  })
})

describe('the device of a message', () => {
  it.each([
    { name: 'a topic level', topic: 'traffic/a1/minute', fields: {}, want: 'a1' },
    { name: 'a topic level, trimmed', topic: 'traffic/ a1 /minute', fields: {}, want: 'a1' },
    { name: 'the node name', fields: mqtt('traffic/+/minute'), want: 'edge-a' },
    { name: 'a field', fields: { ...mqtt('traffic'), device: 'id.name' }, want: 'b 2' },
    { name: 'a numeric field', fields: { ...mqtt('traffic'), device: 'id.number' }, want: '17' },
  ])('takes the device name from $name', ({ want, ...message }) => {
    expect(read({ ...message, payload: '{"speed":1,"id":{"name":"b 2","number":17}}' })?.device).toBe(want)
  })
})

describe('message timestamp', () => {
  const wanted = Date.UTC(2026, 11, 22, 11, 59, 30, 250)
  it.each([
    { name: 'RFC 3339', time: '"2026-12-22T12:59:30.25+01:00"', want: wanted },
    { name: 'Unix seconds', time: String(wanted / 1000), want: wanted },
    { name: 'Unix milliseconds', time: String(wanted), want: wanted },
    { name: 'Unix microseconds', time: `${wanted}000`, want: wanted },
    { name: 'Unix nanoseconds in a string', time: `"${wanted}000000"`, want: wanted },
  ])('parses $name', ({ time, want }) => {
    expect(read({ payload: `{"speed":1,"time":${time}}`, fields: timed })?.timeMs).toBe(want)
  })

  it('defaults to the arrival time when no timestamp field is configured', () => {
    expect(read({ payload: '1' })?.timeMs).toBe(ARRIVED)
  })
})

describe('invalid messages', () => {
  it.each([
    { name: 'malformed JSON', payload: '{"speed":', want: UNKNOWN_FORMAT },
    { name: 'a word', payload: 'secret', want: UNKNOWN_FORMAT },
    { name: 'bytes', payload: Uint8Array.of(0, 255, 17), want: UNKNOWN_FORMAT },
    {
      name: 'an oversized payload',
      payload: ' '.repeat(2 ** 20) + '1',
      want: 'payload exceeds 1048576 bytes',
    },
    {
      name: 'a non-numeric string',
      payload: '{"speed":"secret"}',
      want: 'field speed is not a number',
    },
    { name: 'an infinite number', payload: '{"speed":1e999}', want: 'field speed is not a number' },
    {
      name: 'a message without any configured field',
      payload: '{"secret":1}',
      want: 'message has none of the properties (speed)',
    },
    {
      name: 'a field that exists only on the prototype',
      payload: '{}',
      fields: { properties: [{ name: 'constructor' }] },
      want: 'message has none of the properties (constructor)',
    },
    {
      name: 'one value for several properties',
      payload: '7',
      fields: several,
      want: 'message is a single value, but the sensor has several properties',
    },
    {
      name: 'a topic that names an unknown property',
      topic: 'plant/press/secret',
      payload: '7',
      fields: byTopic,
      want: 'message has none of the properties (speed, count)',
    },
    {
      name: 'an invalid timestamp',
      payload: '{"speed":1,"time":"secret"}',
      fields: timed,
      want: 'field time is not a timestamp',
    },
    {
      name: 'a missing device name',
      payload: '{"speed":1}',
      fields: { ...mqtt('traffic'), device: 'id' },
      want: 'field id is not a valid device name: use 1 to 128 characters without /, + and #',
    },
    {
      name: 'a device name with a slash',
      payload: '{"speed":1,"id":"secret/x"}',
      fields: { ...mqtt('traffic'), device: 'id' },
      want: 'field id is not a valid device name: use 1 to 128 characters without /, + and #',
    },
    ...[' ', '\\uffff', '\\ud800'].map((id) => ({
      name: `the device name "${id}"`,
      payload: `{"speed":1,"id":"${id}"}`,
      fields: { ...mqtt('traffic'), device: 'id' },
      want: 'field id is not a valid device name: use 1 to 128 characters without /, + and #',
    })),
    {
      name: 'a device name with a control character',
      topic: 'traffic/secret\u0007/minute',
      payload: '1',
      want: '{device} in the topic is not a valid device name: use 1 to 128 characters without /, + and #',
    },
  ])('rejects $name, and does not quote the payload in the reason', ({ want, ...message }) => {
    expect(readAll(message)).toEqual({ readings: [], details: [want] })
  })
})

it('rejects a value that overflows when it is scaled', () => {
  const property = { name: 'speed', scale: 1e15, offset: 0, aggregate: 'Mean' as const }
  expect(() => scaleValue(property, 1e300)).toThrow('speed overflows when scaled')
})
