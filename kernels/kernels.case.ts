// Bit-exact conformance tests for kernel implementations: worked examples, plus random inputs compared with naive loops
// that follow the specification in kernels.ts. Each implementation's test file calls testKernels.
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ElementwiseProgram, INSTRUCTION_WORDS, OPERATIONS } from './elementwise.ts'
import { GRAM_BLOCK, medianRange, type Kernels } from './kernels.ts'

const f32 = (...values: number[]): Float32Array => Float32Array.from(values)
const f64 = (...values: number[]): Float64Array => Float64Array.from(values)

/** Bitwise equality, so +0 and −0 differ. */
export function sameBits(a: ArrayBufferView, b: ArrayBufferView): boolean {
  const bytes = (v: ArrayBufferView): Buffer => Buffer.from(v.buffer, v.byteOffset, v.byteLength)
  return bytes(a).equals(bytes(b))
}

/** Values that expose a wrong summation order, flushed denormals or a fused multiply-add. */
const value = fc.oneof(
  fc.float({ noNaN: true, noDefaultInfinity: true }),
  fc.constantFrom(0, -0, 1, -1, 1e-45, -1e-45, 3.4e38, -3.4e38, 1e-30, 16777216, 0.1).map(Math.fround),
  fc.integer({ min: -3, max: 3 }),
)

interface Updates {
  readonly updates: Float32Array[]
  readonly length: number
}

const arbitraryUpdates = (maximum: number): fc.Arbitrary<Updates> =>
  fc
    .tuple(fc.integer({ min: 1, max: maximum }), fc.integer({ min: 0, max: 70 }))
    .chain(([n, length]) =>
      fc
        .array(fc.array(value, { minLength: length, maxLength: length }), { minLength: n, maxLength: n })
        .map((rows) => ({ length, updates: rows.map((row) => Float32Array.from(row)) })),
    )

function column({ updates }: Updates, i: number): number[] {
  return updates.map((update) => update[i]!).sort((a, b) => a - b)
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, one) => sum + one, 0) / values.length
}

export function testKernels(name: string, kernels: Kernels): void {
  describe(`kernels (${name})`, () => {
    testAccumulate(kernels)
    testGram(kernels)
    testSorted(kernels)
    testSquares(kernels)
    testElementwise(kernels)
    testMean(kernels)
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

    it('sums the updates in order, for any number of updates, any length and any weights', () => {
      fc.assert(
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

    it('sums in the order specified in kernels.ts', () => {
      fc.assert(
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

function testSorted(kernels: Kernels): void {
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

    it('matches a naive float64 implementation for any number of updates and any range', () => {
      fc.assert(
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

    it('matches a naive implementation for any number of updates and any value of `count`', () => {
      fc.assert(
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

function testSquares(kernels: Kernels): void {
  describe('addSquares', () => {
    it('adds the square of each element to the lane for the index of that element', () => {
      const lanes = new Float64Array(8).fill(1)
      kernels.addSquares(lanes, new Uint8Array(f32(2, 3, 4).buffer), 7)
      expect([...lanes]).toEqual([10, 17, 1, 1, 1, 1, 1, 5])
    })

    it('gives identical results for any chunking and alignment', () => {
      const values = fc.array(value, { maxLength: 60 })
      const cuts = fc.array(fc.integer({ min: 0, max: 20 }), { minLength: 1, maxLength: 20 })
      fc.assert(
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

/** Operand slots: three vectors, two registers, two scalars. */
const operand = fc.integer({ min: -2, max: 4 })
const instruction = fc.tuple(fc.nat(OPERATIONS.length - 1), fc.nat(4), operand, operand)

function testElementwise(kernels: Kernels): void {
  describe('runElementwise', () => {
    // Computes first = sqrt((first + second) * scalar) and leaves the second vector unchanged.
    const program: ElementwiseProgram = {
      vectors: 2,
      registers: 1,
      scalars: 1,
      code: Int32Array.of(0, 2, 0, 1, 2, 2, 2, -1, 4, 0, 2, 2),
    }

    it('runs the instructions for each element', () => {
      const [first, second] = [f32(1, 2, 3), f32(7, 6, 15)]
      kernels.runElementwise(program, f32(2), [first, second], 1)
      expect([...first]).toEqual([4, 4, 6])
      expect([...second]).toEqual([7, 6, 15])
    })

    it('computes every operation correctly and rounds to float32 after each instruction', () => {
      const programs = fc.array(instruction, { minLength: 1, maxLength: 12 })
      fc.assert(
        fc.property(programs, fc.array(fc.tuple(value, value, value), { maxLength: 9 }), (code, rows) => {
          const vectors = [0, 1, 2].map((k) => Float32Array.from(rows, (row) => row[k]!))
          const scalars = f32(0.1, -3)
          // Initialize the registers, because some implementations do not zero them.
          const starts = [3, 4].map((register) => [OPERATIONS.indexOf('Copy'), register, -1, -1])
          const numbers = Int32Array.from([...starts, ...code].flat())
          const want = rows.map((row) => evaluateElement(numbers, [...row], scalars))
          kernels.runElementwise({ vectors: 3, registers: 2, scalars: 2, code: numbers }, scalars, vectors, 1)
          for (const [k, vector] of vectors.entries()) expect([...vector]).toEqual(want.map((row) => row[k]))
        }),
      )
    })

    it.each([1, 511, 2049, 70_000, 200_001])(
      'gives identical results for %d elements with any number of threads',
      (length) => {
        const run = (threads: number): Float32Array => {
          const vectors = [1, 2].map((k) => Float32Array.from({ length }, (_, i) => Math.cos(i * k) + 1))
          kernels.runElementwise(program, f32(0.3), vectors, threads)
          return vectors[0]!
        }
        const want = Float32Array.from({ length }, (_, i) => {
          const [a, b] = [Math.fround(Math.cos(i) + 1), Math.fround(Math.cos(i * 2) + 1)]
          return Math.sqrt(Math.fround(Math.fround(a + b) * Math.fround(0.3)))
        })
        for (const threads of [1, 2, 3]) expect(sameBits(run(threads), want)).toBe(true)
      },
    )
  })
}

function evaluateElement(code: Int32Array, vectors: number[], scalars: Float32Array): number[] {
  const places = [...vectors, 0, 0]
  const at = (place: number): number => (place < 0 ? scalars[-1 - place]! : places[place]!)
  for (let i = 0; i < code.length; i += INSTRUCTION_WORDS) {
    const [a, b] = [at(code[i + 2]!), at(code[i + 3]!)]
    const results = [
      a + b,
      a - b,
      a * b,
      a / b,
      Math.sqrt(a),
      a > 0 ? a : 0,
      Number(a > 0) - Number(a < 0),
      a,
    ]
    places[code[i + 1]!] = Math.fround(results[code[i]!]!)
  }
  return places.slice(0, vectors.length)
}

function testMean(kernels: Kernels): void {
  describe('addMean', () => {
    it('rounds to float32 only after dividing and adding', () => {
      const out = new Float32Array(3)
      kernels.addMean(out, f32(1, 0.1, 16777216), { sums: f64(3, 0.3, 1.5), divisor: 3 })
      expect([...out]).toEqual([2, Math.fround(Math.fround(0.1) + 0.3 / 3), 16777216])
    })

    it('matches a naive implementation for any values and length', () => {
      const values = fc.array(fc.tuple(value, fc.double({ noNaN: true, min: -1e30, max: 1e30 })), {
        maxLength: 70,
      })
      fc.assert(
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
