// Lossless deltas between parameter vectors. Each value is predicted as the base plus a low-rank approximation of the
// change. The prediction error, in ulps, is entropy-coded with row, column and exponent as context. The caller must
// verify the digests of the base and of the result.
import { BLOCK_LENGTH, splitByMatrix, writeContainer } from '../container/container.ts'
import { Container } from '../container/container-reader.ts'
import type { Layout } from '../layout.ts'
import { chooseLowRank } from '../container/low-rank-choice.ts'
import { fillProduct, type Product } from '../container/low-rank.ts'
import { Magnitudes } from '../container/magnitudes.ts'
import type { ByteSource } from '../source.ts'

const KIND = 2
const RANK = 16
/** A float32 equals its integer significand · 2^(max(exponent field, 1) - 150). */
const EXPONENT_BIAS = 150

/** @throws RangeError if the lengths differ */
export function encodeParameterDelta(base: Float32Array, next: Float32Array, layout: Layout): Uint8Array {
  checkLength('base', base, layout)
  checkLength('next', next, layout)
  const change = difference(next, base)
  const lowRanks = layout.matrices.map((matrix) => chooseLowRank(matrix, change, RANK))
  const predicted = new Float32Array(layout.length)
  predict({ base, layout, lowRanks }, 0, predicted)
  const integers = ulpDistances(predicted, next)
  const left = difference(next, predicted)
  const magnitudes = Magnitudes.estimate(layout, left, (index) => integers[index] === 0)
  const units = (start: number, into: Int16Array): void => fillUnits(predicted.subarray(start), into)
  return writeContainer({
    kind: KIND,
    layout,
    fields: new Uint8Array(0),
    lowRanks,
    magnitudes,
    integers,
    units,
  })
}

/** Reconstructs `next` bit for bit from the encoder's `base`. Throws EncodingError for an invalid delta. */
export async function applyParameterDelta(
  base: Float32Array,
  delta: ByteSource,
  layout: Layout,
): Promise<Float32Array> {
  checkLength('base', base, layout)
  const container = await Container.open(delta, layout, { kind: KIND, fieldsSize: 0 })
  const next = new Float32Array(layout.length)
  const integers = new Int32Array(BLOCK_LENGTH)
  for (let start = 0; start < layout.length; start += BLOCK_LENGTH) {
    const into = next.subarray(start, start + BLOCK_LENGTH)
    predict({ base, layout, lowRanks: container.lowRanks }, start, into)
    const own = integers.subarray(0, into.length)
    await container.decode(start / BLOCK_LENGTH, own, (_, units) => fillUnits(into, units))
    advance(into, own)
  }
  return next
}

interface Prediction {
  readonly base: Float32Array
  readonly layout: Layout
  readonly lowRanks: readonly (Product | undefined)[]
}

/** Matrices with non-finite values have no low-rank part, because computed NaN bits differ between machines. */
function predict({ base, layout, lowRanks }: Prediction, start: number, into: Float32Array): void {
  into.set(base.subarray(start, start + into.length))
  for (const { matrix, index, from, at, count } of splitByMatrix(layout, start, into.length)) {
    const lowRank = lowRanks[index]
    if (!lowRank) continue
    const change = new Float64Array(count)
    fillProduct(lowRank, matrix.columns, from, change)
    for (let i = 0; i < count; i++) {
      into[at + i] = (into[at + i] as number) + (change[i] as number)
    }
  }
}

function difference(next: Float32Array, from: Float32Array): Float32Array {
  const values = new Float32Array(next.length)
  for (let i = 0; i < values.length; i++) values[i] = (next[i] as number) - (from[i] as number)
  return values
}

/** Signed distances in ulps, modulo 2^32. -0 and 0 are one ulp apart. */
function ulpDistances(from: Float32Array, to: Float32Array): Int32Array {
  const a = toBits(from)
  const b = toBits(to)
  const distance = new Int32Array(a.length)
  for (let i = 0; i < a.length; i++) distance[i] = (toOrdered(b[i] as number) - toOrdered(a[i] as number)) | 0
  return distance
}

/** The inverse of `ulpDistances`: moves each value by the given number of ulps. */
function advance(values: Float32Array, by: Int32Array): void {
  const bits = toBits(values)
  for (let i = 0; i < bits.length; i++) {
    bits[i] = toOrdered((toOrdered(bits[i] as number) + (by[i] as number)) | 0)
  }
}

/** An order-preserving map from float bits to integers. It is its own inverse. */
function toOrdered(bits: number): number {
  return bits < 0 ? bits ^ 0x7fff_ffff : bits
}

/** Writes log2 of each value's ulp. */
function fillUnits(values: Float32Array, into: Int16Array): void {
  const bits = toBits(values)
  for (let i = 0; i < into.length; i++) {
    into[i] = Math.max(1, ((bits[i] as number) >>> 23) & 0xff) - EXPONENT_BIAS
  }
}

function toBits(values: Float32Array): Int32Array {
  return new Int32Array(values.buffer, values.byteOffset, values.length)
}

function checkLength(name: string, values: Float32Array, layout: Layout): void {
  if (values.length === layout.length) return
  throw new RangeError(`${name} has ${values.length} values; the layout has ${layout.length}`)
}
