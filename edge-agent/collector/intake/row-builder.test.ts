import { beforeEach, describe, expect, it } from 'vitest'

import { RowBuilder, MAX_DEVICES } from './row-builder.ts'
import type { Row } from '../row.ts'
import { SensorState } from '../store/state.ts'
import { makeSensor } from '../testing/sensors.ts'

const NOON = Date.UTC(2026, 11, 22, 12)
const HOUR = 3_600_000

let rows: Row[]
beforeEach(() => {
  rows = []
})

function createBuilder(fields: object, state?: SensorState): RowBuilder {
  return new RowBuilder(makeSensor(fields), (row) => rows.push(row), state)
}

/** Simulates a restart: builds a new instance from the persisted state. */
function restart(fields: object, state: SensorState, second: number): RowBuilder {
  const stored = state.takeChanges().map(([key, json]) => [key, JSON.parse(json ?? '')] as const)
  const devices = createBuilder(fields, new SensorState(stored))
  devices.resume(NOON + second * 1000)
  return devices
}

/** Adds a reading with the value 1. Its timestamp is `second`, and it arrives at `arrived`. */
function arrive(devices: RowBuilder, arrived: number, second: number, queuedSince?: number) {
  const sinceMs = queuedSince === undefined ? undefined : NOON + queuedSince * 1000
  return devices.add(
    { device: 'a', timeMs: NOON + second * 1000, values: [1] },
    NOON + arrived * 1000,
    sinceMs,
  )
}

/** Adds readings that arrive without delay. */
function addReadings(
  devices: RowBuilder,
  ...readings: [seconds: number, ...values: (number | undefined)[]][]
) {
  return readings.map(([seconds, ...values]) => {
    const timeMs = NOON + seconds * 1000
    return devices.add({ device: 'a', timeMs, values }, timeMs)
  })
}

const emittedRows = () => rows.map(({ timeMs, values }) => [(timeMs - NOON) / 1000, ...values])

describe('a sensor without stepSeconds', () => {
  it('emits a row per reading and fills missing values with defaults', () => {
    addReadings(createBuilder({ properties: [{ name: 'a' }, { name: 'b' }, { name: 'c', default: 9 }] }), [
      1,
      5,
      undefined,
      undefined,
    ])
    expect(rows).toEqual([{ sensor: 'segments', device: 'a', timeMs: NOON + 1000, values: [5, null, 9] }])
  })

  it('suppresses single outliers with a running median', () => {
    addReadings(
      createBuilder({ properties: [{ name: 'a', median: 3 }] }),
      [1, 4],
      [2, 6],
      [3, 900],
      [4, 5],
      [5, 5],
    )
    expect(emittedRows()).toEqual([
      [1, 4],
      [2, 5],
      [3, 6],
      [4, 6],
      [5, 5],
    ])
  })
})

