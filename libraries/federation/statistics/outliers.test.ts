import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { countColumns } from './count.ts'
import { StatisticsRequest } from './request.ts'
import { StatisticsAggregator, type StatisticsResult } from './summarize.ts'
import { isRevealing } from './suppress.ts'
import { drawColumn, drawWithOutliers, ORDINARY, OUTLIERS, recovers, SEEDS } from './testing/columns.ts'

const PLAIN = { columns: [{ name: 'x' }] }
const BINNED = { columns: [{ name: 'x', binEdges: Array.from({ length: 129 }, (_, edge) => edge / 2) }] }

const repeat = (value: number, times: number): number[] => new Array<number>(times).fill(value)
const range = (length: number): number[] => Array.from({ length }, (_, index) => index)

function publish(task: object, x: ArrayLike<number>, { floor = 10, g = [0] } = {}): StatisticsResult {
  const request = StatisticsRequest.parse(task)
  const source = { rows: x.length, getColumn: (name: string) => Float32Array.from(name === 'x' ? x : g) }
  const aggregator = new StatisticsAggregator(request)
  aggregator.add({ statistics: countColumns(request, source, floor) })
  return aggregator.summarize()
}

describe('up to nine outliers', () => {
  it.each([
    ['two equal outliers', [...range(100), 4321.5, 4321.5], 10, true],
    ['two different outliers', [...range(100), 4321.5, 3000], 10, true],
    ['nine outliers in 20 rows', [...range(11), ...repeat(4321.5, 9)], 10, true],
    ['ten equal values', [...range(100), ...repeat(4321.5, 10)], 10, false],
    ['ten equal values, with a higher floor', [...range(100), ...repeat(4321.5, 10)], 11, false],
    ['two equal values, with a floor of 2', [...range(100), 4321.5, 4321.5], 2, false],
    ['far values that have little of the spread', [...range(5000).map((row) => row % 10), 99, 99], 10, false],
  ])('decides about %s', (_name, values, floor, expected) => {
    expect(isRevealing(Float32Array.from(values), floor)).toBe(expected)
  })

  it('can be recovered without the rule', async () => {
    await fc.assert(
      fc.property(OUTLIERS, (drawn) => {
        const { values, outliers } = drawWithOutliers({
          ...drawn,
          variation: 0,
          distance: 1e5 + drawn.distance,
        })
        const { count = 0, mean = 0, deviation = 0 } = publish(PLAIN, values, { floor: 1 }).columns[0] ?? {}
        expect(recovers(outliers, count, mean, (deviation ** 2 * (count - 1)) / count)).toBe(true)
      }),
    )
  })

  it('leave no trace of their value in a mean, a deviation, a histogram or a quantile', async () => {
    await fc.assert(
      fc.property(OUTLIERS, fc.constantFrom<object>(PLAIN, BINNED), (drawn, task) => {
        const result = publish(task, drawWithOutliers(drawn).values)
        expect(result.columns[0]).toMatchObject({ withheldFromMean: drawn.rows })
        expect(result).toEqual(publish(task, drawWithOutliers({ ...drawn, distance: 7e6 }).values))
      }),
      { numRuns: 300 },
    )
  })

  it('leave no trace in the results of their group or of all groups', async () => {
    const task = { ...PLAIN, groupBy: { column: 'g', categories: ['a', 'b'] } }
    await fc.assert(
      fc.property(OUTLIERS, (drawn) => {
        const g = [...repeat(0, drawn.rows), ...repeat(1, 300)]
        const [result, other] = [drawn.distance, 7e6].map((distance) =>
          publish(task, [...drawWithOutliers({ ...drawn, distance }).values, ...range(300)], { g }),
        )
        expect(result?.groups?.map(({ columns }) => columns[0]?.mean)).toEqual([undefined, 149.5])
        expect(result).toEqual(other)
      }),
    )
  })

  it('do not follow from subtracting the histogram, even if they have much less than 90 % of the spread', () => {
    const values = [...drawColumn('normal', 2000, 1), 170, 170]
    const wide = { columns: [{ name: 'x', binEdges: [0, 50, 100] }] }
    const withheld = [PLAIN, wide, BINNED].map((task) => publish(task, values).columns[0]?.withheldFromMean)
    expect(withheld).toEqual([undefined, undefined, 2002])
  })
})

describe.each(Object.keys(ORDINARY))('an ordinary column: %s', (kind) => {
  it.each([
    [20, 0.98],
    [50, 1],
    [200, 1],
  ])('keeps its mean with %d rows', async (rows, share) => {
    const kept = (await fc.sample(SEEDS, { numRuns: 200 })).filter(
      (seed) => !isRevealing(drawColumn(kind, rows, seed), 10),
    )
    expect(kept.length / 200).toBeGreaterThanOrEqual(share)
  })
})

it.each(['normal', 'uniform', 'small integers', 'a trend'])(
  'keeps the mean beside a fine histogram: %s',
  async (kind) => {
    await fc.assert(
      fc.property(SEEDS, (seed) => {
        expect(publish(BINNED, drawColumn(kind, 1000, seed)).columns[0]).toHaveProperty('mean')
      }),
      { numRuns: 10 },
    )
  },
)
