import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { sum } from '#util/sum.ts'
import { ActivationCollector, ActivationPool, isActivationHistogram } from './activations.ts'

const repeat = (count: number, value: number): number[] => Array<number>(count).fill(value)

function collect(peaks: readonly number[], minimum = 10) {
  const collector = new ActivationCollector()
  for (const peak of peaks) collector.add(Float32Array.of(0, peak))
  return collector.finish(minimum)
}

it('sends no count below the floor, and nothing about samples beyond the tenth largest', async () => {
  const peaks = fc.array(fc.double({ min: 0, max: 100, noNaN: true }), { minLength: 10, maxLength: 60 })
  await fc.assert(
    fc.property(peaks, (values) => {
      const histogram = collect(values) ?? expect.fail()
      expect(isActivationHistogram(histogram)).toBe(true)
      expect(Math.min(...histogram.values)).toBeGreaterThanOrEqual(10)
      expect(sum(histogram.values)).toBe(2 * values.length)
      expect(collect(values.toSorted((a, b) => b - a).fill(1e9, 0, 9))).toEqual(histogram)
    }),
  )
  expect(collect(repeat(9, 1))).toBeUndefined()
})

it.each<[string, number[][], number[] | undefined]>([
  ['no node', [], undefined],
  ['the widest node, with headroom', [repeat(200, 1), repeat(10, 3.9)], [0, 4.8]],
  [
    'a large fleet without its one extreme node',
    [...Array<number[]>(50).fill(repeat(250, 1)), repeat(10, 50)],
    [0, 1.2],
  ],
  ['a layer that started near 0', [repeat(10, 1000)], [0, 1230]],
  ['values beyond the last bin', [repeat(10, Infinity)], [0, 2.01e7]],
  ['values that are not numbers', [repeat(10, NaN)], [0, 0]],
])('chooses the range for %s', (_, nodes, expected) => {
  const pool = new ActivationPool()
  for (const peaks of nodes) pool.add(collect(peaks) ?? expect.fail())
  expect(pool.chooseRanges()).toEqual(expected)
})

it.each([
  { length: 99 },
  { length: 1e9 },
  { indices: [5, 5] },
  { indices: [0, 244] },
  { values: [1] },
  { values: [1, NaN] },
])('rejects a histogram with %j', (change) => {
  expect(isActivationHistogram({ length: 244, indices: [0, 60], values: [10, 10], ...change })).toBe(false)
})