describe('a sensor with stepSeconds', () => {
  const minutes = { stepSeconds: 60 }

  it.each([
    { aggregate: 'Mean', want: 4 },
    { aggregate: 'Minimum', want: 1 },
    { aggregate: 'Maximum', want: 9 },
    { aggregate: 'Sum', want: 12 },
    { aggregate: 'Last', want: 2 },
  ])('emits one row per step with aggregate $aggregate', ({ aggregate, want }) => {
    const devices = createBuilder({ ...minutes, properties: [{ name: 'a', aggregate }] })
    addReadings(devices, [61, 1], [70, 9], [119, 2], [120, 100])
    expect(emittedRows()).toEqual([[60, want]])
  })

  it('closes a step five seconds after its end but still merges new late readings', () => {
    const devices = createBuilder(minutes)
    addReadings(devices, [1, 5])
    devices.closeDueSteps(NOON + 64_999)
    expect(emittedRows()).toEqual([])
    devices.closeDueSteps(NOON + 65_000)
    expect(emittedRows()).toEqual([[0, 5]])
    expect([arrive(devices, 66, 1), arrive(devices, 66, 59)]).toEqual(['late', 'taken'])
    devices.closeDueSteps(NOON + HOUR)
    expect(emittedRows()).toEqual([
      [0, 5],
      [0, 3],
    ])
  })

  it("keeps accepting readings when the node's clock jumps ahead or back", () => {
    const devices = createBuilder(minutes)
    expect(addReadings(devices, [61, 1], [59, 2], [7200, 3], [120, 4], [180, 5])).toEqual([
      'taken',
      'taken',
      'taken',
      'taken',
      'taken',
    ])
    expect(emittedRows()).toEqual([
      [0, 2],
      [60, 1],
      [7200, 3],
      [120, 4],
    ])
  })

  it('resumes an open step after a restart, even if the properties changed', () => {
    const sum = { name: 'a', aggregate: 'Sum' }
    const state = new SensorState()
    const before = createBuilder({ ...minutes, properties: [sum, { name: 'gone' }] }, state)
    addReadings(before, [1, 5, 1], [61, 7, 1])
    const after = restart({ ...minutes, properties: [{ name: 'new' }, sum] }, state, 90)
    addReadings(after, [100, undefined, 3], [120, 1, 1])
    expect(emittedRows()).toEqual([
      [0, 5, 1],
      [60, null, 10],
    ])
  })

  it('uses the default for a property that no message in the step contains', () => {
    const devices = createBuilder({ ...minutes, properties: [{ name: 'a' }, { name: 'b', default: 1 }] })
    addReadings(devices, [1, 2, undefined], [2, 4, undefined], [61, 1, 1])
    expect(emittedRows()).toEqual([[0, 3, 1]])
  })
})

describe('a step that sums ten readings', () => {
  const sums = { stepSeconds: 10, properties: [{ name: 'n', aggregate: 'Sum' }] }
  /** The latest row of each step, which is what the store keeps. */
  const stored = () => [...new Map(rows.map(({ timeMs, values }) => [timeMs, values[0]])).values()]

  it.each([
    { name: 'a clock that is 20 s behind', arrival: (second: number) => second + 20, rows: 30 },
    { name: 'a clock that is 50 s ahead', arrival: (second: number) => second - 50, rows: 30 },
    {
      name: 'a gateway that flushes every 10 s',
      arrival: (second: number) => Math.ceil((second - 7) / 10) * 10 + 7,
      rows: 30,
    },
    {
      name: 'a backlog before live readings',
      arrival: (second: number) => (second < 25 ? second : Math.max(second, 215)),
      rows: 31,
    },
    {
      name: 'a backlog after live readings',
      arrival: (second: number) => (second < 25 || second >= 215 ? second : 238),
      rows: 32,
    },
  ])('includes every reading despite $name', ({ arrival, rows: count }) => {
    const devices = createBuilder(sums)
    const seconds = Array.from({ length: 300 }, (_, second) => second)
    for (let now = -50; now < 340; now++) {
      devices.closeDueSteps(NOON + now * 1000)
      for (const second of seconds.filter((one) => arrival(one) === now)) arrive(devices, now, second)
    }
    expect(stored()).toEqual(Array.from({ length: 30 }, () => 10))
    expect(rows).toHaveLength(count)
  })

  it("closes five seconds after its end if the device goes silent (measured on the device's clock)", () => {
    const devices = createBuilder(sums)
    arrive(devices, 23, 3)
    devices.closeDueSteps(NOON + 34_999)
    expect(emittedRows()).toEqual([])
    devices.closeDueSteps(NOON + 35_000)
    expect(emittedRows()).toEqual([[0, 1]])
  })

  it('closes immediately when the source reports the step as complete', () => {
    const reading = { device: 'a', timeMs: NOON + 9_000, values: [1], completeUntilMs: NOON + 10_000 }
    createBuilder(sums).add(reading, NOON + 10_100)
    expect(rows).toMatchObject([{ timeMs: NOON, values: [1], heardMs: NOON + 10_100 }])
  })

  it('accepts late readings after a restart', () => {
    const state = new SensorState()
    const before = createBuilder(sums, state)
    arrive(before, 1, 1)
    before.closeDueSteps(NOON + 15_000)
    const after = restart(sums, state, 20)
    arrive(after, 20, 2)
    after.closeDueSteps(NOON + HOUR)
    expect(stored()).toEqual([2])
  })

  it.each([
    { outage: 'within the step', since: 21, now: 29, outcome: 'taken' },
    { outage: 'of a few seconds', since: 18, now: 22, outcome: 'taken' },
    { outage: 'over several steps', since: 5, now: 22, outcome: 'unknownTime' },
  ])(
    'handles queued readings that have no timestamp (outcome: $outcome, outage: $outage)',
    ({ since, now, outcome }) => {
      const devices = createBuilder(sums)
      expect(arrive(devices, now, now, since)).toBe(outcome)
      devices.closeDueSteps(NOON + HOUR)
      expect(rows.map(({ isQueued }) => isQueued)).toEqual(outcome === 'taken' ? [true] : [])
    },
  )
})

