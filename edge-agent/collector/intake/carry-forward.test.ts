import { expect, it } from 'vitest'

import { Intake } from './intake.ts'
import type { Row } from '../row.ts'
import { ARRIVED, toPayloadBytes, makeSensor } from '../testing/sensors.ts'
import { rawSparkplugPayload } from '../testing/sparkplug.ts'

type Sent = [topic: string, payload: unknown]

/** The messages arrive one second apart. */
function collectRows(topic: string, messages: Sent[], fields: object = {}): Row['values'][] {
  const rows: Row['values'][] = []
  const properties = [{ name: 'a', carryForwardSeconds: 3600 }, { name: 'b' }]
  const sensor = makeSensor({ mqtt: { address: 'mqtt://127.0.0.1', topic }, properties, ...fields })
  const intake = new Intake(sensor, 'edge-a', ({ values }) => rows.push(values))
  for (const [second, [to, payload]] of messages.entries())
    intake.take({ topic: to, payload: toPayloadBytes(payload), arrivedMs: ARRIVED + second * 1000 })
  intake.closeDueSteps(ARRIVED + 60_000)
  return rows
}

it.each(['unavailable', 'nan', 'null'])(
  'stops carrying a value forward until a valid value arrives (after "%s")',
  (word) => {
    const messages = ['a 20', 'b 1', `a ${word}`, 'b 2', 'a 20', 'b 3'].map((text) => text.split(' ') as Sent)
    expect(collectRows('{property}', messages)).toEqual([
      [20, null],
      [20, 1],
      [null, 2],
      [20, null],
      [20, 3],
    ])
  },
)

it('applies withdrawals within a batch in timestamp order', () => {
  const batch = [
    { b: 2, t: 3 },
    { a: 'nan', b: 1, t: 2 },
    { b: 0, t: 1 },
    { a: 20, t: 0 },
  ]
  const dated = batch.map((entry) => ({ ...entry, t: ARRIVED - 10 + entry.t }))
  expect(collectRows('p', [['p', dated]], { timestamp: 't' })).toEqual([
    [20, null],
    [20, 0],
    [null, 1],
    [null, 2],
  ])
})

it('carries a value into a time step that ended before the value was withdrawn', () => {
  const messages: Sent[] = [
    ['a', 20],
    ['b', 1],
    ['a', 'nan'],
    ['b', 2],
  ]
  expect(collectRows('{property}', messages, { stepSeconds: 1 })).toEqual([
    [20, null],
    [20, 1],
    [null, 2],
  ])
})

it.each([
  { to: 'DDEATH/gw/press', want: null },
  { to: 'NDEATH/gw', want: null },
  { to: 'DDEATH/gw/other', want: 20 },
  { to: 'NDEATH/other', want: 20 },
])(
  'withdraws a Sparkplug metric only if its own device or node dies (value $want after $to)',
  ({ to, want }) => {
    const birth = (name: string) => rawSparkplugPayload([{ name, datatype: 10, doubleValue: 20 }])
    const messages: Sent[] = [
      ['spBv1.0/plant/DBIRTH/gw/press', birth('a')],
      [`spBv1.0/plant/${to}`, rawSparkplugPayload([])],
      ['spBv1.0/plant/DBIRTH/gw2/oven', birth('b')],
    ]
    expect(collectRows('spBv1.0/plant/#', messages).at(-1)).toEqual([want, 20])
  },
)

it.each([
  { first: 'DBIRTH/gw/press', death: 'NDEATH/gw', want: null },
  { first: 'DDATA/gw/press', death: 'NDEATH/gw', want: null },
  { first: 'DDATA/gw/press', death: 'DDEATH/gw/press', want: null },
  { first: 'NDATA/gw', death: 'NDEATH/gw', want: null },
  { first: 'DBIRTH/gw/press', death: 'NDEATH/other', want: 20 },
])('has the value $want for a sparkplugId after $first and $death', ({ first, death, want }) => {
  const metric = (name: string) => rawSparkplugPayload([{ name, datatype: 10, doubleValue: 20 }])
  const messages: Sent[] = [
    [`spBv1.0/plant/${first}`, metric('a')],
    [`spBv1.0/plant/${death}`, rawSparkplugPayload([])],
    [`spBv1.0/plant/${first.replace('BIRTH', 'DATA')}`, metric('b')],
  ]
  expect(collectRows('spBv1.0/plant/#', messages, { device: 'sparkplugId' }).at(-1)).toEqual([want, 20])
})

it('carries the earlier value into an unfinished time step when a newer retained value arrives', () => {
  const rows: Row['values'][] = []
  const properties = [{ name: 'a', carryForwardSeconds: 3600 }, { name: 'b' }]
  const intake = new Intake(makeSensor({ properties, stepSeconds: 4 }), 'edge-a', ({ values }) =>
    rows.push(values),
  )
  const take = (second: number, payload: object, isRetained: boolean) => {
    intake.take({
      topic: 'traffic/a1/minute',
      payload: toPayloadBytes(payload),
      arrivedMs: ARRIVED + second * 1000,
      isRetained,
    })
  }
  take(0, { a: 20 }, true)
  take(1, { b: 1 }, false)
  take(8, { a: 21 }, true)
  take(9, { b: 2 }, false)
  intake.closeDueSteps(ARRIVED + 60_000)
  expect(rows).toEqual([
    [20, 1],
    [21, 2],
  ])
})
