// Inputs and comparisons for the conformance tests of the kernels.
import * as fc from 'fast-check'

export const f32 = (...values: number[]): Float32Array => Float32Array.from(values)

export const f64 = (...values: number[]): Float64Array => Float64Array.from(values)

/** Bitwise equality, so +0 and −0 differ. */
export function sameBits(a: ArrayBufferView, b: ArrayBufferView): boolean {
  const bytes = (v: ArrayBufferView): Buffer => Buffer.from(v.buffer, v.byteOffset, v.byteLength)
  return bytes(a).equals(bytes(b))
}

/** Values that expose a wrong summation order, flushed denormals or a fused multiply-add. */
export const value = fc.oneof(
  fc.float({ noNaN: true, noDefaultInfinity: true }),
  fc.constantFrom(0, -0, 1, -1, 1e-45, -1e-45, 3.4e38, -3.4e38, 1e-30, 16777216, 0.1).map(Math.fround),
  fc.integer({ min: -3, max: 3 }),
)

export interface Updates {
  readonly updates: Float32Array[]
  readonly length: number
}

export const arbitraryUpdates = (maximum: number): fc.Arbitrary<Updates> =>
  fc
    .tuple(fc.integer({ min: 1, max: maximum }), fc.integer({ min: 0, max: 70 }))
    .chain(([n, length]) =>
      fc
        .array(fc.array(value, { minLength: length, maxLength: length }), { minLength: n, maxLength: n })
        .map((rows) => ({ length, updates: rows.map((row) => Float32Array.from(row)) })),
    )

export function column({ updates }: Updates, i: number): number[] {
  return updates.map((update) => update[i]!).sort((a, b) => a - b)
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, one) => sum + one, 0) / values.length
}