describe('a value with carryForwardSeconds', () => {
  const properties = [{ name: 'a' }, { name: 'set', carryForwardSeconds: 120, default: -1 }]

  it.each([{}, { stepSeconds: 60 }])(
    'is carried forward until it expires, even across a restart: %o',
    (steps) => {
      const state = new SensorState()
      addReadings(createBuilder({ ...steps, properties }, state), [0, 1, 20], [60, 2, undefined])
      const devices = restart({ ...steps, properties }, state, 70)
      addReadings(devices, [120, undefined, undefined], [180, 4, undefined], [240, 5, 21])
      devices.closeDueSteps(NOON + HOUR)
      expect(emittedRows()).toEqual([
        [0, 1, 20],
        [60, 2, 20],
        [120, null, 20],
        [180, 4, -1],
        [240, 5, 21],
      ])
    },
  )

  it('is not carried into an earlier row', () => {
    const devices = createBuilder({ properties })
    addReadings(devices, [50, 1, 20])
    arrive(devices, 51, 40)
    expect(emittedRows().at(-1)).toEqual([40, 1, -1])
  })

  it('can come from a retained MQTT message, and keeps its age when that message is resent', () => {
    const devices = createBuilder({ properties })
    for (const second of [0, 100]) {
      const timeMs = NOON + second * 1000
      devices.addRetained({ device: 'a', timeMs, values: [9, 20] }, timeMs, true)
    }
    addReadings(devices, [110, undefined, undefined], [130, 1, undefined])
    expect(emittedRows()).toEqual([
      [110, null, 20],
      [130, 1, -1],
    ])
    expect(devices.carriedValues).toBe(1)
  })
})

describe('timestamp limits', () => {
  it.each([
    { name: 'more than a minute ahead', timeMs: NOON + 60_001, want: 'future' },
    { name: 'a minute ahead', timeMs: NOON + 60_000, want: 'taken' },
    { name: 'older than the retention period', timeMs: NOON - HOUR - 1, want: 'tooOld' },
    { name: 'exactly as old as the retention period', timeMs: NOON - HOUR, want: 'taken' },
  ])('returns $want for a reading that is $name', ({ timeMs, want }) => {
    const devices = createBuilder({ retentionSeconds: 3600 })
    expect(devices.add({ device: 'a', timeMs, values: [1] }, NOON)).toBe(want)
    expect(rows).toHaveLength(want === 'taken' ? 1 : 0)
  })
})

it('evicts a device that has been silent for an hour when the device limit is reached', () => {
  const devices = createBuilder({ stepSeconds: 600 })
  const add = (device: string, nowMs: number) => devices.add({ device, timeMs: nowMs, values: [1] }, nowMs)
  for (let number = 0; number < MAX_DEVICES; number++) add(`d${number}`, NOON)
  expect(add('another', NOON + 1)).toBe('tooManyDevices')
  expect(add('d0', NOON + 1)).toBe('taken')
  expect(devices.count(NOON + 1)).toBe(MAX_DEVICES)
  expect(add('another', NOON + HOUR)).toBe('taken')
  expect(rows.map(({ device }) => device)).toEqual(['d1'])
  expect(devices.count(NOON + HOUR)).toBe(2)
})
