// Lets the float32 delta codec encode 16-bit weights. Widening would add 16 bits that the codec cannot predict, so
// each value is mapped to a float32 "code" instead: neighboring 16-bit values have codes that are one ulp apart.
import { readFloats, writeFloats } from '#util/safetensors/floats.ts'
import { toBytes } from '#util/typed-arrays.ts'

/** A delta stores the index of a weight's type in this list. */
export const WEIGHT_DTYPES = ['F32', 'F16', 'BF16'] as const
export type WeightDtype = (typeof WEIGHT_DTYPES)[number]

/** Float32 values near this one are consecutive integers. */
const ORIGIN = 1.5 * 2 ** 23

/** Fills `into`, which has one value for each element. A float32 is its own code. */
export function readCodes(dtype: WeightDtype, data: Uint8Array, into: Float32Array): void {
  if (dtype === 'F32') {
    toBytes(into).set(data)
    return
  }
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength)
  for (let i = 0; i < into.length; i++) into[i] = ORIGIN + toOrdered(view.getInt16(2 * i, true))
}

/** The inverse of readCodes(). F32 gives a view of `codes`. */
export function writeCodes(dtype: WeightDtype, codes: Float32Array): Uint8Array {
  if (dtype === 'F32') return toBytes(codes)
  const halves = new Int16Array(codes.length)
  for (let i = 0; i < halves.length; i++) halves[i] = toOrdered((codes[i] as number) - ORIGIN)
  return toBytes(halves)
}

/** Replaces codes with the numbers that they stand for. */
export function codesToNumbers(dtype: WeightDtype, values: Float32Array): void {
  if (dtype !== 'F32') readFloats(dtype, writeCodes(dtype, values), values)
}

/** Rounds numbers to `dtype` and replaces them with their codes. */
export function numbersToCodes(dtype: WeightDtype, values: Float32Array): void {
  if (dtype !== 'F32') readCodes(dtype, writeFloats(dtype, values), values)
}

/** An order-preserving map from sign and magnitude to integers. It is its own inverse. */
function toOrdered(bits: number): number {
  return bits < 0 ? bits ^ 0x7fff : bits
}
