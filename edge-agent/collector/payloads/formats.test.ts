import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { Intake } from '../intake/intake.ts'
import type { Row as SensorRow } from '../row.ts'
import { ARRIVED, toPayloadBytes, createRecordingReader, makeSensor } from '../testing/sensors.ts'

const SECONDS = ARRIVED / 1000
const _ = undefined
const properties = [{ name: 't' }, { name: 'h' }]
const one = { properties: [{ name: 't' }] }

interface Case {
  readonly name: string
  readonly payload: unknown
  /** Sensor settings. */
  readonly fields?: object
  /** Each row is: device, seconds after arrival, values. */
  readonly want: (string | number | undefined)[][]
  readonly reasons?: string[]
}

function check({ payload, fields, want, reasons = [] }: Case): void {
  const reader = createRecordingReader({ properties, ...fields }, 'plant')
  const readings = reader.send('plant', payload)
  const rows = readings.map(({ device, timeMs, values }) => [device, (timeMs - ARRIVED) / 1000, ...values])
  expect({ rows, reasons: reader.reasons, warning: reader.warning() }).toEqual({ rows: want, reasons })
}

describe('JSON', () => {
  it.each<Case>([
    { name: 'a NUL-terminated string', payload: '{"t":1}\0\0', want: [['edge-a', 0, 1, _]] },
    ...[
      { payload: [{ length: 35.5 }], length: 35.5 },
      { payload: [{ n: 'length', v: 35.5 }], length: 35.5 },
      { payload: [{ kind: 'car' }, { kind: 'bus' }], length: 2 },
    ].map(({ payload, length }) => ({
      name: `the length in ${JSON.stringify(payload)}`,
      payload,
      fields: { properties: [{ name: 'length' }] },
      want: [['edge-a', 0, length]],
    })),
    ...['nan', 'NaN', '-nan', 'inf', '-Infinity', '"nan"', '""', '"unavailable"', '{}', '1e999'].map((h) => ({
      name: `${h} as one missing value`,
      payload: `{"t":21.5,"h":${h}}`,
      want: [['edge-a', 0, 21.5, _]],
      reasons: ['invalidValue'],
    })),
    {
      name: 'a message with NaN in an unused field',
      payload: '{"t":21.5,"h":40,"unused":NaN}',
      want: [['edge-a', 0, 21.5, 40]],
    },
    {
      name: 'nan inside strings unchanged',
      payload: String.raw`{"id":"a \" nan","t":1,"x":nan}`,
      fields: { device: 'id' },
      want: [['a " nan', 0, 1, _]],
    },
    {
      name: 'no row from a message with only nulls',
      payload: { t: null },
      want: [],
      reasons: ['invalidValue'],
    },
    {
      name: 'a top-level list, oldest first, skipping invalid entries',
      payload: [{ ts: ARRIVED, t: 2 }, { ts: ARRIVED - 1000, t: 1 }, { t: 3 }, { status: 'ok' }],
      fields: { timestamp: 'ts' },
      want: [
        ['edge-a', -1, 1, _],
        ['edge-a', 0, 2, _],
      ],
      reasons: ['invalidPayload', 'unrelatedMessage'],
    },
    {
      name: 'a top-level list by index as one reading',
      payload: [{ v: 1 }, { v: 2 }],
      fields: {
        properties: [
          { name: 't', field: '0.v' },
          { name: 'h', field: '1.v' },
        ],
      },
      want: [['edge-a', 0, 1, 2]],
    },
    {
      name: "a batch whose entries default to the message's device and timestamp",
      payload: {
        id: 'a',
        ts: ARRIVED,
        data: {
          rows: [
            { t: 1, ts: ARRIVED - 1000 },
            { t: 2, id: 'b' },
          ],
        },
      },
      fields: { batch: 'data.rows', device: 'id', timestamp: 'ts' },
      want: [
        ['a', -1, 1, _],
        ['b', 0, 2, _],
      ],
    },
    {
      name: 'a single reading even if batch is set',
      payload: { t: 1 },
      fields: { batch: 'rows' },
      want: [['edge-a', 0, 1, _]],
    },
    {
      name: 'nothing from a batch field that is not a list',
      payload: { rows: 1 },
      fields: { batch: 'rows' },
      want: [],
      reasons: ['invalidPayload'],
    },
    {
      name: 'list entries by name',
      payload: {
        list: [
          { id: 7, v: 63 },
          { id: 'oil.t', v: 21.5 },
        ],
      },
      fields: {
        properties: [
          { name: 't', field: 'list[id=oil.t].v' },
          { name: 'h', field: 'list[id=7].v' },
        ],
      },
      want: [['edge-a', 0, 21.5, 63]],
    },
    {
      name: 'no value from an ambiguous name',
      payload: {
        list: [
          { id: 't', v: 1 },
          { id: 't', v: 2 },
        ],
      },
      fields: { properties: [{ name: 't', field: 'list[id=t].v' }] },
      want: [],
      reasons: ['invalidValue'],
    },
    {
      name: 'repeated names in a batch',
      payload: {
        list: [
          { id: 't', v: 1 },
          { id: 't', v: 2 },
        ],
      },
      fields: { batch: 'list', properties: [{ name: 't', field: '[id=t].v' }] },
      want: [
        ['edge-a', 0, 1],
        ['edge-a', 0, 2],
      ],
    },
    ...[
      { name: 'as one reading', second: 'h', more: {}, want: [['edge-a', 0, 1, 2]] },
      {
        name: 'as a batch if names repeat',
        second: 't',
        more: {},
        want: [
          ['edge-a', 0, 1, _],
          ['edge-a', 0, 2, _],
        ],
      },
      {
        name: 'as a batch if entries have times',
        second: 'h',
        more: { timestamp: 'ts' },
        want: [
          ['edge-a', -1, 1, _],
          ['edge-a', 0, _, 2],
        ],
      },
    ].map(({ name, second, more, want }) => ({
      name: `a top-level list of named values ${name}`,
      payload: [
        { id: 't', v: 1, ts: ARRIVED - 1000 },
        { id: second, v: 2, ts: ARRIVED },
      ],
      fields: { ...more, properties: ['t', 'h'].map((id) => ({ name: id, field: `[id=${id}].v` })) },
      want,
    })),
    {
      name: 'a key that looks like a selector',
      payload: { 't[unit=C]': 1 },
      fields: { properties: [{ name: 't[unit=C]' }] },
      want: [['edge-a', 0, 1]],
    },
    {
      name: 'a SenML-like list as plain JSON if format is JSON',
      payload: [{ n: 'a', v: 1 }],
      fields: { format: 'JSON', device: 'n', properties: [{ name: 'v' }] },
      want: [['a', 0, 1]],
    },
  ])('reads $name', check)
})

