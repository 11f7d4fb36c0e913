// Bit-exact conformance tests for kernel implementations: worked examples, plus random inputs compared with naive loops
// that follow the specification in kernels.ts. Each implementation's test file calls testKernels.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { testElementwise } from './elementwise.case.ts'
import { GRAM_BLOCK, type Kernels } from './kernels.ts'
import { testNoise } from './noise.case.ts'
import { testSorted } from './sorted.case.ts'
import { arbitraryUpdates, f32, f64, sameBits, type Updates, value } from './testing/values.ts'

export function testKernels(name: string, kernels: Kernels): void {
  describe(`kernels (${name})`, () => {
    testAccumulate(kernels)
    testGram(kernels)
    testSorted(kernels)
    testSquares(kernels)
    testElementwise(kernels)
    testMean(kernels)
    testNoise(kernels)
  })
}

function testAccumulate(kernels: Kernels): void {
  describe('accumulate', () => {
    it('adds each weighted update to the existing sums', () => {
      const sums = f64(10, 0, -1)
      kernels.accumulate(sums, [f32(1, 2, 3), f32(4, 5, 6)], f64(2, 0.5))
      expect([...sums]).toEqual([14, 6.5, 8])
    })

    it('rounds the product before adding it', () => {
      // A rounded product minus itself is 0. A fused multiply-add would leave the rounding error.
      const sums = f64(0)
      const product = 0.7 * Math.fround(0.1)
      kernels.accumulate(sums, [f32(1), f32(0.1)], f64(-product, 0.7))
      expect([...sums]).toEqual([0])
    })

    it('sums the updates in order, for any number of updates, any length and any weights', async () => {
      await fc.assert(
        fc.property(
          arbitraryUpdates(20),
          fc.array(fc.double({ noNaN: true, min: -1e6, max: 1e6 }), { minLength: 20 }),
          (input, w) => {
            const weights = Float64Array.from(w.slice(0, input.updates.length))
            const want = new Float64Array(input.length).fill(0.25)
            for (let i = 0; i < input.length; i++) {
              for (const [k, update] of input.updates.entries()) want[i]! += weights[k]! * update[i]!
            }
            const got = new Float64Array(input.length).fill(0.25)
            kernels.accumulate(got, input.updates, weights)
            expect(sameBits(got, want)).toBe(true)
          },
        ),
      )
    })

    it('accepts subarrays at any buffer offset', () => {
      const buffer = f32(9, 1, 2, 3, 9)
      const sums = f64(7, 0, 0, 0, 7)
      kernels.accumulate(sums.subarray(1, 4), [buffer.subarray(1, 4)], f64(1))
      expect([...sums]).toEqual([7, 1, 2, 3, 7])
    })
  })
}

function expectedGram({ updates, length }: Updates, start: Float64Array): Float64Array {
  const gram = Float64Array.from(start)
  const n = updates.length
  for (let block = 0; block < length; block += GRAM_BLOCK) {
    const slices = updates.map((update) => update.subarray(block, Math.min(block + GRAM_BLOCK, length)))
    for (let k = 0; k < n; k++) {
      for (let l = 0; l < n; l++) gram[k * n + l]! += expectedProduct(slices[k]!, slices[l]!)
    }
  }
  return gram
}

function expectedProduct(a: Float32Array, b: Float32Array): number {
  const s = [0, 0, 0, 0, 0, 0, 0, 0]
  for (const [i, one] of a.entries()) s[i % 8]! += one * b[i]!
  return s[0]! + s[4]! + (s[2]! + s[6]!) + (s[1]! + s[5]! + (s[3]! + s[7]!))
}

