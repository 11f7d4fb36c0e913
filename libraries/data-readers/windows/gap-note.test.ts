import { expect, it } from 'vitest'

import { type SampleSettings, buildSamples } from './samples.ts'

const HOUR = 3_600_000
const hours = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at)
const outage = [...hours(0, 20), ...hours(50, 70)]
const forecast = { window: { rows: 3, order: 'RowsFirst' }, ahead: 1, steps: 2 } as const

interface Case {
  what: string
  times: number[]
  groups?: number[]
  settings?: SampleSettings
  want?: number
}

it.each<Case>([
  { what: 'an outage', times: outage, want: 4 },
  { what: 'one missing row', times: hours(0, 40).filter((hour) => hour !== 9), want: 4 },
  { what: 'a forecast without a window', times: outage, settings: { ahead: 2 }, want: 2 },
  { what: 'a complete series', times: hours(0, 40) },
  { what: 'a series with jitter', times: hours(0, 40).map((hour) => hour + (hour % 3) / 20) },
  { what: 'events at arbitrary times', times: hours(0, 40).map((hour) => hour ** 2) },
  { what: 'a pause between two groups', times: outage, groups: outage.map((hour) => Number(hour > 30)) },
  { what: 'single rows', times: outage, settings: {} },
  {
    what: 'a gap that maximumGapSeconds allows',
    times: outage,
    settings: { ...forecast, window: { ...forecast.window, maximumGapSeconds: 1e6 } },
  },
])('notes samples that span missing rows: $what', ({ times, groups, settings = forecast, want }) => {
  const table = {
    featureColumns: ['load'],
    rows: times.length,
    features: Float32Array.from(times),
    labels: Float32Array.from(times),
    times: Float64Array.from(times, (hour) => hour * HOUR),
    ...(groups && { groups: Uint32Array.from(groups) }),
  }
  const notes = buildSamples(table, settings).notes ?? []
  expect(notes).toEqual(want ? [expect.stringMatching(`^${want} samples span .*maximumGapSeconds`)] : [])
})
