import { expect, it } from 'vitest'

import { Intake } from './intake.ts'
import type { Row } from '../row.ts'
import { ARRIVED, makeSensor } from '../testing/sensors.ts'
import { rawSparkplugPayload } from '../testing/sparkplug.ts'

type Metrics = Parameters<typeof rawSparkplugPayload>[0]

const WORN = { name: 'worn', alias: 1, datatype: 10, doubleValue: 0 }
const HEAT = { name: 'heat', alias: 2, datatype: 3, intValue: 20 }
const BY_ALIAS = [{ alias: 2, intValue: 21 }]
const BY_NAME = [{ name: 'heat', intValue: 2 ** 32 - 5 }]

/** Starts a collector that joins mid-session: it gets data first, and then the births. Each `send` takes a second. */
function joinPlant(fields: object = {}, topic = 'spBv1.0/plant/#') {
  const rows: Row['values'][] = []
  const requests: number[] = []
  const properties = ['worn', 'heat'].map((name) => ({ name, carryForwardSeconds: 3600 }))
  const mqtt = { address: 'mqtt://127.0.0.1', topic }
  const sensor = makeSensor({ mqtt, properties, device: 'sparkplugId', ...fields })
  const intake = new Intake(sensor, 'edge-a', ({ values }) => rows.push(values))
  const link = { second: 0, connection: Symbol('first') }
  const send = (type: string, seq: number, metrics: Metrics) => {
    const arrivedMs = ARRIVED + 1000 * link.second
    intake.take({
      topic: `spBv1.0/plant/${type}/gw${type.startsWith('D') ? '/press' : ''}`,
      payload: rawSparkplugPayload(metrics, { seq, timestamp: arrivedMs - 100 }),
      arrivedMs,
      connection: link.connection,
      reply: () => requests.push(link.second),
    })
    link.second += 1
    return rows.splice(0)
  }
  send('DDATA', 9, BY_NAME)
  send('NBIRTH', 0, [])
  send('DBIRTH', 1, [WORN, HEAT])
  return { send, link, requests, intake }
}

it.each([
  { loss: 'a sequence gap', seq: 5, isReconnected: false },
  { loss: 'a reconnect, even if the sequence fits', seq: 2, isReconnected: true },
])('trusts no alias after $loss, and asks until the birth comes', ({ seq, isReconnected }) => {
  const { send, link, requests, intake } = joinPlant()
  if (isReconnected) link.connection = Symbol('second')
  for (let next = seq; link.second < 62; next++) expect(send('DDATA', next, BY_ALIAS)).toEqual([])
  expect(intake.skipped['unknownAlias']).toBe(60)
  send('NBIRTH', 0, [])
  send('DBIRTH', 1, [{ ...WORN, doubleValue: 1 }, HEAT])
  link.second = 100
  expect(send('DDATA', 2, BY_ALIAS)).toEqual([[1, 21]])
  expect(requests).toEqual([0, 30, 60])
})

it.each(['sparkplugId', undefined])('reads names after a gap, but holds no value (device: %s)', (device) => {
  const { send, link, requests } = joinPlant({ device })
  expect(send('DDATA', 5, BY_NAME)).toEqual([[null, -5]])
  link.second = 30
  expect(send('DDATA', 6, BY_NAME)).toEqual([[null, -5]])
  expect(requests).toEqual([0, 30])
})

it.each([
  { fields: { requestRebirth: false }, topic: 'spBv1.0/plant/#' },
  { fields: {}, topic: 'spBv1.0/plant/+/gw/press' },
  { fields: {}, topic: '$share/nodes/spBv1.0/plant/#' },
])('keeps collecting where a birth may never come ($fields, $topic)', ({ fields, topic }) => {
  const { send, link } = joinPlant(fields, topic)
  link.connection = Symbol('second')
  expect(send('DDATA', 5, BY_ALIAS)).toEqual([[0, 21]])
})

it.each([
  { device: 'sparkplugId', births: ['DBIRTH'] },
  { device: 'sparkplugId', births: ['NBIRTH', 'DBIRTH'] },
  { device: undefined, births: ['DBIRTH'] },
  { device: undefined, births: ['NBIRTH'] },
])('ends a held value that a birth omits ($births, device: $device)', ({ device, births }) => {
  const { send } = joinPlant({ device })
  const rows = births.map((type, at) => send(type, 2 + at, at === births.length - 1 ? [HEAT] : []))
  expect(rows.flat()).toEqual([[null, 20]])
})
