import { deflateSync, gzipSync } from 'node:zlib'

import * as fc from 'fast-check'
import { type UMetric, decodePayload } from 'sparkplug-payload/lib/sparkplugbpayload.js'
import { describe, expect, it } from 'vitest'

import { ARRIVED, createRecordingReader } from '../testing/sensors.ts'
import { rawSparkplugPayload as raw, sparkplugPayload as encode } from '../testing/sparkplug.ts'

const SENT = ARRIVED - 1000
const topic = (type: string, rest = 'gw/press') => `spBv1.0/plant/${type}/${rest}`
const bdSeq = (value: number): UMetric => ({ name: 'bdSeq', type: 'Int64', value })
const TEMPERATURE: UMetric = { name: 'Oil/Temperature', alias: 1, type: 'Int16', value: 20 }
const SPEED: UMetric = { name: 'speed', alias: 2, type: 'Double', value: 1.5 }
const OTHER: UMetric = { name: 'other', alias: 3, type: 'Double', value: 9 }

function host(fields: object = {}, filter = 'spBv1.0/plant/#') {
  const properties = [{ name: 't', field: 'Oil/Temperature' }, { name: 'speed' }]
  const reader = createRecordingReader({ device: 'sparkplugId', properties, ...fields }, filter)
  const requests: [string, Uint8Array][] = []
  const reply = (...request: [string, Uint8Array]) => requests.push(request)
  const send = (to: string, payload: unknown, arrivedMs = ARRIVED) =>
    reader.send(to, payload, { reply, arrivedMs })
  const values = (to: string, payload: unknown) => send(to, payload).map((reading) => reading.values)
  return { ...reader, send, values, requests }
}

/** A host that has received birth messages from the edge node "gw" and from its device "press". */
function onlineHost(fields: object = {}, filter?: string) {
  const online = host(fields, filter)
  online.send(topic('NBIRTH', 'gw'), encode([bdSeq(7)], { seq: 0 }))
  online.send(topic('DBIRTH'), encode([TEMPERATURE, SPEED, OTHER], { seq: 1 }))
  online.reasons.length = 0
  return online
}

describe('values', () => {
  it.each<[UMetric['type'], number | boolean | string, number]>([
    ['Int8', -128, -128],
    ['Int16', -23, -23],
    ['Int32', -(2 ** 31), -(2 ** 31)],
    ['Int64', -(2 ** 40), -(2 ** 40)],
    ['UInt8', 255, 255],
    ['UInt16', 65_535, 65_535],
    ['UInt32', 2 ** 32 - 1, 2 ** 32 - 1],
    ['UInt64', 2 ** 63, 2 ** 63],
    ['Float', -21.5, -21.5],
    ['Double', 0.1, 0.1],
    ['Double', 0, 0],
    ['Boolean', false, 0],
    ['String', 'ON', 1],
    ['Text', '2.5', 2.5],
  ])('reads %s %s', (type, value, want) => {
    expect(host().values(topic('DBIRTH'), encode([{ name: 'speed', type, value }]))).toEqual([
      [undefined, want],
    ])
  })

  it.each([2 ** 16 - 23, 2 ** 32 - 23])(
    'resolves the name and sign of %i from the birth message',
    (intValue) => {
      expect(onlineHost().values(topic('DDATA'), raw([{ alias: 1, intValue }]))).toEqual([[-23, undefined]])
    },
  )

  it.each<{ name: string; metric: Partial<UMetric>; reasons: string[] }>([
    { name: 'is_null', metric: { value: null }, reasons: [] },
    { name: 'NaN', metric: { value: NaN }, reasons: ['invalidValue'] },
    { name: 'bytes', metric: { type: 'Bytes', value: Uint8Array.of(1) }, reasons: ['invalidValue'] },
    {
      name: 'a historical metric without a timestamp',
      metric: { isHistorical: true },
      reasons: ['invalidValue'],
    },
    ...[0, 500].map((value) => ({
      name: `quality ${value}`,
      metric: { properties: { Quality: { type: 'Int32' as const, value } } },
      reasons: ['invalidValue'],
    })),
  ])('treats only the affected value as missing: $name', ({ metric, reasons }) => {
    const online = onlineHost()
    const good: UMetric = { ...TEMPERATURE, properties: { Quality: { type: 'Int32', value: 192 } } }
    expect(online.values(topic('DDATA'), encode([good, { ...SPEED, ...metric }]))).toEqual([[20, undefined]])
    expect(online.reasons).toEqual(reasons)
  })

  it.each([0, 500])('says that the sender marks a value of quality %i as bad', (value) => {
    const { send, details } = onlineHost()
    send(topic('DDATA'), encode([{ ...SPEED, properties: { Quality: { type: 'Int32', value } } }]))
    expect(details.at(-1)).toBe('field speed is marked as bad or stale by its sender')
  })

  it('reads members of template instances, but not of definitions', () => {
    const { values } = host()
    const oil = (isDefinition: boolean): UMetric => ({
      name: 'Oil',
      alias: 4,
      type: 'Template',
      value: { isDefinition, metrics: [{ name: 'Temperature', type: 'Int8', value: -1 }] },
    })
    expect(values(topic('NBIRTH', 'gw'), encode([oil(true)]))).toEqual([])
    expect(values(topic('DBIRTH'), encode([oil(false)]))).toEqual([[-1, undefined]])
    const update = raw([{ alias: 4, templateValue: { metrics: [{ name: 'Temperature', intValue: 254 }] } }])
    expect(values(topic('DDATA'), update)).toEqual([[-2, undefined]])
  })

  it.each([deflateSync, gzipSync])('decompresses payloads up to a limit (%#)', (compress) => {
    const { values, reasons } = onlineHost()
    const wrap = (body: Uint8Array) => encode([], { uuid: 'SPBV1.0_COMPRESSED', body: compress(body) })
    expect(values(topic('DDATA'), wrap(encode([SPEED])))).toEqual([[undefined, 1.5]])
    expect(values(topic('DDATA'), wrap(encode([SPEED], { body: new Uint8Array(2 ** 20) })))).toEqual([])
    expect(reasons).toEqual(['invalidPayload'])
  })
})

