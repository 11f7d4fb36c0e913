import { describe, expect, it } from 'vitest'
import { sum } from '#util/sum.ts'
import { Random } from '#training/random.ts'
import type { Statistics } from '../wire/generated/tributary.ts'
import { countColumns } from './count.ts'
import { StatisticsRequest } from './request.ts'
import { decodeCounts, validateColumnStatistics } from './response.ts'
import { StatisticsAggregator, type StatisticsResult } from './summarize.ts'
import { isRevealing, suppressSmallCounts } from './suppress.ts'

type Columns = Record<string, readonly number[]>

const repeat = (value: number, times: number): number[] => new Array<number>(times).fill(value)
const range = (length: number): number[] => Array.from({ length }, (_, index) => index)

function respond(request: StatisticsRequest, columns: Columns, floor: number): Statistics {
  const rows = Object.values(columns)[0]?.length ?? 0
  return countColumns(request, { rows, getColumn: (name) => Float32Array.from(columns[name] ?? []) }, floor)
}

function summarize(
  request: StatisticsRequest,
  nodes: readonly (readonly [string, Columns])[],
  floor = 1,
): StatisticsResult {
  const aggregator = new StatisticsAggregator(request)
  for (const [zone, columns] of nodes) {
    const statistics = respond(request, columns, floor)
    expect(validateColumnStatistics(request, statistics)).toBeUndefined()
    aggregator.add({ zone, statistics })
  }
  return aggregator.summarize()
}

const BINNED = StatisticsRequest.parse({ columns: [{ name: 'x', binEdges: [10, 0, 5] }] })
const GROUPED = StatisticsRequest.parse({ ...BINNED, groupBy: { column: 'g', categories: ['a', 'b'] } })

describe('statistics over nodes', () => {
  it('equals pandas and numpy.histogram on the pooled rows', () => {
    const result = summarize(BINNED, [
      ['', { x: [-1, 0, 4, NaN] }],
      ['', { x: [5, 6, 9, 10, 11, NaN] }],
    ])
    expect(result).toMatchObject({ nodes: 2, rows: 10, suppressedRows: 0, suppressedShare: 0 })
    expect(result.zones).toBeUndefined()
    expect(result.columns).toEqual([
      {
        name: 'x',
        count: 8,
        missing: 2,
        mean: 5.5,
        deviation: expect.closeTo(4.44007722, 7) as number,
        binEdges: [0, 5, 10],
        histogram: [2, 4],
        below: 1,
        above: 1,
        suppressed: 0,
        quantiles: [
          { quantile: 0.25, value: 2.5 },
          { quantile: 0.5, value: 6.25 },
          { quantile: 0.75, value: 8.75 },
        ],
      },
    ])
  })

  it('puts a value that equals a decimal edge into the bin that starts there', () => {
    const request = StatisticsRequest.parse({ columns: [{ name: 'x', binEdges: [0, 0.1, 0.7, 0.9] }] })
    expect(summarize(request, [['', { x: [0.1, 0.7, 0.9] }]]).columns[0]?.histogram).toEqual([0, 1, 2])
  })

  it('gives no value for a quantile outside the bins', () => {
    const [column] = summarize(BINNED, [['', { x: [-5, -4, 1, 20] }]]).columns
    expect(column?.quantiles).toEqual([{ quantile: 0.25 }, { quantile: 0.5 }, { quantile: 0.75, value: 5 }])
  })

  it('counts categories, and undeclared values together, without a mean', () => {
    const request = StatisticsRequest.parse({ columns: [{ name: 'x', categories: ['a', 'b'] }] })
    expect(summarize(request, [['', { x: [0, 1, 1, 2, NaN] }]]).columns).toEqual([
      { name: 'x', categories: ['a', 'b'], count: 4, missing: 1, histogram: [1, 2], other: 1, suppressed: 0 },
    ])
  })

  it('keeps the deviation accurate when the mean is large', () => {
    const [column] = summarize(BINNED, [
      ['', { x: [16e6, 16e6 + 1] }],
      ['', { x: [16e6 + 2] }],
    ]).columns
    expect(column).toMatchObject({ mean: 16e6 + 1, deviation: 1 })
  })

  it('reports each group and zone, with missing and undeclared keys in a last group', () => {
    const result = summarize(GROUPED, [
      ['south', { x: [1, 2, 3, 4], g: [0, 1, 2, NaN] }],
      ['north', { x: [7], g: [0] }],
    ])
    const listGroups = ({ groups = [] }: Pick<StatisticsResult, 'groups'>) =>
      groups.map(({ category, rows, columns }) => [category, rows, columns[0]?.mean])
    expect(listGroups(result)).toEqual([
      ['a', 2, 4],
      ['b', 1, 2],
      [undefined, 2, 3.5],
    ])
    expect(result.zones?.map(({ zone, rows }) => [zone, rows])).toEqual([
      ['north', 1],
      ['south', 4],
    ])
    expect(result.zones?.map(listGroups)[0]).toEqual([
      ['a', 1, 7],
      ['b', 0, undefined],
    ])
  })

  it('counts the zones that do not fit, and keeps their rows in the total', () => {
    const result = summarize(
      BINNED,
      range(130).map((zone) => [`zone-${zone}`, { x: [1] }]),
    )
    expect([result.zones?.length, result.omittedZones, result.rows]).toEqual([100, 30, 130])
  })

  it('stays below the size limit of a Kubernetes object with the largest request', () => {
    const names = range(64).map(String)
    const request = StatisticsRequest.parse({
      columns: names.map((name) => ({ name, binEdges: range(129) })),
      groupBy: { column: 'g', categories: ['a', 'b'] },
    })
    const columns = Object.fromEntries([...names, 'g'].map((name) => [name, [0, 1, 2]]))
    const result = summarize(
      request,
      range(12).map((zone) => [`zone-${zone}`, columns]),
    )
    expect(JSON.stringify(result).length).toBeLessThan(1024 * 1024)
    expect(result.omittedZones).toBeGreaterThan(0)
  })
})

