import { describe, expect, it } from 'vitest'
import { encodeSafetensors } from '#util/safetensors/file.ts'
import { writeFloats } from '#util/safetensors/floats.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { someNumbers } from '#training/testdata/models.ts'
import { getQuantization } from '../codecs/codec.ts'
import { encodeQuantizedDelta } from '../codecs/deltas/quantized-delta.ts'
import { updateLayout } from '../codecs/layout.ts'
import { readCodes, type WeightDtype, writeCodes } from './half-weights.ts'
import { applyModelDelta, encodeModelDelta } from './model-delta.ts'

const COUNT = 128 * 96
/** The order of the vector differs from the order in the file. */
const parameters = [
  { name: 'weight', shape: [128, 96], trainable: true },
  { name: 'scale', shape: [], trainable: false },
]

function vectorAt(step: number): Float32Array {
  const changes = someNumbers(COUNT + 1, 100)
  return Float32Array.from(
    someNumbers(COUNT + 1, 1),
    (value, index) => value + (step * changes[index]!) / 100,
  )
}

function buildFile(dtype: WeightDtype, values: Float32Array): Uint8Array {
  return encodeSafetensors([
    { name: 'scale', dtype: 'F32', shape: [], data: toBytes(values.subarray(COUNT)) },
    { name: 'mask', dtype, shape: [2], data: writeFloats(dtype, Float32Array.of(-Infinity, NaN)) },
    { name: 'weight', dtype, shape: [128, 96], data: writeFloats(dtype, values.subarray(0, COUNT)) },
    { name: 'steps', dtype: 'I64', shape: [], data: toBytes(BigInt64Array.of(7n)) },
    { name: 'empty', dtype, shape: [0], data: new Uint8Array() },
    { name: 'deep', dtype: 'F32', shape: Array<number>(9).fill(1), data: new Uint8Array(4) },
  ])
}

async function expectRoundTrip(base: Uint8Array, delta: Uint8Array, next: Uint8Array): Promise<void> {
  expect(Buffer.from(await applyModelDelta(base, delta, next.length)).equals(next)).toBe(true)
}

describe.each([
  { dtype: 'F32', magic: 'TRM1', lossless: 0.5, quantized: 0.05 },
  { dtype: 'F16', magic: 'TRH1', lossless: 0.6, quantized: 0.2 },
  { dtype: 'BF16', magic: 'TRH1', lossless: 0.4, quantized: 0.2 },
] as const)('deltas of safetensors files with $dtype', ({ dtype, magic, ...shares }) => {
  const base = buildFile(dtype, vectorAt(0))

  it('reconstructs the exact file from a smaller delta', async () => {
    const next = buildFile(dtype, vectorAt(1))
    const delta = (await encodeModelDelta(base, next))!
    expect(Buffer.from(delta.subarray(0, 4)).toString()).toBe(magic)
    expect(delta.length / next.length).toBeLessThan(shares.lossless)
    await expectRoundTrip(base, delta, next)
  })

  it('uses quantized steps', async () => {
    const { published, delta: step } = await encodeQuantizedDelta({
      base: vectorAt(0),
      next: vectorAt(1),
      seed: 1,
      layout: updateLayout(parameters),
      quantization: getQuantization('Int4', 16),
    })
    const next = buildFile(dtype, published)
    const delta = (await encodeModelDelta(base, next, { parameters, deltas: [step] }))!
    expect(delta.length / next.length).toBeLessThan(shares.quantized)
    await expectRoundTrip(base, delta, next)
  })
})

it('gives each 16-bit pattern a code of its own', () => {
  const patterns = toBytes(Uint16Array.from({ length: 2 ** 16 }, (_, bits) => bits))
  const codes = new Float32Array(2 ** 16)
  readCodes('F16', patterns, codes)
  expect(Buffer.from(writeCodes('F16', codes)).equals(patterns)).toBe(true)
})

it('rejects a later version of the format for 16-bit weights', async () => {
  await expect(applyModelDelta(new Uint8Array(), Buffer.from('TRH2 and more'), 1)).rejects.toThrow(
    /format version 2 /,
  )
})
