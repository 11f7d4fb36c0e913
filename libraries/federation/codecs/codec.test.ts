import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { encodeUpdate, encodeWithFeedback, openUpdate, updateSizeBound } from './codec.ts'
import type { UploadCodec } from './configuration.ts'
import { EncodingError } from './errors.ts'
import { EXACT, buildLayout } from './layout.ts'
import { decodeAll } from './reader.ts'
import { bytesSource } from './source.ts'
import { randomUpdate, layout, relativeError } from './testing/updates.ts'

const codecs: UploadCodec[] = [
  { type: 'Float32' },
  { type: 'Float16' },
  { type: 'Int8', rank: 0 },
  { type: 'Int8', rank: 16 },
  { type: 'Int4', rank: 16 },
  { type: 'TopK', fraction: 0.01 },
  { type: 'TopK', fraction: 0.5 },
  { type: 'SparseTernary', fraction: 0.01 },
]
const named = codecs.map((codec) => ({ name: JSON.stringify(codec), codec }))
const values = randomUpdate(1)

async function decode(bytes: Uint8Array, codec: UploadCodec, of = layout): Promise<Float32Array> {
  return decodeAll(await openUpdate(bytesSource(bytes), of, codec))
}

describe.each(named)('$name', ({ codec }) => {
  const bytes = encodeUpdate(values, layout, codec, 3)

  it('encodes deterministically for a given seed', () => {
    expect(Buffer.from(encodeUpdate(values, layout, codec, 3)).equals(bytes)).toBe(true)
  })

  it('stays within its size bound', () => {
    expect(bytes.length).toBeLessThanOrEqual(updateSizeBound(layout, codec))
  })

  it('preserves the running-state values exactly', async () => {
    const got = await decode(bytes, codec)
    for (const { group, offset, length } of layout.matrices) {
      if (group !== EXACT) continue
      expect(got.subarray(offset, offset + length)).toEqual(values.subarray(offset, offset + length))
    }
  })

  it('decodes the same values for any slice offset and length', async () => {
    const whole = await decode(bytes, codec)
    const reader = await openUpdate(bytesSource(bytes), layout, codec)
    const slices = fc.tuple(fc.nat(layout.length), fc.nat(40_000))
    await fc.assert(
      fc.property(slices, async ([start, length]) => {
        const into = new Float32Array(Math.min(length, layout.length - start))
        await reader.read(start, into)
        expect(Buffer.compare(toBytes(into), toBytes(whole.subarray(start, start + into.length)))).toBe(0)
      }),
      { numRuns: 60, seed: 1 },
    )
    await expect(reader.read(layout.length, new Float32Array(1))).rejects.toThrow(RangeError)
  })

  it('rejects a truncated update', async () => {
    const lengths = [0, 1, 11, 12, 13, 100, bytes.length >> 1, bytes.length - 1]
    for (const length of lengths) {
      await expect(decode(bytes.slice(0, length), codec), String(length)).rejects.toThrow(EncodingError)
    }
  })

  it('rejects trailing bytes', async () => {
    const longer = new Uint8Array(bytes.length + 1)
    longer.set(bytes)
    await expect(decode(longer, codec)).rejects.toThrow(EncodingError)
  })

  it('either throws EncodingError or returns finite values for corrupt input', async () => {
    const flips = fc.array(fc.tuple(fc.double({ min: 0, max: 1, noNaN: true }), fc.nat(254)), {
      minLength: 1,
      maxLength: 4,
    })
    let rejected = 0
    await fc.assert(
      fc.property(flips, fc.boolean(), async (list, early) => {
        const damaged = bytes.slice()
        for (const [where, mask] of list) {
          const at = Math.floor(where * (early ? Math.min(64, damaged.length - 1) : damaged.length - 1))
          damaged[at] = (damaged[at] ?? 0) ^ (mask + 1)
        }
        try {
          const got = await decode(damaged, codec)
          if (codec.type !== 'Float32') expect(got.every((value) => Number.isFinite(value))).toBe(true)
        } catch (error) {
          expect(error).toBeInstanceOf(EncodingError)
          rejected++
        }
      }),
      { numRuns: 150, seed: 5 },
    )
    if (codec.type.startsWith('Int')) expect(rejected).toBeGreaterThan(100)
  })

  it('rejects random bytes', async () => {
    if (codec.type === 'Float32') return
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400 }), async (garbage) => {
        await expect(decode(garbage, codec)).rejects.toThrow(EncodingError)
      }),
      { numRuns: 200, seed: 2 },
    )
  })

  it.each([NaN, Infinity, -Infinity])('rejects %s when encoding', (bad) => {
    if (codec.type === 'Float32') return
    const invalid = values.slice()
    invalid[40_000] = bad
    expect(() => encodeUpdate(invalid, layout, codec, 1)).toThrow('value 40000 is')
  })

  it('round-trips an all-zero update', async () => {
    const zeros = new Float32Array(layout.length)
    const got = await decode(encodeUpdate(zeros, layout, codec, 1), codec)
    expect(Buffer.compare(toBytes(got), toBytes(zeros))).toBe(0)
  })

  it('handles short updates with values of any magnitude', async () => {
    const finite = fc.float({ noNaN: true, noDefaultInfinity: true, min: -6e4, max: 6e4 })
    await fc.assert(
      fc.property(fc.array(finite, { minLength: 1, maxLength: 50 }), fc.nat(), async (list, seed) => {
        const small = buildLayout([{ shape: [list.length], group: 0 }])
        const encoded = encodeUpdate(Float32Array.from(list), small, codec, seed)
        const got = await decode(encoded, codec, small)
        const largest = Math.max(...list.map(Math.abs))
        expect(got.every((value) => Math.abs(value) <= 1.5 * largest + 2 ** -24)).toBe(true)
        expect(encoded.length).toBeLessThanOrEqual(updateSizeBound(small, codec))
      }),
      { numRuns: 200, seed: 3 },
    )
  })
})

