import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { fromBinary, toBinary } from './binary-tensors.ts'
import type { ElementType, TensorData } from '#answers/tensors.ts'
import { DATATYPES } from '#answers/json-tensors.ts'

function read(type: ElementType, data: Uint8Array, shape: readonly number[]): TensorData {
  const expected = { name: 'x', type, shape: shape.map(() => -1) }
  return fromBinary({ name: 'x', datatype: DATATYPES[type], shape, data }, expected).data
}

describe('binary tensors', () => {
  it.each<{ type: ElementType; hex: string; want: TensorData }>([
    { type: 'float32', hex: '0000803f0000c07f', want: Float32Array.of(1, NaN) },
    { type: 'float64', hex: '000000000000f03f', want: Float64Array.of(1) },
    { type: 'int16', hex: 'feff0100', want: Int16Array.of(-2, 1) },
    { type: 'int64', hex: '0100000000002000', want: BigInt64Array.of(2n ** 53n + 1n) },
    { type: 'uint64', hex: 'ffffffffffffffff', want: BigUint64Array.of(2n ** 64n - 1n) },
    { type: 'bool', hex: '0100', want: Uint8Array.of(1, 0) },
    { type: 'string', hex: '02000000c3a900000000', want: ['é', ''] },
  ])('decodes and encodes $type in little-endian order', ({ type, hex, want }) => {
    const bytes = Buffer.from(hex, 'hex')
    // Binary data follows the JSON header, so it may be unaligned.
    const behind = Buffer.concat([Buffer.alloc(1), bytes]).subarray(1)
    const data = read(type, behind, [want.length])
    expect(data).toEqual(want)
    expect(Buffer.from(toBinary({ data })).toString('hex')).toBe(hex)
  })

  it('round-trips arbitrary strings', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string({ unit: 'grapheme' }), { minLength: 1 }), (strings) => {
        expect(read('string', toBinary({ data: strings }), [strings.length])).toEqual(strings)
      }),
    )
  })

  it.each<{ name: string; type: ElementType; hex: string; count: number; want: string }>([
    {
      name: 'too few bytes',
      type: 'float32',
      hex: '0000803f',
      count: 2,
      want: 'input x: 4 bytes given, 8 expected for FP32 of shape [2]',
    },
    { name: 'a boolean with value 2', type: 'bool', hex: '02', count: 1, want: 'neither 0 nor 1' },
    {
      name: 'a truncated length prefix',
      type: 'string',
      hex: '0100',
      count: 1,
      want: 'element 0 is not a 4-byte length',
    },
    {
      name: 'a truncated string',
      type: 'string',
      hex: '0200000041',
      count: 1,
      want: 'element 0 is not a 4-byte length',
    },
    { name: 'invalid UTF-8', type: 'string', hex: '01000000ff', count: 1, want: 'that many bytes of UTF-8' },
    {
      name: 'too few strings',
      type: 'string',
      hex: '0100000041',
      count: 2,
      want: '1 strings given, 2 expected',
    },
  ])('rejects $name', ({ type, hex, count, want }) => {
    expect(() => read(type, Buffer.from(hex, 'hex'), [count])).toThrow(want)
  })
})
