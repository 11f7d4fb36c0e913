// Conformance tests of takeNoisyMean. federation/privacy/noise.test.ts checks the distribution with the real stream.
import { createHash } from 'node:crypto'

import { describe, expect, it } from 'vitest'

import type { Kernels } from './kernels.ts'
import { BYTES_PER_PAIR, toNormals } from './noise.ts'
import { f32, f64 } from './testing/values.ts'

/** The upper halves of uniform numbers: the ends, each quarter turn, and where the logarithm's exponent changes. */
const EDGES = [0, 1, 2 ** 30, 2 ** 31, 3 * 2 ** 30, 0xb504_f000, 0xb504_f334, 2 ** 32].flatMap((word) => [
  [word - 1, 2 ** 32 - 1],
  [word, 0],
])
const toBytes = (words: readonly number[]): Uint8Array => new Uint8Array(Uint32Array.from(words).buffer)
const RANDOM = Buffer.concat([
  toBytes(EDGES.flatMap((radius) => EDGES.flatMap((angle) => [...radius, ...angle]))),
  ...Array.from({ length: 32 }, (_, shift) => toBytes([0, 2 ** shift, 2 ** shift, 0])),
  createHash('shake128', { outputLength: 4000 * BYTES_PER_PAIR }).digest(),
])
const PAIRS = RANDOM.length / BYTES_PER_PAIR

export function testNoise(kernels: Kernels): void {
  describe('takeNoisyMean', () => {
    it('rounds the sum and the noise to the grid, divides, and clears the sums', () => {
      const sum = { sums: f64(1, -1, 0.3), values: f32(0.1, -0.2, 0) }
      // The radius is √(2 ln 2) = 1.177, so the noise is (12, 0) steps and then -12.
      const random = toBytes([2 ** 31, 0, 0, 0, 2 ** 31, 0, 2 ** 31, 0])
      expect(kernels.takeNoisyMean(sum, random, { spacing: 0.25, deviation: 10, divisor: 2 })).toBe(true)
      expect(sum).toEqual({ sums: f64(0, 0, 0), values: f32(16 / 8, -5 / 8, -11 / 8) })
    })

    it.each([
      { name: 'the lowest words', words: [0, 0, 0, 0], want: [9.4926, 0] },
      { name: 'a quarter turn', words: [0, 0, 2 ** 30, 0], want: [0, 9.4926] },
      { name: 'half a turn', words: [0, 0, 2 ** 31, 0], want: [-9.4926, 0] },
      { name: 'three quarter turns', words: [0, 0, 3 * 2 ** 30, 0], want: [0, -9.4926] },
      { name: 'the highest words', words: [-1, -1, -1, -1], want: [0, 0] },
    ])('gives $want deviations for $name', ({ words, want }) => {
      const sum = { sums: f64(0, 0), values: f32(0, 0) }
      kernels.takeNoisyMean(sum, toBytes(words), { spacing: 1, deviation: 1e4, divisor: 1e4 })
      expect(sum.values).toEqual(f32(...want))
    })

    // Float32 would hide the noise's last bits. The sums cancel what the reference predicts, so only differences remain.
    it.each([0, 1, 2, 7, 511, 512, 513, 2 * PAIRS])(
      'has every bit of the reference in %d values',
      (length) => {
        const normals = toNormals(RANDOM, PAIRS).subarray(0, length)
        const deviation = 4.5e14
        const sums = normals.map((normal) => -deviation * normal)
        const values = new Float32Array(length)
        const unaligned = Buffer.concat([Buffer.of(0), RANDOM]).subarray(1)
        expect(
          kernels.takeNoisyMean({ sums, values }, unaligned, { spacing: 1, deviation, divisor: 1 }),
        ).toBe(true)
        expect(values.findIndex((value) => value !== 0)).toBe(-1)
      },
    )

    it('gives the same bits on every machine', () => {
      const sums = new Float64Array(2 * PAIRS - 1).map((_, i) => (i - PAIRS) / 7)
      const values = new Float32Array(sums.length).map((_, i) => 1 / (i + 1))
      kernels.takeNoisyMean({ sums, values }, RANDOM, {
        spacing: 0.3 / 2 ** 30,
        deviation: 1.7e12,
        divisor: 37,
      })
      expect(createHash('sha256').update(values).digest('hex').slice(0, 16)).toBe('d5ac48ae87c25c21')
    })

    it.each([NaN, Infinity, -Infinity, 2 ** 52 + 1, -(2 ** 52) - 1])(
      'refuses the sum %d anywhere',
      (value) => {
        for (const at of [0, 5, 600, 602]) {
          const sum = { sums: new Float64Array(603).fill(value, at, at + 1), values: new Float32Array(603) }
          expect(kernels.takeNoisyMean(sum, RANDOM, { spacing: 1, deviation: 1, divisor: 1 })).toBe(false)
        }
      },
    )
  })
}

export function testNormals(): void {
  it('computes the transform of Box and Muller like the math library, also for extreme words', () => {
    const uniform = (at: number): number =>
      (RANDOM.readUint32LE(at) + (RANDOM.readUint32LE(at + 4) + 0.5) / 2 ** 32) / 2 ** 32
    const errors = toNormals(RANDOM, PAIRS).map((normal, i) => {
      const at = BYTES_PER_PAIR * (i >> 1)
      const turn = (i % 2 === 0 ? Math.cos : Math.sin)(2 * Math.PI * uniform(at + 8))
      return Math.abs(normal - Math.sqrt(-2 * Math.log(uniform(at))) * turn)
    })
    expect(Math.max(...errors)).toBeLessThan(1e-13)
  })
}
