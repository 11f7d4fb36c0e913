import { beforeEach, describe, expect, it } from 'vitest'

import { Devices, MAXIMUM_DEVICES } from './devices.ts'
import type { Row } from './row.ts'
import { sensorOf } from './testing/sensors.ts'

const NOON = Date.UTC(2026, 11, 22, 12)
const HOUR = 3_600_000

let rows: Row[]
beforeEach(() => {
  rows = []
})

function devicesOf(fields: object): Devices {
  return new Devices(sensorOf(fields), (row) => rows.push(row))
}

/** Readings that arrive when they are made. */
function hear(devices: Devices, ...readings: [seconds: number, ...values: (number | undefined)[]][]) {
  return readings.map(([seconds, ...values]) => {
    const timeMs = NOON + seconds * 1000
    return devices.add({ device: 'a', timeMs, values }, timeMs)
  })
}

const made = () => rows.map(({ timeMs, values }) => [(timeMs - NOON) / 1000, ...values])

describe('a sensor without steps', () => {
  it('has a row for each reading, with defaults where a value is missing', () => {
    hear(devicesOf({ properties: [{ name: 'a' }, { name: 'b' }, { name: 'c', default: 9 }] }), [
      1,
      5,
      undefined,
      undefined,
    ])
    expect(rows).toEqual([{ sensor: 'segments', device: 'a', timeMs: NOON + 1000, values: [5, null, 9] }])
  })

  it('has medians, which single wrong values do not move', () => {
    hear(devicesOf({ properties: [{ name: 'a', median: 3 }] }), [1, 4], [2, 6], [3, 900], [4, 5], [5, 5])
    expect(made()).toEqual([
      [1, 4],
      [2, 5],
      [3, 6],
      [4, 6],
      [5, 5],
    ])
  })
})

describe('a sensor with steps', () => {
  const minutes = { stepSeconds: 60 }

  it.each([
    { aggregate: 'Mean', want: 4 },
    { aggregate: 'Minimum', want: 1 },
    { aggregate: 'Maximum', want: 9 },
    { aggregate: 'Sum', want: 12 },
    { aggregate: 'Last', want: 2 },
  ])('has one row a step: $aggregate', ({ aggregate, want }) => {
    const devices = devicesOf({ ...minutes, properties: [{ name: 'a', aggregate }] })
    hear(devices, [61, 1], [70, 9], [119, 2], [120, 100])
    expect(made()).toEqual([[60, want]])
  })

  it('ends a step five seconds after its end, and drops what comes later', () => {
    const devices = devicesOf(minutes)
    hear(devices, [1, 5])
    devices.endSteps(NOON + 64_999)
    expect(made()).toEqual([])
    devices.endSteps(NOON + 65_000)
    expect(made()).toEqual([[0, 5]])
    expect(devices.add({ device: 'a', timeMs: NOON + 59_000, values: [7] }, NOON + 66_000)).toBe('late')
    devices.endSteps(NOON + HOUR)
    expect(made()).toEqual([[0, 5]])
  })

  it('goes on where the clock of the node was ahead, and where it went back a little drops readings', () => {
    const devices = devicesOf(minutes)
    expect(hear(devices, [61, 1], [59, 2], [7200, 3], [120, 4], [180, 5])).toEqual([
      'taken',
      'late',
      'taken',
      'taken',
      'taken',
    ])
    expect(made()).toEqual([
      [60, 1],
      [7200, 3],
      [120, 4],
    ])
  })

  it('goes on after a restart with a step that has begun, also with other properties', () => {
    const sum = { name: 'a', aggregate: 'Sum' }
    const before = devicesOf({ ...minutes, properties: [sum, { name: 'gone' }] })
    hear(before, [1, 5, 1], [61, 7, 1])
    const after = devicesOf({ ...minutes, properties: [{ name: 'new' }, sum] })
    after.resume(before.begunSteps(), NOON + 90_000)
    hear(after, [100, undefined, 3], [120, 1, 1])
    expect(made()).toEqual([
      [0, 5, 1],
      [60, null, 10],
    ])
  })

  it('fills a value that no message of the step has', () => {
    const devices = devicesOf({ ...minutes, properties: [{ name: 'a' }, { name: 'b', default: 1 }] })
    hear(devices, [1, 2, undefined], [2, 4, undefined], [61, 1, 1])
    expect(made()).toEqual([[0, 3, 1]])
  })
})

describe('a reading whose time cannot be', () => {
  it.each([
    { name: 'more than a minute ahead', timeMs: NOON + 60_001, want: 'late' },
    { name: 'a minute ahead', timeMs: NOON + 60_000, want: 'taken' },
    { name: 'older than what is kept', timeMs: NOON - HOUR - 1, want: 'late' },
    { name: 'as old as what is kept', timeMs: NOON - HOUR, want: 'taken' },
  ])('$name: $want', ({ timeMs, want }) => {
    const devices = devicesOf({ retentionSeconds: 3600 })
    expect(devices.add({ device: 'a', timeMs, values: [1] }, NOON)).toBe(want)
    expect(rows).toHaveLength(want === 'taken' ? 1 : 0)
  })
})

it('there is room for so many devices; one that was silent for an hour makes room', () => {
  const devices = devicesOf({ stepSeconds: 600 })
  const add = (device: string, nowMs: number) => devices.add({ device, timeMs: nowMs, values: [1] }, nowMs)
  for (let number = 0; number < MAXIMUM_DEVICES; number++) add(`d${number}`, NOON)
  expect(add('another', NOON + 1)).toBe('dropped')
  expect(add('d0', NOON + 1)).toBe('taken')
  expect(devices.count(NOON + 1)).toBe(MAXIMUM_DEVICES)
  expect(add('another', NOON + HOUR)).toBe('taken')
  expect(rows.map(({ device }) => device)).toEqual(['d1'])
  expect(devices.count(NOON + HOUR)).toBe(2)
})