describe('encoding error', () => {
  it.each([
    { codec: { type: 'Float16' } as const, below: 2 ** -11, above: 1e-6 },
    { codec: { type: 'Int8', rank: 16 } as const, below: 0.0147, above: 0.013 },
    { codec: { type: 'Int8', rank: 0 } as const, below: 0.0147, above: 0.013 },
    { codec: { type: 'Int4', rank: 16 } as const, below: 0.099, above: 0.09 },
  ])('keeps the relative error between $above and $below ($codec.type)', async ({ codec, below, above }) => {
    const got = await decode(encodeUpdate(values, layout, codec, 9), codec)
    const error = relativeError(got, values)
    expect(error).toBeLessThan(below)
    expect(error).toBeGreaterThan(above)
  })

  it('has a maximum error of half a step with Int8', async () => {
    for (const seed of [1, 2, 3]) {
      const update = randomUpdate(seed)
      const codec = { type: 'Int8', rank: 16 } as const
      const got = await decode(encodeUpdate(update, layout, codec, seed), codec)
      const trained = layout.matrices.filter(({ group }) => group === 0)
      const own = trained.flatMap(({ offset, length }) => [...update.subarray(offset, offset + length)])
      const nonZero = own.filter((value) => value !== 0)
      const step = 0.0505 * Math.sqrt(nonZero.reduce((sum, value) => sum + value ** 2, 0) / nonZero.length)
      let worst = 0
      for (const { offset, length } of trained) {
        for (let i = offset; i < offset + length; i++) {
          worst = Math.max(worst, Math.abs((got[i] ?? NaN) - (update[i] ?? NaN)))
        }
      }
      expect(worst).toBeLessThan(0.5001 * step)
      expect(worst).toBeGreaterThan(0.4 * step)
    }
  })

  it('keeps only the largest values, each with a relative error of at most 2^-11 (TopK)', async () => {
    const codec = { type: 'TopK', fraction: 0.01 } as const
    const one = buildLayout([{ shape: [1000], group: 0 }])
    const update = randomUpdate(4, one)
    const got = await decode(encodeUpdate(update, one, codec, 0), codec, one)
    const want = [...update.keys()].sort((a, b) => Math.abs(update[b]!) - Math.abs(update[a]!)).slice(0, 10)
    const kept = [...got.keys()].filter((index) => got[index] !== 0)
    expect(kept).toEqual(want.toSorted((a, b) => a - b))
    for (const index of kept) {
      expect(Math.abs(got[index]! / update[index]! - 1)).toBeLessThanOrEqual(2 ** -11)
    }
  })

  it('preserves the signs and the mean magnitude (SparseTernary)', async () => {
    const codec = { type: 'SparseTernary', fraction: 0.4 } as const
    const one = buildLayout([{ shape: [5], group: 0 }])
    const got = await decode(encodeUpdate(Float32Array.of(-3, 0.1, 1, -0.2, 0.9), one, codec, 0), codec, one)
    expect(got).toEqual(Float32Array.of(-2, 0, 2, 0, 0))
  })
})

