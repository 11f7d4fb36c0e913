import { expect, it } from 'vitest'

import { createRecordingReader } from '../testing/sensors.ts'

const KEPWARE = { batch: 'values', properties: [{ name: 'speed', field: '[id=Line.Pump.Speed].v' }] }
const NESTED = {
  properties: [
    { name: 'speed', field: 'speed.v' },
    { name: 'load', field: 'load.v' },
  ],
}
const tag = (q: unknown) => ({ values: [{ id: 'Line.Pump.Speed', v: 0, q }] })

it.each([
  { name: 'false', fields: KEPWARE, message: tag(false), want: [] },
  { name: 'true', fields: KEPWARE, message: tag(true), want: [[0]] },
  { name: 'null', fields: KEPWARE, message: tag(null), want: [] },
  { name: 'absent', fields: KEPWARE, message: tag(undefined), want: [[0]] },
  { name: 'in the envelope', fields: KEPWARE, message: { ...tag(undefined), q: 'Bad' }, want: [] },
  {
    name: 'beside each value',
    fields: NESTED,
    message: { speed: { v: 1, q: 24 }, load: { v: 2, q: 192 }, q: 192 },
    want: [[undefined, 2]],
  },
  {
    name: 'listed',
    fields: NESTED,
    good: ['0'],
    message: { speed: { v: 1, q: 0 }, load: { v: 2, q: 1 } },
    want: [[1, undefined]],
  },
])('judges a flag that is $name', ({ fields, good, message, want }) => {
  const { send, details } = createRecordingReader({ ...fields, quality: { field: 'q', good } })
  expect(send('traffic/a1/minute', JSON.stringify(message)).map(({ values }) => values)).toEqual(want)
  expect(details).toHaveLength(want[0]?.length === 1 ? 0 : 1)
})

it.each([
  { status: {}, want: [[0]] },
  { status: { Status: 'running' }, want: [[0]] },
  { status: { Status: 3 }, want: [[0]] },
  { status: { Status: 2 ** 31 }, want: [] },
  { status: { Status: { Symbol: 'UncertainLastUsableValue' } }, want: [] },
  { status: { StatusCode: { Code: 2 ** 31 } }, want: [] },
])("knows both names of OPC UA's status ($status)", ({ status, want }) => {
  const properties = [{ name: 'speed', field: 'speed.Value.Body' }]
  const { send } = createRecordingReader({ properties, quality: { field: 'StatusCode' } })
  const readings = send('traffic/a1/minute', { speed: { Value: { Body: 0 }, ...status } })
  expect(readings.map(({ values }) => values)).toEqual(want)
})