describe('single values', () => {
  it.each<Case>([
    { name: 'ON', payload: 'ON', fields: one, want: [['edge-a', 0, 1]] },
    { name: 'False', payload: 'False\n', fields: one, want: [['edge-a', 0, 0]] },
    {
      name: 'a mapped string',
      payload: 'online',
      fields: { properties: [{ name: 't', values: [{ text: 'online', value: 2 }] }] },
      want: [['edge-a', 0, 2]],
    },
    ...['nan', '', 'unavailable'].map((payload) => ({
      name: `nothing from "${payload}"`,
      payload,
      fields: one,
      want: [],
      reasons: ['invalidValue'],
    })),
    { name: 'nothing from Offline', payload: 'Offline', want: [], reasons: ['unrelatedMessage'] },
  ])('reads $name', check)

  it('does not treat a command on a wildcard topic as a value', () => {
    const { send, reasons } = createRecordingReader(one, 'plant/{device}/#')
    expect([send('plant/a/set', 'ON'), reasons]).toEqual([[], ['unrelatedMessage']])
  })
})

describe('SenML', () => {
  it.each<Case>([
    { name: 'records by name', payload: [{ n: 'h', v: 64 }], want: [['edge-a', 0, _, 64]] },
    {
      name: 'records with the base time and base value in effect',
      payload: [
        { bt: SECONDS - 10, bv: 20, n: 't', v: 1.5 },
        { n: 'h', v: 43 },
        { n: 't', t: 2.5, v: 2 },
        { bt: SECONDS, bv: 0, n: 't', v: 3 },
      ],
      want: [
        ['edge-a', -10, 21.5, 63],
        ['edge-a', -7.5, 22, _],
        ['edge-a', 0, 3, _],
      ],
    },
    {
      name: 'a base value without a value',
      payload: [{ bv: 20 }, { n: 't' }, { n: 'h', v: 1 }],
      want: [['edge-a', 0, 20, 21]],
    },
    { name: 'relative times', payload: [{ n: 't', t: -5, v: 1 }], want: [['edge-a', -5, 1, _]] },
    {
      name: 'base names as devices',
      payload: [{ bn: 'urn:dev:a:' }, { n: 't', v: 1 }, { bn: 'b/', n: 't', v: 2 }, { n: 'h', vb: false }],
      fields: { device: 'bn' },
      want: [
        ['urn:dev:a', 0, 1, _],
        ['b', 0, 2, 0],
      ],
    },
    {
      name: 'full names',
      payload: [
        { bn: '/3303/0/', n: '5700', v: 1 },
        { bn: '/3304/0/', n: '5700', v: 2 },
      ],
      fields: {
        properties: [
          { name: 't', field: '/3303/0/5700' },
          { name: 'h', field: '/3304/0/5700' },
        ],
      },
      want: [['edge-a', 0, 1, 2]],
    },
    {
      name: 'strings and sums',
      payload: [
        { n: 't', vs: 'on' },
        { n: 'h', bs: 10, s: 1 },
      ],
      want: [['edge-a', 0, 1, 11]],
    },
    {
      name: 'a repeated record as two readings',
      payload: [
        { n: 't', v: 1 },
        { n: 't', v: 2 },
      ],
      want: [
        ['edge-a', 0, 1, _],
        ['edge-a', 0, 2, _],
      ],
    },
    ...[{ bver: 11 }, { scale_: 2 }, { bt: 'now' }].map((more) => ({
      name: `nothing from a pack with ${JSON.stringify(more)}`,
      payload: [{ n: 't', v: 1, ...more }],
      want: [],
      reasons: ['invalidPayload'],
    })),
    {
      name: 'nothing from a JSON object',
      payload: { t: 1 },
      fields: { format: 'SenML' },
      want: [],
      reasons: ['invalidPayload'],
    },
  ])('reads $name', check)

  it.each([
    { t: -5, isQueued: true },
    { t: SECONDS - 5, isQueued: undefined },
  ])('marks a queued record as undated unless its time is absolute: $t', ({ t, isQueued }) => {
    const rows: SensorRow[] = []
    const intake = new Intake(makeSensor(one), 'edge-a', (row) => rows.push(row))
    const payload = toPayloadBytes([{ n: 't', t, v: 1 }])
    intake.take({ topic: 'traffic/a/minute', payload, arrivedMs: ARRIVED, queuedSinceMs: ARRIVED - 1000 })
    expect(rows.map((row) => row.isQueued)).toEqual([isQueued])
  })
})

