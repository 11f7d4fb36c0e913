// The jobs that encode parameters or a version as a delta from an earlier one.
import { readFile } from 'node:fs/promises'
import { encodeModelDelta } from '#federation/artifact/model-delta.ts'
import { getQuantization } from '#federation/codecs/codec.ts'
import { encodeParameterDelta } from '#federation/codecs/deltas/lossless-delta.ts'
import { encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { openFile } from '#federation/codecs/source.ts'
import type { DeltaParts, ModelDeltaParts, QuantizeParts } from '#federation/coordinator/compiler.ts'
import { readParameterLayout } from '#federation/parameter-layout.ts'
import { toBytes } from '#util/typed-arrays.ts'
import type { CompilerResults } from './jobs.ts'
import type { WriteOutput } from './output.ts'

/** The rank of the low-rank part matches the upload default. A higher rank would cost time but no extra bytes. */
const PUBLICATION_RANK = 16

export async function encodeDelta(
  { base, next, tensors }: DeltaParts,
  output: WriteOutput,
): Promise<CompilerResults['delta']> {
  return output(encodeParameterDelta(await readFloats(base), await readFloats(next), updateLayout(tensors)))
}

export async function quantize(
  { type, tensors, seed, ...parts }: QuantizeParts,
  output: WriteOutput,
): Promise<CompilerResults['quantize']> {
  const { published, delta, carry } = await encodeQuantizedDelta({
    base: await readFloats(parts.base),
    next: await readFloats(parts.next),
    seed,
    ...(parts.carry !== undefined && { carry: await readFloats(parts.carry) }),
    layout: updateLayout(tensors),
    quantization: getQuantization(type, PUBLICATION_RANK),
  })
  const made = { parameters: await output(toBytes(published)), delta: await output(delta) }
  return { ...made, carry: await output(toBytes(carry)) }
}

export async function encodeVersionDelta(
  { base, next, rounding }: ModelDeltaParts,
  output: WriteOutput,
): Promise<CompilerResults['modelDelta']> {
  const rounded = rounding && {
    parameters: readParameterLayout(await readFile(rounding.manifest, 'utf8')).parameters,
    deltas: await Promise.all(rounding.deltas.map(async (path) => readFile(path))),
  }
  const delta = await encodeModelDelta(await readFile(base), await readFile(next), rounded)
  return delta && output(delta)
}

async function readFloats(path: string): Promise<Float32Array> {
  const file = await openFile(path)
  try {
    const values = new Float32Array(file.size / Float32Array.BYTES_PER_ELEMENT)
    await file.read(0, new Uint8Array(values.buffer))
    return values
  } finally {
    await file.close()
  }
}
