import { expect, it } from 'vitest'
import { Intake } from '#edge-agent/collector/intake/intake.ts'
import { toPayloadBytes } from '#edge-agent/collector/testing/sensors.ts'
import { toCollectorSensor } from '../sensor.ts'
import { listenTo, NOW } from './testing/plant.ts'

const BAD = { Code: 0x80_31_00_00, Symbol: 'BadNoCommunication' }
const SourceTimestamp = new Date(NOW).toISOString()
/** Builds a message in one gateway's format, from a value and the fields of its quality flag. */
type Form = (value: number, flag: object) => unknown
const ua: Form = (Value, flag) => ({ Payload: { Heat: { Value, SourceTimestamp, ...flag } } })
const variant: Form = (Body, flag) => ({ Heat: { Value: { Body }, SourceTimestamp, ...flag } })
const pubSub: Form = (Value, flag) => ({
  Messages: [{ DataSetWriterId: 1, Payload: { Heat: { Value, ...flag } } }],
})
const header: Form = (Heat, flag) => ({ MessageType: 'ua-data', Messages: [{ Payload: { Heat }, ...flag }] })
const kepware: Form = (v, flag) => ({ values: [{ id: 'Heat', v, ...flag }] })
const nested: Form = (value, flag) => ({ heat: { value, ...flag } })
const flat: Form = (heat, flag) => ({ heat, ...flag })
const influx: Form = (heat, flag) => `opcua heat=${heat},Quality=${JSON.stringify(Object.values(flag)[0])}`

const CASES: [string, Form, good: object, bad: object][] = [
  ['an OPC UA object', ua, {}, { StatusCode: BAD }],
  ["the specification's name", ua, {}, { Status: BAD }],
  ['an OPC UA number', ua, {}, { Status: BAD.Code }],
  ['an uncertain code', ua, {}, { StatusCode: 0x40_90_00_00 }],
  ['an explicit 0', ua, { StatusCode: 0 }, { StatusCode: BAD.Code }],
  ['a good object', ua, { StatusCode: { Code: 0, Symbol: 'Good' } }, { StatusCode: BAD }],
  ['an empty object', ua, { Status: {} }, { Status: BAD }],
  ['a symbol', ua, { Status: 'Good' }, { Status: BAD.Symbol }],
  ['a variant', variant, {}, { Status: BAD.Code }],
  ['PubSub without times', pubSub, {}, { Status: BAD }],
  ["a DataSetMessage's header", header, {}, { Status: BAD.Code }],
  ['a header with an explicit 0', header, { Status: 0 }, { Status: BAD.Code }],
  ['node-opcua', flat, { statusCode: { value: 0 } }, { statusCode: { value: BAD.Code } }],
  ['Kepware', kepware, { q: true }, { q: false }],
  ['OPC Classic', nested, { quality: 192 }, { quality: 24 }],
  ['a switch', nested, { quality: 1 }, { quality: 0 }],
  ['a word beside the value', nested, { status: 'OK' }, { status: 'timeout' }],
  ['a flat message', flat, { quality: 'GOOD' }, { quality: 'BAD' }],
  [
    'Telegraf',
    influx,
    { Quality: 'The operation succeeded. StatusGood (0x0)' },
    { Quality: 'StatusBad (0x80000000)' },
  ],
]

it.each(
  CASES.flatMap((each) =>
    [true, false].map(
      (isHeard) => [each[0], isHeard, ...each.slice(1)] as [string, boolean, Form, object, object],
    ),
  ),
)('drops exactly the bad values of %s (heard while listening: %s)', (...[, isHeard, form, good, bad]) => {
  const { sensor, fields } = listenTo('+', (tick) => [
    ['p1', isHeard && tick % 5 === 4 ? form(0, bad) : form(20 + tick, good)],
  ])
  const stored: unknown[] = []
  const properties = fields
    .map(({ property }) => property)
    .filter(({ name }) => name !== 'Status' && name !== 'DataSetWriterId')
  const intake = new Intake(toCollectorSensor({ ...sensor.fields, properties }), 'edge', ({ values }) =>
    stored.push(values[0]),
  )
  for (const content of [form(21, good), form(0, bad), form(23, good)])
    intake.take({ topic: 'p1', payload: toPayloadBytes(content), arrivedMs: NOW })
  expect(stored).toEqual([21, 23])
})

it('does not take an OPC UA variable for the status of its neighbors', () => {
  const { cells } = listenTo('+', (Heat) => [
    ['p1', { DataSetWriterId: 1, Payload: { Heat, StatusCode: 3 } }],
  ])
  expect(cells['p1 Heat']).toEqual([...Array(12).keys()])
})

it.each<[string, unknown, name: string]>([
  ['the label', { heat: { v: 1, q: true }, fault: { v: 0, q: false } }, 'fault'],
  ['all inputs', { heat: { v: 1, q: false }, fault: { v: 0, q: true } }, 'heat'],
  [
    'everything',
    { heat: { Value: 1, Status: BAD }, fault: { Value: 0, Status: BAD }, SourceTimestamp },
    'heat',
  ],
])('keeps the flag and warns if it never hears a good value of %s', (_name, content, name) => {
  const { sensor, cells, warnings } = listenTo('+', () => [['p1', content]], { label: 'fault' })
  expect(sensor.fields.quality).toBeDefined()
  expect([cells['p1 heat']?.[0], cells['p1 fault']?.[0]]).toEqual([1, 0])
  expect(warnings).toContainEqual(expect.stringMatching(`no value of .*"${name}" was good`))
})

it.each<[string, (tick: number) => unknown, warning: string[]]>([
  ['a measurement', (tick) => ({ heat: tick, quality: 190 + (tick % 4) }), []],
  ["a machine's state", (tick) => ({ heat: tick, status: tick < 9 ? 'ok' : 'fault' }), []],
  [
    'a flag for one field',
    (tick) => ({ heat: tick, heat_quality: tick < 9 ? 'good' : 'bad' }),
    ['heat_quality'],
  ],
  ['an unknown code', (tick) => ({ heat: { value: tick, quality: 0 } }), ['quality']],
  ['the opposite of a flag', (tick) => ({ heat: { value: tick, invalid: tick > 9 } }), ['invalid']],
])('drops nothing because of %s', (_name, publish, doubted) => {
  const { sensor, remarks } = listenTo('+', (tick) => [['p1', publish(tick)]])
  expect(sensor.fields.quality).toBeUndefined()
  expect(remarks.filter(({ kind }) => kind === 'warning').map(({ subject }) => subject)).toEqual(doubted)
})
