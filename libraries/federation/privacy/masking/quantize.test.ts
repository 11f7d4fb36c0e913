import { describe, expect, it } from 'vitest'

import { addWords } from './masks.ts'
import { dequantize, type Encoding, getEncoding, Quantizer, readTrailer, sumSquares } from './quantize.ts'

const secureAggregation = { minMembers: 3, maxChange: 2 }
const WEIGHTED = getEncoding({ secureAggregation, maxSamples: 100 })

function open(values: Float32Array, encoding: Encoding, samples = 100): Quantizer {
  const norm = Math.sqrt(sumSquares(values))
  return new Quantizer(encoding, { samples, length: values.length, norm, roundingKey: Buffer.alloc(32, 1) })
}

function average(updates: [values: number[], samples: number][], encoding = WEIGHTED) {
  const length = updates[0]?.[0].length ?? 0
  const sum = new Int32Array(length)
  const trailers = new Int32Array(4)
  const mean = new Float64Array(length)
  for (const [numbers, samples] of updates) {
    const values = Float32Array.from(numbers)
    const quantizer = open(values, encoding, samples)
    addWords(sum, quantizer.next(values))
    addWords(trailers, quantizer.getTrailer())
  }
  const totals = readTrailer(trailers, updates.length)
  dequantize(sum, mean, encoding, totals?.weight ?? NaN)
  return { ...totals, mean: [...mean], trailers }
}

const near = (values: number[]): unknown[] => values.map((value): unknown => expect.closeTo(value, 6))

describe('quantization', () => {
  it('gives the mean by samples, capped at maxSamples', () => {
    const result = average([
      [[1, -0.5], 25],
      [[0, 0.5], 1000],
    ])
    expect(result).toMatchObject({ weight: 125, clampedValues: 0, mean: near([0.2, 0.3]) })
  })

  it('clamps values beyond maxChange, and counts them for the group as a whole', () => {
    const result = average([
      [[3, -9], 100],
      [[2, -2.5], 100],
    ])
    expect(result).toMatchObject({ clampedValues: 3, mean: near([2, -2]) })
  })

  it('does not overflow with 32 members at the limits', () => {
    const encoding = getEncoding({ secureAggregation, maxSamples: 1e9 })
    const result = average(
      Array.from({ length: 32 }, () => [[2, -2, 1e30], 1e9]),
      encoding,
    )
    expect(result).toMatchObject({ weight: 32e9, mean: near([2, -2, 2]) })
  })

  it('has no bias for values below one step', () => {
    const value = 0.3 * 2 ** -25
    const { mean } = average([[Array<number>(20_000).fill(value), 100]])
    expect(mean.reduce((a, b) => a + b) / mean.length / value).toBeCloseTo(1, 1)
  })

  it.each([1, 1.000001, 1000])(
    'keeps an update of %d times the clipping norm within it, after rounding',
    (size) => {
      const encoding = getEncoding({ secureAggregation, clipping: { type: 'Fixed', maximumNorm: 0.5 } })
      for (const length of [1, 3, 100, 10_000]) {
        const { mean, weight } = average(
          [[Array<number>(length).fill((0.5 * size) / Math.sqrt(length)), 77]],
          encoding,
        )
        expect(weight).toBe(1)
        expect(Math.hypot(...mean)).toBeLessThanOrEqual(0.5)
        expect(Math.hypot(...mean)).toBeGreaterThan(0.49999)
      }
    },
  )

  it('gives the same words in slices', () => {
    const values = Float32Array.from({ length: 50 }, (_, i) => Math.sin(i) / 1000)
    const sliced = open(values, WEIGHTED)
    const words = [...sliced.next(values.subarray(0, 21)), ...sliced.next(values.subarray(21))]
    expect(words).toEqual([...open(values, WEIGHTED).next(values)])
  })

  it.each([NaN, Infinity])('rejects an update with %d', (value) => {
    expect(() => average([[[0, value], 1]])).toThrow('infinite or NaN')
  })

  it('detects a sum of another number of members', () => {
    expect(readTrailer(average([[[0], 5]]).trailers, 2)).toBeUndefined()
  })

  it('rejects adaptive clipping, whose norm would come from the hub', () => {
    const clipping = { type: 'Adaptive', initialNorm: 1, quantile: 0.5 } as const
    expect(() => getEncoding({ secureAggregation, clipping })).toThrow('fixed clipping or none')
  })
})