describe('timestamps', () => {
  it('emits one reading per timestamp, oldest first', () => {
    const metrics = [
      { alias: 1, intValue: 3 },
      { alias: 2, doubleValue: 4, timestamp: SENT },
      { alias: 1, intValue: 2, timestamp: SENT - 60_000, isHistorical: true },
      { alias: 1, intValue: 1, timestamp: SENT - 120_000, isHistorical: true },
    ]
    expect(onlineHost().send(topic('DDATA'), raw(metrics, { timestamp: SENT }))).toEqual([
      { device: 'plant:gw:press', timeMs: SENT - 120_000, values: [1, undefined] },
      { device: 'plant:gw:press', timeMs: SENT - 60_000, values: [2, undefined] },
      { device: 'plant:gw:press', timeMs: SENT, values: [3, 4] },
    ])
  })

  it("uses a birth message's timestamp for its values, not the time when they last changed", () => {
    const birth = encode([{ ...TEMPERATURE, timestamp: SENT - 1e9 }, SPEED], { timestamp: SENT })
    expect(host().send(topic('NBIRTH', 'gw'), birth)).toEqual([
      { device: 'plant:gw', timeMs: SENT, values: [20, 1.5] },
    ])
  })
})

describe('sessions', () => {
  const data = raw([{ alias: 2, doubleValue: 5 }])

  it('skips data whose birth message is missing, and requests a rebirth at most every 30 seconds', () => {
    const { send, reasons, requests } = host()
    for (const delayMs of [0, 29_999, 30_000])
      expect(send(topic('DDATA'), data, ARRIVED + delayMs)).toEqual([])
    expect(reasons).toEqual(['unknownAlias', 'unknownAlias', 'unknownAlias'])
    expect(requests.map(([to]) => to)).toEqual([topic('NCMD', 'gw'), topic('NCMD', 'gw')])
    const request = decodePayload(requests[0]?.[1] ?? new Uint8Array())
    expect(request.metrics).toMatchObject([{ name: 'Node Control/Rebirth', type: 'Boolean', value: true }])
    expect(Number(request.timestamp)).toBe(ARRIVED)
  })

  it('publishes nothing with requestRebirth: false', () => {
    const { send, reasons, requests } = host({ requestRebirth: false })
    send(topic('DDATA'), data)
    expect([reasons, requests]).toEqual([['unknownAlias'], []])
  })

  it('reads named metrics without a birth message, unless their sign is unknown', () => {
    const { values, reasons } = host()
    expect(values(topic('DDATA'), raw([{ name: 'speed', doubleValue: 5 }]))).toEqual([[undefined, 5]])
    expect(values(topic('DDATA'), raw([{ name: 'speed', intValue: 255 }]))).toEqual([])
    expect(reasons).toEqual(['unknownAlias'])
  })

  it('requests a rebirth for an integer that the birth did not declare', () => {
    const { values, reasons, requests } = host()
    values(topic('DBIRTH'), encode([TEMPERATURE]))
    reasons.length = 0
    expect(values(topic('DDATA'), raw([{ name: 'speed', intValue: 2 ** 32 - 87 }]))).toEqual([])
    expect([reasons, requests.length]).toEqual([['unknownAlias'], 1])
  })

  it('keeps the aliases of different edge nodes separate', () => {
    const { values } = onlineHost()
    values(topic('DBIRTH', 'gw2/press'), encode([{ ...TEMPERATURE, alias: 2, type: 'Double' }]))
    expect(values(topic('DDATA', 'gw2/press'), data)).toEqual([[5, undefined]])
    expect(values(topic('DDATA'), data)).toEqual([[undefined, 5]])
  })

  it.each([
    { name: 'NDEATH', to: topic('NDEATH', 'gw'), metrics: [bdSeq(7)], want: 0 },
    { name: 'the NDEATH of an older connection', to: topic('NDEATH', 'gw'), metrics: [bdSeq(6)], want: 1 },
    { name: 'DDEATH', to: topic('DDEATH'), metrics: [], want: 0 },
    { name: 'the DDEATH of another device', to: topic('DDEATH', 'gw/oven'), metrics: [], want: 1 },
    { name: 'a new NBIRTH', to: topic('NBIRTH', 'gw'), metrics: [bdSeq(8)], want: 0 },
  ])('reads $want aliased messages after $name', ({ to, metrics, want }) => {
    const { send } = onlineHost()
    send(to, encode(metrics))
    expect(send(topic('DDATA'), data)).toHaveLength(want)
  })

  it.each([
    { filter: 'spBv1.0/plant/#', want: ['sequenceGap'] },
    { filter: 'spBv1.0/plant/+/gw/press', want: [] },
  ])('detects sequence gaps only if the filter covers the whole edge node: $filter', ({ filter, want }) => {
    const { send, reasons, requests } = onlineHost({}, filter)
    for (let seq = 2; seq < 300; seq++) {
      if (seq !== 280) expect(send(topic('DDATA'), encode([SPEED], { seq: seq % 256 }))).toHaveLength(1)
    }
    expect(reasons.filter((reason) => reason !== 'unrelatedMessage')).toEqual(want)
    expect(requests).toHaveLength(want.length)
  })

  it('warns when several Sparkplug devices map to one device name', () => {
    const { send, warning } = onlineHost({ device: undefined })
    expect(warning()).toBeUndefined()
    send(topic('DBIRTH', 'gw/oven'), encode([SPEED]))
    expect(warning()).toContain('set device to sparkplugId')
  })
})

