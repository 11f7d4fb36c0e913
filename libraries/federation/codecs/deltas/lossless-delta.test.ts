import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { getQuantization } from '../codec.ts'
import { EncodingError } from '../errors.ts'
import { buildLayout, updateLayout } from '../layout.ts'
import { applyParameterDelta, encodeParameterDelta } from './lossless-delta.ts'
import { applyQuantizedDelta, encodeQuantizedDelta } from './quantized-delta.ts'
import { bytesSource } from '../source.ts'
import { randomUpdate, layout, relativeError } from '../testing/updates.ts'
import { containerSizeBound } from '../container/container.ts'
import { quantizedSizeBound } from '../quantized.ts'

const base = randomUpdate(1).map((value) => value + Math.fround(0.02))
const change = randomUpdate(2).map((value) => value / 100)
const next = base.map((value, index) => value + change[index]!)

const toBytes = (values: Float32Array): Buffer =>
  Buffer.from(values.buffer, values.byteOffset, values.byteLength)

describe('lossless parameter deltas', () => {
  const delta = encodeParameterDelta(base, next, layout)

  it('reconstructs the exact bits from a delta that is smaller than the parameters', async () => {
    const got = await applyParameterDelta(base, bytesSource(delta), layout)
    expect(toBytes(got).equals(toBytes(next))).toBe(true)
    expect(delta.length).toBeLessThan(0.7 * 4 * layout.length)
    expect(delta.length).toBeLessThan(containerSizeBound(layout, 0))
  })

  it('encodes deterministically', () => {
    expect(Buffer.from(encodeParameterDelta(base, next, layout)).equals(delta)).toBe(true)
  })

  it('encodes unchanged parameters in under 200 bytes', async () => {
    const nothing = encodeParameterDelta(base, base, layout)
    expect(nothing.length).toBeLessThan(200)
    expect(toBytes(await applyParameterDelta(base, bytesSource(nothing), layout)).equals(toBytes(base))).toBe(
      true,
    )
  })

  it('is exact for signed zeros, denormals, extremes, infinities and NaN', async () => {
    const special = [0, 0x8000_0000, 1, 0x8000_0001, 0x007f_ffff, 0x0080_0000, 0x7f7f_ffff, 0xff7f_ffff]
    const bits = fc.oneof(
      fc.nat(0xffff_ffff),
      fc.constantFrom(...special, 0x7f80_0000, 0xff80_0000, 0x7fc0_0001, 0x3f80_0000, 0x3f80_0001),
    )
    const pairs = fc.array(fc.tuple(bits, bits), { minLength: 1, maxLength: 400 })
    await fc.assert(
      fc.property(pairs, fc.boolean(), async (list, square) => {
        const repeats = square ? 40 : 1
        const column = (which: 0 | 1): Float32Array =>
          new Float32Array(
            Uint32Array.from({ length: list.length * repeats }, (_, i) => list[i % list.length]![which])
              .buffer,
          )
        const from = column(0)
        const to = column(1)
        const own = buildLayout([{ shape: square ? [repeats, list.length] : [list.length], group: 0 }])
        const encoded = encodeParameterDelta(from, to, own)
        const got = await applyParameterDelta(from, bytesSource(encoded), own)
        expect(toBytes(got).equals(toBytes(to))).toBe(true)
        expect(encoded.length).toBeLessThanOrEqual(containerSizeBound(own, 0))
      }),
      { numRuns: 300, seed: 11 },
    )
  })

  it('rejects a truncated delta or a corrupt prefix', async () => {
    for (const length of [0, 5, 12, 40, delta.length >> 1, delta.length - 1]) {
      const cut = applyParameterDelta(base, bytesSource(delta.slice(0, length)), layout)
      await expect(cut, String(length)).rejects.toThrow(EncodingError)
    }
    for (let at = 0; at < 12; at++) {
      const damaged = delta.slice()
      damaged[at]! ^= 0x41
      const read = applyParameterDelta(base, bytesSource(damaged), layout)
      await expect(read, String(at)).rejects.toThrow(EncodingError)
    }
  })

  it.each([
    { log: 23, says: /has rank 104/ },
    { log: 24, says: /window of at most 8388608 bytes.*too much memory/ },
  ])('rejects a crafted header with a zstd window of 2^$log bytes', async ({ log, says }) => {
    // A zstd frame: magic number, no checksum, window size, and one final raw block of 5 bytes.
    const frame = [0x28, 0xb5, 0x2f, 0xfd, 0, (log - 10) << 3, 1 | (5 << 3), 0, 0, ...Buffer.from('hello')]
    const prefix = Buffer.from(delta.subarray(0, 12))
    prefix.writeUInt32LE(frame.length, 8)
    const hostile = Buffer.concat([prefix, Buffer.from(frame), delta])
    const applied = applyParameterDelta(base, bytesSource(hostile), layout)
    await expect(applied).rejects.toThrow(EncodingError)
    await expect(applied).rejects.toThrow(says)
  })

  it('cannot be applied as a quantized delta', async () => {
    await expect(applyQuantizedDelta(base, bytesSource(delta), layout)).rejects.toThrow(
      'kind 2; 1 is expected',
    )
  })

  it('rejects a different layout or parameter length', async () => {
    const other = buildLayout([{ shape: [layout.length], group: 0 }])
    await expect(applyParameterDelta(base, bytesSource(delta), other)).rejects.toThrow(EncodingError)
    expect(() => encodeParameterDelta(base.subarray(1), next, layout)).toThrow('base has')
    expect(() => encodeParameterDelta(base, next.subarray(1), layout)).toThrow('next has')
  })
})

