import { expect, it } from 'vitest'
import { toProbabilities } from '#answers/outputs/probabilities.ts'
import { Random } from '#training/random.ts'
import { sum, sumBy } from '#util/sum.ts'
import { measureClassWeights } from './class-weights.ts'
import { toHistogram } from './score-histogram.ts'

/** Draws samples, each with its label and the probabilities that a model trained with `weights` would predict. */
function draw(shares: readonly number[], weights: readonly number[], count: number) {
  const random = new Random(1)
  const uniform = (): number => random.below(2 ** 30) / 2 ** 30
  const normalize = (all: number[]): number[] => all.map((each) => each / sum(all))
  return Array.from({ length: count }, () => {
    const real = normalize(shares.map((share) => share * Math.exp(3 * uniform())))
    const drawn = uniform()
    const label = real.findIndex((_, index) => drawn < sum(real.slice(0, index + 1)))
    return { label, weighted: normalize(real.map((each, index) => each * (weights[index] ?? 1))) }
  })
}

function measure(samples: ReturnType<typeof draw>, size: number): number[] {
  const scores = Array.from({ length: size }, (_, index) => {
    const list = (isCase: boolean) =>
      samples.flatMap(({ label, weighted: { [index]: p = 0 } }) =>
        (label === index) === isCase ? Math.log(p / (1 - p)) : [],
      )
    return { positives: toHistogram(list(true)), negatives: toHistogram(list(false)) }
  })
  const target = { kind: 'Classes', size, isMask: false, ignores: false } as const
  return measureClassWeights({ target, scores: size === 2 ? scores.slice(1) : scores }, 1)
}

it.each([
  { shares: [0.97, 0.03], weights: [0.5, 16], tolerance: 1e-6 },
  { shares: [0.03, 0.97], weights: [3, 0.9], tolerance: 1e-6 },
  { shares: [0.6, 0.37, 0.03], weights: [0.55, 0.9, 11], tolerance: 0.1 },
  { shares: [0.9, 0.05, 0.03, 0.02], weights: [0.28, 5, 8, 12], tolerance: 0.1 },
])('makes the probabilities add up to the counts of $shares', ({ shares, weights, tolerance }) => {
  const samples = draw(shares, weights, 3000)
  const measured = measure(samples, shares.length)
  for (const index of shares.keys()) {
    const expected = sumBy(
      samples,
      ({ weighted }) => toProbabilities(weighted, weighted.length, { classWeights: measured })[index] ?? NaN,
    )
    const cases = samples.filter(({ label }) => label === index).length
    expect(Math.abs(expected / cases - 1)).toBeLessThan(tolerance)
  }
})

it('leaves out a class with few samples', () => {
  expect(measure(draw([0.99, 0.01], [1, 9], 200), 2)).toEqual([0, 0])
  expect(measure(draw([0.5, 0.49, 0.01], [1, 1, 9], 200), 3).map(Math.sign)).toEqual([1, 1, 0])
})
