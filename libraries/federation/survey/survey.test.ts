import { describe, expect, it } from 'vitest'

import { Random } from '#training/random.ts'

import { toFixedPoint, ratio, SCALE_BITS } from './fixed-point.ts'
import { summarize, type Summary } from './summary.ts'
import { SurveyAggregator } from './aggregator.ts'

const PLAIN = { minimum: 2, columns: 2, columnOf: (value: number) => value, classes: 2 }

function toSamples(rows: readonly (readonly [number, number, number])[]) {
  return {
    x: Float32Array.from(rows.flatMap(([a, b]) => [a, b])),
    y: Int32Array.from(rows, ([, , label]) => label),
    count: rows.length,
  }
}

describe('data survey', () => {
  it('computes count, mean and spread per column, ignoring missing values', () => {
    const rows = [
      [1, 10, 0],
      [3, NaN, 1],
      [5, 30, 1],
      [3, 20, 1],
    ] as const
    expect(summarize(toSamples(rows), PLAIN)).toEqual({
      samples: 4,
      columns: [
        { count: 4, mean: 3, squares: 8, missing: 0 },
        { count: 3, mean: 20, squares: 200, missing: 1 },
      ],
      classes: [1, 3],
    })
  })

  it('omits data sets and columns that have too few samples', () => {
    const rows = [
      [1, 10, 0],
      [3, NaN, 1],
    ] as const
    expect(summarize(toSamples(rows), { ...PLAIN, minimum: 3 })).toEqual({
      samples: 0,
      columns: [],
      classes: [],
    })
    expect(summarize(toSamples(rows), PLAIN).columns[1]).toEqual({
      count: 0,
      mean: 0,
      squares: 0,
      missing: 0,
    })
  })

  it('pools all values that map to the same column', () => {
    const both = { ...PLAIN, columns: 1, columnOf: () => 0 }
    const rows = [
      [1, 2, 0],
      [5, 6, 0],
      [3, 4, 0],
    ] as const
    expect(summarize(toSamples(rows), both).columns).toEqual([
      { count: 6, mean: 3.5, squares: 17.5, missing: 0 },
    ])
  })

  it('matches centralized statistics and is bit-identical for any node order', () => {
    const random = new Random(7, 1)
    const rows = Array.from({ length: 300 }, () => {
      // The mean is large and the spread is small. A naive sum of squares would lose the spread.
      return [
        1e6 + random.below(1e6) / 1e6,
        (random.below(1e6) / 1e6) * 1e-3,
        random.below(1e6) / 1e6 < 0.3 ? 1 : 0,
      ] as const
    })
    const parts = [rows.slice(0, 20), rows.slice(20, 90), rows.slice(90)]
    const summaries = parts.map((part) => summarize(toSamples(part), PLAIN))
    const total = aggregate(summaries)
    expect(aggregate([2, 0, 1].map((place) => summaries[place]!))).toEqual(total)
    const whole = aggregate([summarize(toSamples(rows), PLAIN)])
    expect(total.classes).toEqual(whole.classes)
    for (const [index, { count, mean, deviation }] of total.columns.entries()) {
      const expected = whole.columns[index]!
      expect(count).toBe(300)
      expect(Math.abs(mean / expected.mean - 1)).toBeLessThan(1e-14)
      expect(Math.abs(deviation / expected.deviation - 1)).toBeLessThan(1e-9)
    }
  })

  it.each([1e-44, 7731.94, 3.4e38])('accepts and counts the coarse summary of the outlier %d', (outlier) => {
    const rows = [-outlier, outlier, -outlier].map((value, row) => [row, value, 0] as const)
    const summary = summarize(toSamples(rows), PLAIN)
    expect(new SurveyAggregator(2, 2).validate(summary)).toBeUndefined()
    expect(aggregate([summary, summary]).columns.map(({ coarseNodes }) => coarseNodes)).toEqual([
      undefined,
      2,
    ])
  })

  it('uses the magnitude of a sparse column only if no node has measured the column', () => {
    const withheld = { count: 0, mean: 0, squares: 0, missing: 0 }
    const sparse = { ...withheld, sparse: { count: 32, missing: 8, magnitude: 1000 } }
    const summaries = [
      [sparse, sparse],
      [{ count: 40, mean: 1013, squares: 40 * 81, missing: 0 }, withheld],
    ].map((columns) => ({ samples: 40, columns, classes: [20, 20] }))
    for (const ordered of [summaries, summaries.toReversed()])
      expect(aggregate(ordered).columns).toEqual([
        { count: 72, mean: 1013, deviation: 9, missing: 8 },
        { count: 32, mean: 0, deviation: 1000, missing: 8, coarseNodes: 1 },
      ])
  })

  it('rejects impossible summaries', () => {
    const total = new SurveyAggregator(1, 0)
    const summaryWith = (column: Partial<Summary['columns'][number]>): Summary => ({
      samples: 5,
      columns: [{ count: 5, mean: 0, squares: 1, missing: 0, ...column }],
      classes: [],
    })
    expect(total.validate(summaryWith({}))).toBeUndefined()
    expect(total.validate({ samples: 0, columns: [], classes: [] })).toBeUndefined()
    const sparse = { count: 5, missing: 0, magnitude: NaN }
    for (const column of [{ mean: NaN }, { mean: 1e39 }, { squares: -1 }, { squares: Infinity }, { sparse }])
      expect(total.validate(summaryWith(column))).toBe('it reports invalid statistics for column 1')
    expect(total.validate({ ...summaryWith({}), columns: [] })).toContain('0 columns')
    expect(total.validate({ ...summaryWith({}), classes: [5] })).toContain('1 classes')
  })
})

