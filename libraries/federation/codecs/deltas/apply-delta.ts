// Detects whether a parameter delta is lossless or quantized, and applies it. Runs on nodes.
import { readKind } from '../container/container-reader.ts'
import type { Layout } from '../layout.ts'
import { applyParameterDelta } from './lossless-delta.ts'
import { applyQuantizedDelta } from './quantized-delta.ts'
import { QUANTIZED_KIND } from '../quantized.ts'
import type { ByteSource } from '../source.ts'

/** Reproduces the hub's parameters exactly, given the hub's `base`. Throws EncodingError for an invalid delta. */
export async function applyDelta(
  base: Float32Array,
  delta: ByteSource,
  layout: Layout,
): Promise<Float32Array> {
  const isQuantized = (await readKind(delta)) === QUANTIZED_KIND
  return await (isQuantized ? applyQuantizedDelta : applyParameterDelta)(base, delta, layout)
}
