import type { UMetric } from 'sparkplug-payload/lib/sparkplugbpayload.js'
import { expect, it } from 'vitest'
import { sparkplugPayload } from '#edge-agent/collector/testing/sparkplug.ts'
import { parseEndpoint } from '../address.ts'
import { listenTo, type Plant, type Published } from './testing/plant.ts'

const ALL = 'spBv1.0/plant/#'
const HEAT: UMetric = { name: 'Heat', alias: 1, type: 'Double', value: 20 }
const WORN: UMetric = { name: 'Worn', alias: 2, type: 'Boolean', value: true }
const send = (to: string, ...metrics: UMetric[]): Published => [
  `spBv1.0/plant/${to}`,
  sparkplugPayload(metrics),
]
const byAlias = ({ name: _name, ...metric }: UMetric): UMetric => metric
/** A device that sends the metric Worn only in its birth message. */
const born: Plant = (tick) => [
  tick === 0 ? send('DBIRTH/gw/press', HEAT, WORN) : send('DDATA/gw/press', byAlias(HEAT)),
]

it('holds every metric for the maximum, even one that has changed in each message', () => {
  const { fields, cells, warnings } = listenTo(ALL, born)
  expect(fields.map(({ property }) => property.carryForwardSeconds)).toEqual([31_536_000, 31_536_000])
  expect(cells['plant:gw:press Worn']).toEqual(Array(12).fill(1))
  expect(warnings).toEqual([])
})

it.each<[string, Published]>([
  ["its node's death", send('NDEATH/gw')],
  ["its device's death", send('DDEATH/gw/press')],
  ['is_null', send('DDATA/gw/press', { ...WORN, value: null })],
  [
    'a bad Quality',
    send('DDATA/gw/press', { ...WORN, properties: { Quality: { type: 'Int32', value: 0 } } }),
  ],
  [
    'a stale Quality',
    send('DDATA/gw/press', { ...WORN, properties: { Quality: { type: 'Int32', value: 500 } } }),
  ],
])('ends a held value at %s', (_name, end) => {
  const { cells } = listenTo(ALL, (tick, ms) =>
    tick === 0 ? born(tick, ms) : [tick === 6 ? end : send('DDATA/gw/press', HEAT)],
  )
  expect(cells['plant:gw:press Worn']).toEqual([...Array<number>(6).fill(1), ...Array<null>(5).fill(null)])
})

const running: Plant = () => [send('NDATA/old', byAlias(HEAT))]

it.each<[string, string, Plant, object, RegExp]>([
  [
    'only aliases',
    ALL,
    running,
    {},
    /^--data: no Sparkplug birth .* "plant\/old".* add --rebirth.*plant\/NCMD\/old/,
  ],
  [
    'a label that did not change',
    ALL,
    () => [send('NDATA/old', HEAT)],
    { label: 'Worn' },
    /^--label Worn: .* add --rebirth/,
  ],
  [
    'a request without an answer',
    ALL,
    running,
    { rebirth: true },
    /may publish to "spBv1.0\/plant\/NCMD\/old"/,
  ],
  ['a topic without births', 'spBv1.0/plant/NDATA/+', running, {}, /the topic excludes births/],
  ['silence', ALL, () => [], {}, /name it, as in .* --rebirth/],
])('says what is missing for %s', (...[, topic, plant, flags, message]) => {
  expect(() => listenTo(topic, plant, flags)).toThrow(message)
})

it.each<[string, Published, string]>([
  ['another node', send('NDATA/old', byAlias(HEAT)), 'plant/old'],
  ['a device that sends names', send('DDATA/gw/oven', HEAT), 'plant/gw/oven'],
  ['a new alias', send('DDATA/gw/press', { alias: 9, type: 'Double', value: 1 }), 'plant/gw/press'],
])('warns that no birth has declared %s', (_name, other, sender) => {
  const { warnings } = listenTo(ALL, (tick, ms) => [...born(tick, ms), other])
  expect(warnings).toContainEqual(expect.stringContaining(`that came from "${sender}", so`))
})

it.each([
  ['mqtt://host/#', true],
  ['mqtt://host/$share/a/spBv1.0/plant/+/{node}/#', true],
  ['mqtt://host/spBv1.0/plant/+/gw/press', true],
  ['mqtt://host/spBv1.0/plant/DDATA/#', false],
  ['mqtt://host/plant/#', false],
  ['opc.tcp://host', false],
])('knows whether --rebirth applies to %s', async (address, applies) => {
  const outcome = await parseEndpoint({ data: [address], rebirth: true }).then(() => 'accepted', String)
  expect(outcome).toMatch(applies ? 'accepted' : '--rebirth')
})
