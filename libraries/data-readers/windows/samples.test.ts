import { describe, expect, it } from 'vitest'

import { type SampleSettings, buildSamples } from './samples.ts'
import { gatherInputs } from './inputs.ts'

const MINUTE = 60_000

/** Two roads, one row per minute. The second road misses a minute, and the last two rows are swapped. */
const rows = [
  { time: 0, road: 0, speed: 10, cars: 1 },
  { time: 0, road: 1, speed: 20, cars: 2 },
  { time: 1, road: 0, speed: 11, cars: 1 },
  { time: 1, road: 1, speed: 21, cars: 2 },
  { time: 2, road: 0, speed: 12, cars: 1 },
  { time: 3, road: 1, speed: 23, cars: 2 },
  { time: 4, road: 0, speed: 14, cars: 1 },
  { time: 3, road: 0, speed: 13, cars: 1 },
]
const table = {
  featureColumns: ['speed', 'cars'],
  rows: rows.length,
  features: Float32Array.from(rows.flatMap(({ speed, cars }) => [speed, cars])),
  labels: Float32Array.from(rows, ({ speed }) => speed),
  times: Float64Array.from(rows, ({ time }) => time * MINUTE),
  groups: Uint32Array.from(rows, ({ road }) => road),
}

const { times: _times, groups: _groups, ...plain } = table

function samples(settings: SampleSettings, changes: Partial<typeof table> = {}) {
  const samples = buildSamples({ ...table, ...changes }, settings)
  const { features: _rows, starts: _starts, labels, rows: count, ...others } = samples
  const features = gatherInputs(samples)
  const width = features.length / count
  return {
    ...others,
    x: Array.from({ length: count }, (_, row) => [...features.subarray(row * width, (row + 1) * width)]),
    y: [...labels],
  }
}

describe('buildSamples', () => {
  const window = { rows: 2, maximumGapSeconds: 60 }

  it.each([
    { order: 'RowsFirst', x: [10, 1, 11, 1], names: ['speed[-1]', 'cars[-1]', 'speed[0]', 'cars[0]'] },
    { order: 'ColumnsFirst', x: [10, 11, 1, 1], names: ['speed[-1]', 'speed[0]', 'cars[-1]', 'cars[0]'] },
  ] as const)('builds windows in $order order', ({ order, x, names }) => {
    const found = samples({ window: { ...window, order } })
    expect(found.x[0]).toEqual(x)
    expect(found.featureColumns).toEqual(names)
  })

  it('orders windows by time and never spans groups or gaps', () => {
    const { x, y, spans } = samples({ window: { ...window, order: 'RowsFirst' }, ahead: 1 })
    expect(x.map(([first]) => first)).toEqual([10, 11, 12])
    expect(y).toEqual([12, 13, 14])
    expect([...(spans ?? [])].map((time) => time / MINUTE)).toEqual([0, 2, 1, 3, 2, 4])
  })

  it('returns single rows, oldest first, if no window is set', () => {
    const { x, y } = samples({})
    expect(y).toEqual([10, 20, 11, 21, 12, 13, 23, 14])
    expect(x[7]).toEqual([14, 1])
  })

  it('bins labels into classes by labelLimits', () => {
    expect(samples({ labelLimits: [20, 12.5] }).y).toEqual([2, 0, 2, 0, 2, 1, 0, 1])
  })

  it('returns the rows unchanged without times, groups or windows', () => {
    expect(buildSamples(plain, {})).toEqual(plain)
  })

  it('uses row positions as times if there is no time column', () => {
    const { rows: count, spans } = buildSamples(plain, {
      window: { rows: 3, order: 'RowsFirst', everySeconds: 4 },
    })
    expect(count).toBe(2)
    expect([...(spans ?? [])]).toEqual([0, 2000, 4000, 6000])
  })
})

describe('buildSamples without any usable window', () => {
  it.each([
    { name: 'too few rows', changes: {}, rows: 9, want: 'there are 5 rows in the longest of 2 groups' },
    {
      name: 'several roads without groupBy',
      changes: { groups: new Uint32Array(8) },
      rows: 4,
      want: '3 rows have the same time as another row: name the columns that distinguish them in groupBy',
    },
    {
      name: 'gaps between rows',
      changes: { times: table.times.map((time) => time * 2) },
      rows: 2,
      want: '6 gaps are longer than window.maximumGapSeconds',
    },
  ])('explains the failure for $name', ({ changes, rows: count, want }) => {
    const window = { rows: count, order: 'RowsFirst', maximumGapSeconds: 60 } as const
    expect(() => samples({ window }, changes)).toThrow(want)
  })
})
