import { describe, expect, it } from 'vitest'
import { sparkplugPayload } from '#edge-agent/collector/testing/sparkplug.ts'
import { parseEndpoint } from '../address.ts'
import { listenTo } from './testing/plant.ts'

type Publish = (pump: string, timeMs: number, value: number) => Record<string, unknown>

/** Two pumps publish every five seconds. `publish` returns the payloads by topic. */
function propose(topic: string, publish: Publish, set: string[] = []) {
  return listenTo(
    topic,
    (tick, ms) => ['p1', 'p2'].flatMap((pump) => Object.entries(publish(pump, ms, 20 + tick))),
    { set },
  )
}

const iso = (ms: number): string => new Date(ms).toISOString()

it.each<{ name: string; topic: string; publish: Publish; sensor: object; fields: string[] }>([
  {
    name: 'nested JSON',
    topic: 'plant/+/telemetry',
    publish: (pump, ms, heat) => ({ [`plant/${pump}/telemetry`]: { ts: iso(ms), data: { heat, time: 3 } } }),
    sensor: { mqtt: { topic: 'plant/{device}/telemetry' }, timestamp: 'ts', stepSeconds: undefined },
    fields: ['heat=data.heat', 'time_2=data.time'],
  },
  {
    name: 'one topic for each value',
    topic: '$share/group/plant/#',
    publish: (pump, _, heat) => ({ [`plant/${pump}/heat`]: heat, [`plant/${pump}/running`]: 'ON' }),
    sensor: { mqtt: { topic: 'plant/{device}/{property}' }, stepSeconds: 5 },
    fields: ['heat', 'running'],
  },
  {
    name: 'a level for each kind of message',
    topic: 'plant/+/+',
    publish: (pump, _, heat) => ({
      [`plant/${pump}/oil`]: { heat },
      [`plant/${pump}/motor`]: { load: heat },
    }),
    sensor: { mqtt: { topic: 'plant/{device}/+' }, stepSeconds: 5 },
    fields: ['heat', 'load'],
  },
  {
    name: 'Kepware',
    topic: 'gateway/+',
    publish: (pump, t, v) => ({
      [`gateway/${pump}`]: {
        timestamp: t,
        values: ['Heat', 'Load'].map((tag) => ({ id: `Line.PLC.${tag}`, v, q: true, t })),
      },
    }),
    sensor: { batch: 'values', timestamp: 't', quality: { field: 'q' }, stepSeconds: 5 },
    fields: ['Heat=[id=Line.PLC.Heat].v', 'Load=[id=Line.PLC.Load].v'],
  },
  {
    name: 'a device in the message',
    topic: 'telemetry',
    publish: (pump, _, heat) => ({ telemetry: { machineId: pump, heat } }),
    sensor: { device: 'machineId' },
    fields: ['heat'],
  },
  {
    name: 'Influx',
    topic: 'telegraf/+/modbus',
    publish: (pump, ms, heat) => ({
      'telegraf/gateway/modbus': `modbus,name=${pump} heat=${heat}.5 ${ms}000000`,
    }),
    sensor: { mqtt: { topic: 'telegraf/+/modbus' }, device: 'tags.name' },
    fields: ['heat', 'name'],
  },
  {
    name: 'SenML',
    topic: 'senml',
    publish: (pump, _, v) => ({
      senml: [
        { bn: `${pump}:`, n: 'heat', v },
        { n: 'load', v },
      ],
    }),
    sensor: { device: 'bn' },
    fields: ['heat', 'load'],
  },
  {
    name: 'Sparkplug B',
    topic: 'spBv1.0/plant/#',
    publish: (pump, timestamp, value) => ({
      [`spBv1.0/plant/${value === 20 ? 'DBIRTH' : 'DDATA'}/edge/${pump}`]: sparkplugPayload(
        [{ name: 'Oil/Heat', type: 'Double', value }],
        {
          timestamp,
        },
      ),
    }),
    sensor: { mqtt: { topic: 'spBv1.0/plant/#' }, device: 'sparkplugId' },
    fields: ['Heat=Oil/Heat'],
  },
])('proposes a sensor for $name', ({ topic, publish, sensor, fields }) => {
  const heard = propose(topic, publish)
  expect(heard.sensor.fields).toMatchObject(sensor)
  expect(heard.fields.map(({ property: { name, field } }) => (field ? `${name}=${field}` : name))).toEqual(
    fields,
  )
  expect(heard.warnings).toEqual([])
  const rows = heard.rows.get('edge') ?? []
  expect([rows.length, new Set(rows.map(({ device }) => device)).size]).toEqual([24, 2])
  expect(rows.flatMap(({ values }) => values)).not.toContain(null)
})