describe('quantized parameter deltas', () => {
  it.each([
    { type: 'Int8' as const, error: 0.0147 },
    { type: 'Int4' as const, error: 0.099 },
  ])(
    'lets a node reproduce the published parameters exactly, and stays within the error bound ($type)',
    async ({ type, error }) => {
      const quantization = getQuantization(type, 16)
      const { published, delta } = await encodeQuantizedDelta({ base, next, layout, quantization, seed: 5 })
      expect(
        toBytes(await applyQuantizedDelta(base, bytesSource(delta), layout)).equals(toBytes(published)),
      ).toBe(true)
      const got = published.map((value, index) => value - base[index]!)
      // The margin covers float32 rounding of the parameters, which is noticeable for small changes.
      expect(relativeError(got, change)).toBeLessThan(error * 1.01)
      expect(delta.length).toBeLessThan(quantizedSizeBound(layout))
    },
  )

  it('does not quantize the running state or carry an error forward for it', async () => {
    const own = updateLayout([
      { shape: [3], trainable: true },
      { shape: [1], trainable: false },
    ])
    const quantization = getQuantization('Int8', 0)
    const variance = [1000, 1 / 3, 1e-6]
    let published = Float32Array.of(1, 2, 3, 1000)
    let carry = new Float32Array(4)
    for (const [seed, value] of variance.entries()) {
      const target = Float32Array.of(2, 3, 5, value)
      const made = await encodeQuantizedDelta({
        base: published,
        next: target,
        layout: own,
        quantization,
        seed,
        carry,
      })
      published = made.published
      carry = made.carry
      expect(carry[3]).toBe(0)
      expect(published[3]).toBeGreaterThanOrEqual(0)
    }
  })

  it('does not accumulate quantization error over many versions', async () => {
    const quantization = getQuantization('Int4', 16)
    let target: Float32Array = base
    let published: Float32Array = base
    let carry: Float32Array | undefined
    for (let version = 0; version < 12; version++) {
      const step = randomUpdate(30 + version).map((value) => value / 100)
      const merged = published.map((value, index) => value + step[index]!)
      target = target.map((value, index) => value + step[index]!)
      const request = { base: published, next: merged, layout, quantization, seed: version }
      const result = await encodeQuantizedDelta({ ...request, ...(carry && { carry }) })
      published = result.published
      carry = result.carry
    }
    const whole = target.map((value, index) => value - base[index]!)
    const got = published.map((value, index) => value - base[index]!)
    expect(relativeError(got, whole)).toBeLessThan(0.05)
    const restored = published.map((value, index) => value + carry![index]!)
    expect(relativeError(restored, target)).toBeLessThan(1e-6)
  })
})