describe('toFixedPoint', () => {
  it.each([1, -2.5, 0.1, 1e-200, 3.4e38, -7e-45])('round-trips %d', (value) => {
    expect(ratio(toFixedPoint(value), 1n << SCALE_BITS)).toBe(value)
  })
})

function aggregate(summaries: readonly Summary[]) {
  const total = new SurveyAggregator(2, 2)
  for (const summary of summaries) total.add(summary)
  return total.statistics()
}

describe('label survey', () => {
  const summarizeLabels = (labels: number[], count: number): Summary =>
    summarize(
      { x: new Float32Array(count), y: Float32Array.from(labels), count },
      { ...PLAIN, columns: 0, classes: 0, labels: 1 },
    )

  it('pools all label values of all nodes in any order, without the ignored ones', () => {
    const summaries = [
      summarizeLabels([4e6, NaN, 4e6 + 2, 4e6 + 4], 4),
      summarizeLabels([4e6 + 6, 4e6 + 8, 4e6 + 10, 4e6 + 12], 4),
    ]
    for (const ordered of [summaries, summaries.toReversed()]) {
      const total = new SurveyAggregator(0, 0, 1)
      for (const summary of ordered) total.add(summary)
      const pooled = { count: 7, mean: 4e6 + 6, deviation: 4, missing: 1 }
      expect(total.statistics().labels).toEqual({ columns: [pooled] })
    }
  })

  it('withholds labels that come from too few samples, however many values they have', () => {
    expect(summarizeLabels([1, 2, 3, NaN, NaN, NaN], 2).labels?.columns).toMatchObject([
      { count: 0, mean: 0 },
    ])
  })

  it.each([
    { labels: undefined, says: "upgrade the training pod's image" },
    { labels: { columns: [{ count: 2, mean: NaN, squares: 0, missing: 0 }] }, says: 'invalid statistics' },
  ])('rejects a summary: $says', ({ labels, says }) => {
    expect(
      new SurveyAggregator(0, 0, 1).validate({ samples: 2, columns: [], classes: [], labels }),
    ).toContain(says)
  })
})