it('never mixes machines that have one name in several places', () => {
  const below =
    (...sites: string[]): Publish =>
    (pump, _, heat) =>
      Object.fromEntries(sites.map((site) => [`${site}/${pump}`, { heat }]))
  expect([...propose('+/+', below('north', 'south')).rows.keys()]).toEqual(['north', 'south'])
  expect(() => propose('+/+', below('Line 1', 'Line 2'))).toThrow('different machines would be mixed')
})

it('uses local times only with their zone', () => {
  const publish: Publish = (pump, ms, heat) => ({ [pump]: { time: iso(ms + 7_200_000).slice(0, 19), heat } })
  expect(propose('+', publish).warnings).toEqual([expect.stringContaining('--set time.timeZone')])
  expect(propose('+', publish, ['time.timeZone=Europe/Berlin']).sensor.fields).toMatchObject({
    timestamp: 'time',
    timeZone: 'Europe/Berlin',
  })
})

it.each([
  [`{"heat":1,"deep":${'{"a":'.repeat(10_000)}1${'}'.repeat(10_001)}`, 'nested more than 8 levels'],
  [JSON.stringify({ heat: 1, spectrum: Array(1000).fill(1) }), 'more than 32 elements'],
  [JSON.stringify({ heat: 1, ['k'.repeat(300)]: 1 }), 'more than 256 characters'],
  [JSON.stringify({ heat: 1, 'a.b': { c: 1 } }), 'no path can address'],
])('leaves out what no sensor could read, and says so (%#)', (payload, warning) => {
  const { fields, warnings } = propose('+', (pump) => ({ [pump]: payload }))
  expect(fields.map(({ property }) => property.name)).toEqual(['heat'])
  expect(warnings).toEqual([expect.stringContaining(warning)])
})

describe('an address', () => {
  it('has its credentials apart', async () => {
    expect(await parseEndpoint({ data: ['mqtts://me:p@s%2Fs@[::1]:8883/a/+/#'] })).toEqual({
      address: 'mqtts://[::1]:8883',
      topic: 'a/+/#',
      secret: new Map([
        ['username', 'me'],
        ['password', 'p@s/s'],
      ]),
    })
  })

  it.each([
    'mqtt://me:12/hidden@host/a',
    'mqtt://me:hidden%@host/a',
    'http://me:hidden@host/a',
    'mqtt://me:hidden@host',
  ])('is not quoted if it is %s', async (text) => {
    await expect(parseEndpoint({ data: [text] })).rejects.toThrow(/^--data: expected (?!.*hidden)/)
  })
})

it.each<[string, Publish, object]>([
  [
    '#',
    (_, __, v) => ({ 'a/voltage/value': v, 'a/load/value': v, 'a/load/unit': '%' }),
    { mqtt: { topic: 'a/{property}/value' } },
  ],
  ['+', (pump, _, v) => ({ [pump]: { heat: v, quality: 170 + v } }), { quality: undefined }],
  ['+', (pump, _, v) => ({ [pump]: { heat: v, quality: v % 2 ? 'good' : 'bad' } }), { quality: undefined }],
  ['+', (pump, ms, v) => ({ [pump]: { heat: v, minute_ts: ms - (ms % 60_000) } }), { timestamp: undefined }],
])(
  'is not misled by a level or field that only looks like a device, flag or time (%#)',
  (topic, publish, sensor) => {
    expect(propose(topic, publish).sensor.fields).toMatchObject(sensor)
  },
)
