import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { toBytes } from '../typed-arrays.ts'
import { decodeSafetensors, encodeSafetensors, type Tensor } from './file.ts'
import { type FloatDtype, readFloats, writeFloats } from './floats.ts'
import { isSafetensors, SafetensorsError } from './header.ts'

/** Written by safetensors.torch: `b` is [1.5, -2] in bfloat16, and `a` is the int64 scalar 7. */
const RECORDED = Buffer.from(
  '90000000000000007b225f5f6d657461646174615f5f223a7b22666f726d6174223a227074227d2c2261223a7b226474' +
    '797065223a22493634222c227368617065223a5b5d2c22646174615f6f666673657473223a5b302c385d7d2c2262223a' +
    '7b226474797065223a2242463136222c227368617065223a5b325d2c22646174615f6f666673657473223a5b382c3132' +
    '5d7d7d20202020200700000000000000c03f00c0',
  'hex',
)

function withHeader(header: unknown, dataBytes: number): Uint8Array {
  const json = Buffer.from(typeof header === 'string' ? header : JSON.stringify(header))
  return Buffer.concat([toBytes(BigUint64Array.of(BigInt(json.length))), json, Buffer.alloc(dataBytes)])
}

const entry = (first: number, end: number, changes = {}) => ({
  dtype: 'F32',
  shape: [1],
  data_offsets: [first, end],
  ...changes,
})

describe('safetensors files', () => {
  it('are read and written as the reference implementation does', () => {
    const { tensors, metadata } = decodeSafetensors(Uint8Array.from(RECORDED))
    expect(metadata).toEqual({ format: 'pt' })
    expect(tensors).toEqual([
      { name: 'a', dtype: 'I64', shape: [], data: toBytes(BigInt64Array.of(7n)) },
      { name: 'b', dtype: 'BF16', shape: [2], data: writeFloats('BF16', Float32Array.of(1.5, -2)) },
    ])
    expect(encodeSafetensors(tensors.toReversed(), metadata)).toEqual(RECORDED)
  })

  it('keep empty tensors and names that are special in JavaScript', () => {
    const tensors: Tensor[] = [
      { name: 'constructor', dtype: 'U8', shape: [0, 3], data: new Uint8Array() },
      { name: '__proto__', dtype: 'U8', shape: [1], data: Uint8Array.of(5) },
    ]
    expect(decodeSafetensors(Uint8Array.from(encodeSafetensors(tensors))).tensors).toEqual(tensors)
  })

  it.each([
    ['no header', new Uint8Array(4), 'does not start with'],
    ['a cut header', withHeader({ a: entry(0, 4) }, 4).subarray(0, 20), 'ends inside its header'],
    ['broken JSON', withHeader('{"a":', 0), 'not valid JSON'],
    ['an unknown dtype', withHeader({ a: entry(0, 4, { dtype: 'F4' }) }, 4), 'unsupported dtype'],
    ['a negative size', withHeader({ a: entry(0, 4, { shape: [-1] }) }, 4), 'invalid shape'],
    ['a huge shape', withHeader({ a: entry(0, 4, { shape: [2 ** 40, 2 ** 40] }) }, 4), 'does not match'],
    ['overlapping tensors', withHeader({ a: entry(0, 4), b: entry(0, 4) }, 4), 'overlap'],
    ['missing data', withHeader({ a: entry(0, 4) }, 3), 'truncated'],
    ['extra data', withHeader({ a: entry(0, 4) }, 5), 'extra bytes'],
    ['numbers as metadata', withHeader({ __metadata__: { a: 1 } }, 0), 'strings'],
  ])('are rejected with %s', (_name, bytes, expected) => {
    expect(() => decodeSafetensors(bytes)).toThrow(expected)
  })

  it('give tensors or a SafetensorsError, whichever byte is changed', async () => {
    await fc.assert(
      fc.property(fc.nat(RECORDED.length - 1), fc.nat(255), (at, value) => {
        try {
          const { tensors } = decodeSafetensors(Uint8Array.from(RECORDED).with(at, value))
          expect(tensors.reduce((sum, { data }) => sum + data.length, 0)).toBe(12)
        } catch (error) {
          expect(error).toBeInstanceOf(SafetensorsError)
        }
      }),
    )
  })

  it('are told from ONNX and zip files', () => {
    const starts = [RECORDED, Buffer.from('\x08\x0a\x12\x07pytorch'), Buffer.from('PK\x03\x04\0\0\0\0\0')]
    expect(starts.map(isSafetensors)).toEqual([true, false, false])
  })
})

describe('floats', () => {
  it.each<[FloatDtype, number, number]>([
    ['BF16', 1 + 2 ** -8, 1],
    ['BF16', 1 + 3 * 2 ** -8, 1 + 2 ** -6],
    ['BF16', -3.4e38, -Infinity],
    ['BF16', NaN, NaN],
    ['F16', 1 + 2 ** -11, 1],
    ['F16', 70_000, Infinity],
    ['F64', 0.1, Math.fround(0.1)],
    ['F32', -0, -0],
  ])('%s rounds %s to %s, also from an unaligned position', (dtype, value, expected) => {
    const unaligned = Uint8Array.of(0, ...writeFloats(dtype, Float32Array.of(value))).subarray(1)
    expect(readFloats(dtype, unaligned, new Float32Array(1))[0]).toBe(expected)
  })
})