function testGram(kernels: Kernels): void {
  describe('addGram', () => {
    it('adds all inner products to the existing matrix', () => {
      const gram = f64(0, 100, 100, 0)
      kernels.addGram(gram, [f32(1, 2, 3), f32(-1, 0, 5)])
      expect([...gram]).toEqual([14, 114, 114, 26])
    })

    it('sums in the order specified in kernels.ts', async () => {
      await fc.assert(
        fc.property(arbitraryUpdates(11), (input) => {
          const n = input.updates.length
          const got = new Float64Array(n * n).fill(0.5)
          const want = expectedGram(input, got)
          kernels.addGram(got, input.updates)
          expect(sameBits(got, want)).toBe(true)
        }),
      )
    })

    it('gives the same result whether the blocks are passed in one call or one at a time', () => {
      const length = 2 * GRAM_BLOCK + 77
      const wave = (k: number): Float32Array =>
        Float32Array.from({ length }, (_, i) => Math.sin(i * (k + 1)) * 10 ** ((i % 9) - 4))
      const updates = [0, 1, 2, 3, 4, 5, 6].map(wave)
      const whole = new Float64Array(49)
      kernels.addGram(whole, updates)
      expect(sameBits(whole, expectedGram({ updates, length }, new Float64Array(49)))).toBe(true)
      const blocks = new Float64Array(49)
      for (let at = 0; at < length; at += GRAM_BLOCK) {
        kernels.addGram(
          blocks,
          updates.map((update) => update.subarray(at, Math.min(at + GRAM_BLOCK, length))),
        )
      }
      expect(sameBits(blocks, whole)).toBe(true)
    })
  })
}

function testSquares(kernels: Kernels): void {
  describe('addSquares', () => {
    it('adds the square of each element to the lane for the index of that element', () => {
      const lanes = new Float64Array(8).fill(1)
      kernels.addSquares(lanes, new Uint8Array(f32(2, 3, 4).buffer), 7)
      expect([...lanes]).toEqual([10, 17, 1, 1, 1, 1, 1, 5])
    })

    it('gives identical results for any chunking and alignment', async () => {
      const values = fc.array(value, { maxLength: 60 })
      const cuts = fc.array(fc.integer({ min: 0, max: 20 }), { minLength: 1, maxLength: 20 })
      await fc.assert(
        fc.property(values, cuts, fc.nat(3), (numbers, lengths, shift) => {
          const bytes = new Uint8Array(shift + 4 * numbers.length)
          bytes.set(new Uint8Array(Float32Array.from(numbers).buffer), shift)
          const want = new Float64Array(8)
          for (const [i, one] of Float32Array.from(numbers).entries()) want[i % 8]! += one * one
          const got = new Float64Array(8)
          for (let at = 0, turn = 0; at < numbers.length; turn++) {
            const length = Math.min(lengths[turn % lengths.length]! + (turn % 2), numbers.length - at)
            kernels.addSquares(got, bytes.subarray(shift + 4 * at, shift + 4 * (at + length)), at)
            at += length
          }
          expect(sameBits(got, want)).toBe(true)
        }),
      )
    })

    it.each([Number.NaN, Infinity, -Infinity])('makes the lane non-finite when a value is %d', (one) => {
      const lanes = new Float64Array(8)
      kernels.addSquares(lanes, new Uint8Array(f32(1, one, 3).buffer), 0)
      expect(Number.isFinite(lanes[1])).toBe(false)
    })
  })
}

function testMean(kernels: Kernels): void {
  describe('addMean', () => {
    it('rounds to float32 only after dividing and adding', () => {
      const out = new Float32Array(3)
      kernels.addMean(out, f32(1, 0.1, 16777216), { sums: f64(3, 0.3, 1.5), divisor: 3 })
      expect([...out]).toEqual([2, Math.fround(Math.fround(0.1) + 0.3 / 3), 16777216])
    })

    it('matches a naive implementation for any values and length', async () => {
      const values = fc.array(fc.tuple(value, fc.double({ noNaN: true, min: -1e30, max: 1e30 })), {
        maxLength: 70,
      })
      await fc.assert(
        fc.property(values, fc.double({ noNaN: true, min: 1, max: 1e9 }), (pairs, divisor) => {
          const base = Float32Array.from(pairs, ([one]) => one)
          const sums = Float64Array.from(pairs, ([, sum]) => sum)
          const want = Float32Array.from(base, (one, i) => one + sums[i]! / divisor)
          const got = new Float32Array(pairs.length)
          kernels.addMean(got, base, { sums, divisor })
          expect(sameBits(got, want)).toBe(true)
        }),
      )
    })

    it('returns Infinity when the result overflows float32', () => {
      const out = new Float32Array(1)
      kernels.addMean(out, f32(3e38), { sums: f64(3e38), divisor: 1 })
      expect([...out]).toEqual([Infinity])
    })
  })
}
