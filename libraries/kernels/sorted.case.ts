// Conformance tests for the kernels that sort each column of the updates.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Kernels, medianRange } from './kernels.ts'
import { arbitraryUpdates, column, f32, mean, sameBits } from './testing/values.ts'

export function testSorted(kernels: Kernels): void {
  describe('sortedMean', () => {
    it.each([
      { name: 'the median of an odd number of values', range: medianRange(3), want: [2, 0] },
      { name: 'the minimum', range: { lo: 0, hi: 1 }, want: [1, -7] },
      { name: 'the mean of all values', range: { lo: 0, hi: 3 }, want: [4, -2] },
      { name: 'the mean of the two largest values', range: { lo: 1, hi: 3 }, want: [5.5, 0.5] },
    ])('returns $name', ({ range, want }) => {
      const out = new Float32Array(2)
      kernels.sortedMean(out, [f32(9, 1), f32(1, 0), f32(2, -7)], range)
      expect([...out]).toEqual(want)
    })

    it('matches a naive float64 implementation for any number of updates and any range', async () => {
      await fc.assert(
        fc.property(arbitraryUpdates(40), fc.nat(39), fc.nat(39), (input, a, b) => {
          const n = input.updates.length
          const lo = Math.min(a % n, b % n)
          const hi = Math.max(a % n, b % n) + 1
          const want = Float32Array.from({ length: input.length }, (_, i) =>
            mean(column(input, i).slice(lo, hi)),
          )
          const got = new Float32Array(input.length)
          kernels.sortedMean(got, input.updates, { lo, hi })
          expect(sameBits(got, want)).toBe(true)
        }),
        { numRuns: 300 },
      )
    })
  })

  describe('meanAroundMedian', () => {
    it.each([
      { name: 'drops the value farthest from the median', values: [0, 1, 2, 3, 100], count: 3, want: 2 },
      { name: 'drops the larger of two equidistant values', values: [0, 2, 4], count: 2, want: 1 },
      {
        name: 'uses the mean of the two middle values as the median of an even count',
        values: [0, 1, 3, 9],
        count: 2,
        want: 2,
      },
      {
        name: 'averages all values when count equals the number of updates',
        values: [5, 1, 3],
        count: 3,
        want: 3,
      },
      { name: 'returns the median when count is 1', values: [5, 1, 3], count: 1, want: 3 },
    ])('$name', ({ values, count, want }) => {
      const out = new Float32Array(1)
      kernels.meanAroundMedian(
        out,
        values.map((one) => f32(one)),
        count,
      )
      expect([...out]).toEqual([want])
    })

    it('matches a naive implementation for any number of updates and any value of `count`', async () => {
      await fc.assert(
        fc.property(arbitraryUpdates(40), fc.nat(39), (input, a) => {
          const n = input.updates.length
          const count = (a % n) + 1
          const want = Float32Array.from({ length: input.length }, (_, i) => {
            const sorted = column(input, i)
            const { lo, hi } = medianRange(n)
            const median = mean(sorted.slice(lo, hi))
            while (sorted.length > count) {
              if (median - sorted[0]! > sorted.at(-1)! - median) sorted.shift()
              else sorted.pop()
            }
            return mean(sorted)
          })
          const got = new Float32Array(input.length)
          kernels.meanAroundMedian(got, input.updates, count)
          expect(sameBits(got, want)).toBe(true)
        }),
        { numRuns: 300 },
      )
    })
  })
}