describe('suppression', () => {
  it.each([
    ['no small cell', [50, 10, 0], [50, 10, 0]],
    ['small cells that reach the floor together', [50, 6, 4], [50, 0, 0]],
    ['one small cell, which the total would reveal', [50, 20, 3], [43, 20, 0]],
    ['a largest cell that would become small', [12, 11, 3], [0, 11, 0]],
    ['only small cells', [2, 3], [0, 0]],
  ])('handles %s', (_name, counts, expected) => {
    expect(suppressSmallCounts(counts, 10)).toEqual(expected)
  })

  it.each([
    ['few values', range(9), true],
    ['ordinary values', range(10), false],
    ['a constant', repeat(3, 50), false],
    ['a rare flag', [...repeat(0, 500), 1, 1, 1], true],
    ['a common flag', [...repeat(0, 500), ...repeat(1, 10)], false],
    ['one outlier', [...range(100), 1e6], true],
  ])('decides whether the mean of %s would reveal a cell', (_name, values, expected) => {
    expect(isRevealing(Float32Array.from(values), 10)).toBe(expected)
  })

  it.each([
    ['cannot lower', 1, 10],
    ['can raise', 10, 1],
  ])("a request %s the profile's floor", (_name, minCellCount, floor) => {
    const statistics = respond({ ...BINNED, minCellCount }, { x: range(9) }, floor)
    expect(Object.keys(statistics.values)).toEqual(['rows'])
  })

  it('reports the suppressed share', () => {
    const result = summarize(
      BINNED,
      [
        ['', { x: [...repeat(1, 45), ...repeat(2, 47), 6, 7, 8] }],
        ['', { x: range(5) }],
      ],
      10,
    )
    expect(result).toMatchObject({ rows: 100, suppressedRows: 5, suppressedShare: 0.15 })
    expect(result.columns[0]).toMatchObject({ count: 95, histogram: [85, 0], suppressed: 10 })
  })

  it('gives no mean for a rare flag, which only the nodes without any would report', () => {
    const flags = (ones: number) => ['', { x: [...repeat(0, 100 - ones), ...repeat(1, ones)] }] as const
    const [column] = summarize(BINNED, [0, 3, 4].map(flags), 10).columns
    expect([column?.mean, column?.deviation, column?.withheldFromMean]).toEqual([undefined, undefined, 200])
  })

  it('gives no value for a quantile that may be among the suppressed values', () => {
    const x = [...repeat(1, 85), ...repeat(7, 9), ...repeat(20, 6)]
    const [column] = summarize({ ...BINNED, quantiles: [0.5, 0.9] }, [['', { x }]], 10).columns
    expect(column?.quantiles).toEqual([{ quantile: 0.5, value: 2.5 }, { quantile: 0.9 }])
  })

  it.each([
    ['withholds', 'a suppressed value follows from it', [7], 0],
    ['sends', 'no bin is suppressed', [], 240],
    ['sends', 'the visible bins have no known sum', [0.5, 7], 242],
  ])('%s the mean of a binned column if %s', (_verb, _name, more, summed) => {
    const request = StatisticsRequest.parse({ columns: [{ name: 'x', binEdges: [0, 1, 2, 3, 20] }] })
    const x = [...range(240).map((row) => row % 3), ...more]
    expect(decodeCounts(request, respond(request, { x }, 10)).groups[0]?.[0]?.summed).toBe(summed)
  })

  it('never sends a cell, group or remainder below the floor', () => {
    const random = new Random(36, 0)
    const floor = 5
    for (let run = 0; run < 300; run++) {
      const rows = floor + random.below(80)
      const draw = (scale: number) =>
        range(rows).map(() => Math.floor(scale * (random.below(1000) / 1000) ** 3))
      const { groups } = decodeCounts(GROUPED, respond(GROUPED, { x: draw(14), g: draw(3) }, floor))
      const columns = groups.flatMap((group) => group ?? [])
      const sizes = [
        rows - sum(columns.map(({ count }) => count)),
        ...columns.flatMap(({ count, summed, cells }) => [count, summed, count - sum(cells), ...cells]),
      ]
      expect(sizes.filter((size) => size !== 0 && size < floor)).toEqual([])
    }
  })
})

describe('validateColumnStatistics', () => {
  const withVector = (key: string, values: number[]): Statistics => {
    const valid = respond(BINNED, { x: range(10) }, 1)
    return { ...valid, values: { ...valid.values, [key]: { length: values.length, indices: [], values } } }
  }

  it.each([
    ['no statistics', undefined, 'has no statistics'],
    ['an unknown column', withVector('0.1', [0, 0, 0, 0, 0]), 'requested columns'],
    ['other bins', withVector('0.0', [10, 0, 10, 1, 1, 0, 10, 0]), 'requested columns'],
    ['a mean of NaN', withVector('0.0', [10, 0, 10, NaN, 1, 0, 5, 5, 0]), 'invalid'],
    ['a negative count', withVector('0.0', [10, 0, 10, 1, 1, -1, 5, 5, 0]), 'invalid'],
    ['more binned values than values', withVector('0.0', [10, 0, 10, 1, 1, 1, 5, 5, 0]), 'do not add up'],
    ['more values than rows', withVector('rows', [9]), 'do not add up'],
  ])('rejects %s', (_name, statistics, message) => {
    expect(validateColumnStatistics(BINNED, statistics)).toContain(message)
  })
})