describe('line protocol', () => {
  it.each<Case>([
    { name: 'integers', payload: 'm t=-3i,h=4u', want: [['edge-a', 0, -3, 4]] },
    {
      name: 'a multi-line string',
      payload: 'm t=1,log="a\nm t=99\nb"\nm h=2',
      want: [
        ['edge-a', 0, 1, _],
        ['edge-a', 0, _, 2],
      ],
    },
    { name: 'booleans', payload: 'm t=T,h=FALSE', want: [['edge-a', 0, 1, 0]] },
    ...['', '000', '000000', '000000000'].map((zeros) => ({
      name: `a timestamp with ${zeros.length} sub-second digits`,
      payload: `m t=1e1 ${SECONDS - 5}${zeros}`,
      want: [['edge-a', -5, 10, _]],
    })),
    {
      name: 'escapes',
      payload: String.raw`my\ m\,x,the\ id=a\ b\,c\=d note="x, \"t=9\" \\",oil\ t=1,h="2"`,
      fields: {
        device: 'tags.the id',
        properties: [{ name: 't', field: '[name=my m,x].fields.oil t' }, { name: 'h' }],
      },
      want: [['a b,c=d', 0, 1, 2]],
    },
    {
      name: 'several lines, skipping comments and invalid lines',
      payload: 'm,id=a t="open\n# note\r\nm,id=a t=1,h=NaN\r\n\nm,id=b t=2 noon\nm,id=b t=3\ncpu idle=9\n',
      fields: { device: 'tags.id' },
      want: [
        ['a', 0, 1, _],
        ['b', 0, 3, _],
      ],
      reasons: ['invalidPayload', 'invalidPayload', 'invalidValue', 'unrelatedMessage'],
    },
    {
      name: 'nothing from JSON if format is Influx',
      payload: { t: 1 },
      fields: { format: 'Influx' },
      want: [],
      reasons: ['invalidPayload'],
    },
  ])('reads $name', check)
})