describe('quantization', () => {
  it.each(['Int8', 'Int4'] as const)('is unbiased with %s', async (type) => {
    // Each value's error is uniform over one step, so its mean over n seeds has standard deviation step / sqrt(12 n).
    // All 9,000 means stay within 6 deviations with probability 1 - 2e-5. Fixed seeds make the test deterministic.
    const codec = { type, rank: 4 } as const
    const one = buildLayout([{ shape: [90, 100], group: 0 }])
    const update = randomUpdate(2, one)
    const seeds = 200
    const sums = new Float64Array(one.length)
    for (let seed = 0; seed < seeds; seed++) {
      const got = await decode(encodeUpdate(update, one, codec, Math.imul(seed, 0x85ebca6b)), codec, one)
      for (const [index, value] of got.entries()) sums[index]! += value - update[index]!
    }
    const coded = update.filter((value) => value !== 0)
    const share = type === 'Int8' ? 0.0505 : 0.325
    const step = share * Math.sqrt(coded.reduce((sum, value) => sum + value ** 2, 0) / coded.length)
    const deviation = step / Math.sqrt(12 * seeds)
    const worst = Math.max(...sums.map((sum) => Math.abs(sum / seeds)))
    expect(worst).toBeLessThan(6 * deviation)
    const variance = sums.reduce((sum, value) => sum + (value / seeds) ** 2, 0) / coded.length
    expect(Math.sqrt(variance) / deviation).toBeGreaterThan(0.9)
    expect(Math.sqrt(variance) / deviation).toBeLessThan(1.1)
  })
})

describe('error feedback', () => {
  it.each(named.filter(({ codec }) => codec.type !== 'Float32'))(
    'loses nothing: the sent values plus the residual add up to the sum of the updates ($name)',
    async ({ codec }) => {
      let residual: Float32Array | undefined
      const sent = new Float64Array(layout.length)
      const wanted = new Float64Array(layout.length)
      for (let round = 0; round < 5; round++) {
        const update = randomUpdate(20 + round)
        const step = await encodeWithFeedback(update, residual, { layout, codec, seed: round })
        const got = await decode(step.encoded, codec)
        for (const [index, value] of update.entries()) {
          wanted[index]! += value
          sent[index]! += got[index]!
        }
        residual = step.residual
      }
      const missing = wanted.map((value, index) => Math.abs(value - sent[index]! - residual![index]!))
      expect(Math.max(...missing)).toBeLessThan(1e-5)
    },
  )

  it('rejects a residual of the wrong length', async () => {
    const settings = { layout, codec: { type: 'Int8', rank: 0 } as const, seed: 0 }
    await expect(encodeWithFeedback(values, new Float32Array(3), settings)).rejects.toThrow(
      'the residual has 3 values',
    )
  })
})

it('rejects values outside the Float16 range', () => {
  const one = buildLayout([{ shape: [2], group: 0 }])
  expect(() => encodeUpdate(Float32Array.of(1, 65_520), one, { type: 'Float16' }, 0)).toThrow(
    'value 1 is 65520; the float16 maximum is 65504',
  )
})

function toBytes(array: Float32Array): Uint8Array {
  return new Uint8Array(array.buffer, array.byteOffset, array.byteLength)
}
