// Converts between float32 and the other floating-point types. Narrowing rounds to nearest even, like PyTorch.
import * as z from 'zod'

import { toBytes } from '../typed-arrays.ts'
import { type Dtype, DTYPE_BYTES } from './header.ts'

export const FloatDtype = z.enum(['F64', 'F32', 'F16', 'BF16'])
export type FloatDtype = z.infer<typeof FloatDtype>

export function isFloatDtype(dtype: Dtype): dtype is FloatDtype {
  return (FloatDtype.options as readonly Dtype[]).includes(dtype)
}

/** Fills `into`, which has one value for each element. A float64 outside the float32 range becomes infinite. */
export function readFloats(dtype: FloatDtype, data: Uint8Array, into: Float32Array): Float32Array {
  const { buffer, byteOffset } = data.byteOffset % DTYPE_BYTES[dtype] === 0 ? data : Uint8Array.from(data)
  if (dtype === 'BF16') {
    const bits = new Uint32Array(into.buffer, into.byteOffset, into.length)
    const halves = new Uint16Array(buffer, byteOffset, into.length)
    for (let i = 0; i < bits.length; i++) bits[i] = (halves[i] as number) << 16
  } else if (dtype === 'F16') into.set(new Float16Array(buffer, byteOffset, into.length))
  else if (dtype === 'F64') into.set(new Float64Array(buffer, byteOffset, into.length))
  else into.set(new Float32Array(buffer, byteOffset, into.length))
  return into
}

/** F32 gives a view of `values`. A value outside the range of `dtype` becomes infinite. */
export function writeFloats(dtype: FloatDtype, values: Float32Array): Uint8Array {
  if (dtype === 'F32') return toBytes(values)
  if (dtype === 'F64') return toBytes(new Float64Array(values))
  if (dtype === 'F16') return toBytes(new Float16Array(values))
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length)
  const halves = new Uint16Array(values.length)
  for (let i = 0; i < bits.length; i++) {
    const value = bits[i] as number
    halves[i] = Number.isNaN(values[i]) ? BFLOAT16_NAN : (value + 0x7fff + ((value >>> 16) & 1)) >>> 16
  }
  return toBytes(halves)
}

const BFLOAT16_NAN = 0x7fc0