describe('timestamps without an offset', () => {
  const readTime = (Time: string, timeZone?: string, arrivedMs = ARRIVED) => {
    const reader = createRecordingReader({ ...one, timestamp: 'Time', timeZone }, 'plant')
    return { ...reader, timeMs: reader.send('plant', { Time, t: 1 }, { arrivedMs })[0]?.timeMs }
  }

  it.each([
    ['2026-12-22T05:00:00', 'America/Denver'],
    ['2026-12-22T13:00:00', 'Europe/Berlin'],
    ['2026-12-22T12:00:00', 'UTC'],
    ['2026-12-22T12:00:00Z', 'Europe/Berlin'],
    ['2026-12-22T13:00:00+01:00', undefined],
  ])('reads %s in %s without a warning', (time, zone) => {
    const { timeMs, warning } = readTime(time, zone)
    expect([timeMs, warning()]).toEqual([ARRIVED, undefined])
  })

  it.each([0, 1])(
    'uses the arrival time (%i:30 UTC) to resolve the repeated daylight saving hour',
    (hour) => {
      const timeMs = Date.UTC(2026, 9, 25, hour, 30)
      expect(readTime('2026-10-25T02:30:00', 'Europe/Berlin', timeMs + 2000).timeMs).toBe(timeMs)
    },
  )

  it('assumes UTC, and keeps a warning active for an hour if a timestamp suggests another time zone', () => {
    const { timeMs, warning } = readTime('2026-12-22T05:00:00')
    expect(timeMs).toBe(ARRIVED - 7 * 3_600_000)
    expect(warning()).toBe('times in field Time have no offset and are read as UTC: set timeZone')
    expect(warning(ARRIVED + 3_600_000)).toBeUndefined()
  })

  it('assumes UTC without a warning for a UTC device, even when it sends a backlog', () => {
    const intake = new Intake(makeSensor({ ...one, timestamp: 'Time' }), 'edge-a', () => {})
    for (const Time of ['2026-12-22T11:59:30', '2026-12-22T11:00:00'])
      intake.take({ topic: 'traffic/a/minute', payload: toPayloadBytes({ Time, t: 1 }), arrivedMs: ARRIVED })
    expect([intake.guessed, intake.getProblem(ARRIVED)?.message]).toEqual([{ assumedUtc: 2 }, undefined])
  })

  it('reports an unknown time zone', () => {
    expect(readTime('2026-12-22T12:00:00', 'Europe/Atlantis').details).toEqual([
      'timeZone Europe/Atlantis is unknown: use an IANA name, such as Europe/Berlin',
    ])
  })
})