describe.each([undefined, 'SparkplugB'])('other traffic, with format %s', (format) => {
  it.each([
    { to: topic('DCMD'), payload: encode([SPEED]) },
    { to: topic('NCMD', 'gw'), payload: encode([SPEED]) },
    { to: topic('DDATA'), payload: raw([{ alias: 3, doubleValue: 1 }]) },
    { to: 'spBv1.0/STATE/scada', payload: { online: true, timestamp: SENT } },
  ])('skips an unrelated message: $to', ({ to, payload }) => {
    const { send, reasons } = onlineHost({ format })
    expect([send(to, payload), reasons]).toEqual([[], ['unrelatedMessage']])
  })
})

it('either decodes a corrupted message or counts it as skipped', async () => {
  const bytes = encode([TEMPERATURE, SPEED, OTHER], { timestamp: SENT })
  const damage = fc.tuple(fc.nat(bytes.length - 1), fc.nat(255), fc.nat(bytes.length))
  const { send, reasons } = host()
  await fc.assert(
    fc.property(damage, ([place, byte, length]) => {
      reasons.length = 0
      const readings = send(topic('DBIRTH'), Uint8Array.from(bytes).with(place, byte).subarray(0, length))
      expect(readings.length + reasons.length).toBeGreaterThan(0)
    }),
    { numRuns: 300 },
  )
})
