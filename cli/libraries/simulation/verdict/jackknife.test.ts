import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { sumBy } from '#util/sum.ts'
import { Random } from '#training/random.ts'
import { type Dependence, divideIntoBlocks, joinBlocks } from './blocks.ts'
import { type Estimate, listSubsets, subtract, toEstimate } from './jackknife.ts'

type Case = Record<'one' | 'other', number[]> & Record<'low' | 'high', number>
const SCIPY = JSON.parse(readFileSync(new URL('testdata/scipy.json', import.meta.url), 'utf8')) as Case[]

function estimateMean(blocks: readonly (readonly number[])[], finish = (mean: number) => mean): Estimate {
  const sums = blocks.map((block) => ({ sum: sumBy(block, (value) => value), count: block.length }))
  return toEstimate(
    listSubsets(sums).map((all) => finish(sumBy(all, ({ sum }) => sum) / sumBy(all, ({ count }) => count))),
  )
}

const estimateEach = (values: readonly number[]): Estimate => estimateMean(values.map((value) => [value]))

it.each(SCIPY)("equals SciPy's paired t interval for a mean (%#)", ({ one, other, low, high }) => {
  const sampling = { samples: 100, countsAnswers: false }
  const { value = NaN, margin = NaN } = subtract(estimateEach(one), estimateEach(other), sampling) ?? {}
  expect(value - margin).toBeCloseTo(low, 4)
  expect(value + margin).toBeCloseTo(high, 4)
})

it.each([
  ['two blocks', [1, 2], 100],
  ['19 samples', [1, 2, 3, 4], 19],
])('gives no interval for %s', (_, values, samples) => {
  const zero = estimateEach(values.map(() => 0))
  expect(subtract(estimateEach(values), zero, { samples, countsAnswers: false })).toEqual({
    value: estimateEach(values).value,
  })
})

// The exact binomial test gives p = 0.0625 for five, and 0.031 for six.
it.each([
  [5, false],
  [6, true],
])('finds that %i disagreements of 200, all one way, are clear: %s', (wins, isClear) => {
  const blocks = Array.from({ length: 20 }, (_, block) => [Number(block < wins), ...Array<number>(9).fill(0)])
  const zero = estimateMean(blocks.map((block) => block.map(() => 0)))
  const { value = 0, margin = 0 } =
    subtract(estimateMean(blocks), zero, { samples: 200, countsAnswers: true }) ?? {}
  expect(value > margin).toBe(isClear)
})

describe('coverage', () => {
  const TRIALS = 400
  const random = new Random(1)
  const uniform = (): number => random.below(2 ** 24) / 2 ** 24
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform())
  const draw = (length: number, get: (index: number) => number): number[] =>
    Array.from({ length }, (_, at) => get(at))

  interface Scenario extends Dependence {
    readonly truth: number
    readonly countsAnswers?: boolean
    readonly finish?: (mean: number) => number
    /** Returns each sample's score under both models. */
    readonly sample: () => [number[], number[]]
  }

  function measureCoverage({
    truth,
    sample,
    finish,
    countsAnswers = false,
    ...dependence
  }: Scenario): number {
    const covered = draw(TRIALS, () => {
      const scores = sample()
      const samples = scores[0].length
      const { blocks } = divideIntoBlocks(samples, dependence)
      const estimate = (values: number[]) =>
        estimateMean(
          blocks.map((block) => Array.from(block, (at) => values[at] ?? NaN)),
          finish,
        )
      const { value = NaN, margin = NaN } =
        subtract(estimate(scores[0]), estimate(scores[1]), { samples, countsAnswers }) ?? {}
      return Number(Math.abs(value - truth) <= margin)
    })
    return sumBy(covered, (each) => each) / TRIALS
  }

  const accuracies = (count: number, one: number, other: number): Scenario => ({
    truth: one - other,
    countsAnswers: true,
    sample: () => [draw(count, () => Number(uniform() < one)), draw(count, () => Number(uniform() < other))],
  })
  const patients: Scenario = {
    truth: 0,
    groups: Float64Array.from(draw(300, (at) => at % 12)),
    sample: () => {
      const effects = draw(12, normal)
      return [draw(300, (at) => (effects[at % 12] ?? 0) + normal()), draw(300, normal)]
    },
  }
  const series: Scenario = {
    truth: 0,
    spans: Float64Array.from(draw(400, (at) => at).flatMap((at) => [at, at + 12])),
    sample: () => {
      let level = normal() / 0.6
      return [draw(400, () => (level = 0.8 * level + normal())), draw(400, normal)]
    },
  }
  const errors: Scenario = {
    truth: 1 - 1.5,
    finish: Math.sqrt,
    sample: () => [draw(100, () => normal() ** 2), draw(100, () => (1.5 * normal()) ** 2)],
  }

  it.each([
    ['accuracy on 300 samples', accuracies(300, 0.85, 0.8)],
    ['accuracy on 50 samples with few errors', accuracies(50, 0.98, 0.94)],
    ['a root mean squared error', errors],
    ['12 groups', patients],
    ['an autocorrelated series', series],
  ])('is about 95 in 100 for %s', (_, scenario) => {
    const coverage = measureCoverage(scenario)
    expect(coverage).toBeGreaterThan(0.92)
    expect(coverage).toBeLessThan(0.995)
  })

  it('would be far too low if dependent samples were shuffled', () => {
    expect(measureCoverage({ ...patients, groups: undefined })).toBeLessThan(0.7)
    expect(measureCoverage({ ...series, spans: undefined })).toBeLessThan(0.7)
  })
})

it('puts each sample into one block, and keeps groups whole', () => {
  const groups = Float64Array.from({ length: 500 }, (_, sample) => Math.floor(Math.sqrt(sample)))
  const { blocks } = divideIntoBlocks(500, { groups })
  expect(blocks.flatMap((block) => [...block]).sort((a, b) => a - b)).toEqual([...groups.keys()])
  expect(sumBy(blocks, (block) => new Set(Array.from(block, (sample) => groups[sample])).size)).toBe(23)
})

it('joins the periods of nodes by time, and keeps their groups apart', () => {
  const nodes = [
    ['a1', 'a2', 'a3', 'a4'],
    ['b1', 'b2'],
  ]
  expect(joinBlocks(nodes, true)).toEqual([['a1', 'b1'], ['a2'], ['a3', 'b2'], ['a4']])
  expect(joinBlocks(nodes, false)).toHaveLength(6)
})