describe('different quantities in one column', () => {
  const edgex = (resourceName: string) => ({ readings: [{ resourceName, value: '1' }] })
  it.each([
    { field: 'readings.0.value', payloads: [edgex('t'), edgex('secret')], want: '[resourceName=NAME]' },
    { field: '0.v', payloads: [[{ n: 't', v: 1 }], [{ n: 'secret', v: 1 }]], want: 'the SenML name' },
    {
      field: 't',
      payloads: [[{ bn: 'a/', n: 't', v: 1 }], [{ bn: 'secret/', n: 't', v: 1 }]],
      want: 'set device to bn',
    },
    { field: 'value', payloads: ['t value=1', 'secret value=1'], want: '[name=MEASUREMENT]' },
  ])(
    'warns when field $field receives values from different sources',
    ({ field, payloads: [first, second], want }) => {
      const { send, warning } = createRecordingReader(
        { properties: [{ name: 't', field }] },
        'plant/{device}',
      )
      send('plant/a', first)
      send('plant/a', first)
      send('plant/b', second)
      expect(warning()).toBeUndefined()
      expect(send('plant/a', second)).toHaveLength(1)
      expect(warning()).toContain(want)
      expect(warning()).not.toContain('secret')
    },
  )

  it('warns when a wildcard topic matches unrelated entities', () => {
    const { send, warning } = createRecordingReader(
      { properties: [{ name: 'temperature' }] },
      'homeassistant/sensor/{device}/state',
    )
    send('homeassistant/sensor/kitchen_temperature/state', '21.5')
    send('homeassistant/sensor/cellar_temperature/state', '12')
    expect(warning()).toBeUndefined()
    send('homeassistant/sensor/oven_power/state', '2300')
    expect(warning()).toContain('put {property} in place of {device}')
  })
})

describe('batches', () => {
  type Row = { readonly t: number | null; readonly ms: number }
  const writers: Record<string, (rows: Row[]) => unknown> = {
    JSON: (rows) => rows.map(({ t }) => ({ t: t ?? 'nan' })),
    SenML: (rows) => rows.map(({ t, ms }) => ({ n: 't', t: ms / 1000, v: t ?? 'nan' })),
    Influx: (rows) => rows.map(({ t, ms }) => `m t=${t ?? 'NaN'} ${ms}`).join('\n'),
  }

  it.each(Object.entries(writers))('reads or counts every entry of a %s batch', async (_name, write) => {
    const row = fc.record({ t: fc.option(fc.integer()), ms: fc.integer({ min: ARRIVED - 5, max: ARRIVED }) })
    const { send, reasons } = createRecordingReader(one, 'plant')
    await fc.assert(
      fc.property(fc.array(row, { minLength: 1 }), (rows) => {
        reasons.length = 0
        const values = send('plant', write(rows)).map(({ values: [t] }) => t)
        expect([...values, ...reasons.map(() => null)].toSorted()).toEqual(rows.map(({ t }) => t).toSorted())
      }),
    )
  })

  it.each(Object.entries(writers))('accepts a %s batch larger than 64 KiB', (_name, write) => {
    const rows = Array.from({ length: 6000 }, (_row, t) => ({ t: 1e6 + t, ms: ARRIVED - t }))
    expect(createRecordingReader(one, 'plant').send('plant', write(rows))).toHaveLength(6000)
  })

  // A quadratic scan of any of these would run into the test's timeout.
  it.each([
    ['{', '"\\'],
    ['[', '['],
    ['m', ' '],
    ['m', ',a=b'],
    ['m t="', '\\"'],
    ['m t=1 ', '1'],
    ['m', '\\'],
    ['', '1'],
    ['[', '{},'],
  ])('rejects a megabyte of %s%s without a quadratic scan', (start, unit) => {
    const { send, reasons } = createRecordingReader(one, 'plant')
    const payload = start + unit.repeat(1e6 / unit.length) + (unit === '{},' ? '{}]' : 'x')
    expect([send('plant', payload), reasons]).toEqual([[], ['invalidPayload']])
  })
})
