// Encodes and decodes updates. Encoding is deterministic for a given seed. Decoding fully validates untrusted input and
// returns only finite values (except for Float32; see float32Reader).
import type { UpdateReader } from '../aggregation/reader.ts'
import type { UploadCodec } from './configuration.ts'
import type { Decoders } from './container/container-reader.ts'
import { encodeFloat16, float16Size, openFloat16 } from './float16.ts'
import type { Layout } from './layout.ts'
import { encodeQuantized, openQuantized, type Quantization, quantizedSizeBound } from './quantized.ts'
import { decodeAll, float32Reader } from './reader.ts'
import { bytesSource, type ByteSource } from './source.ts'
import { encodeSparse, openSparse, sparseSizeBound } from './sparse.ts'

/** Expected relative error: 0.0146. On real updates, 8-bit quantization in blocks of 4,096 has the same error. */
const INT8_STEP = 0.0505
/** Expected relative error: 0.094. On real updates, NF4 in blocks of 64 has an error of 0.095 to 0.099. */
const INT4_STEP = 0.325

/** Returns the quantization settings, which uploads and downloads share. */
export function getQuantization(type: 'Int8' | 'Int4', rank: number): Quantization {
  return { step: type === 'Int8' ? INT8_STEP : INT4_STEP, rank }
}

interface Codec<Parameters> {
  encode(values: Float32Array, layout: Layout, parameters: Parameters, seed: number): Uint8Array
  /** Upper bound on the encoded size in bytes. */
  sizeBound(layout: Layout, parameters: Parameters): number
  open(
    source: ByteSource,
    layout: Layout,
    parameters: Parameters,
    kernels?: Decoders,
  ): Promise<UpdateReader> | UpdateReader
}

const quantized: Codec<Extract<UploadCodec, { type: 'Int8' | 'Int4' }>> = {
  encode: (values, layout, { type, rank }, seed) =>
    encodeQuantized(values, layout, getQuantization(type, rank), seed),
  sizeBound: quantizedSizeBound,
  open: (source, layout, _parameters, kernels) => openQuantized(source, layout, kernels),
}
const sparse: Codec<Extract<UploadCodec, { type: 'TopK' | 'SparseTernary' }>> = {
  encode: encodeSparse,
  sizeBound: sparseSizeBound,
  open: openSparse,
}

const codecs: { readonly [Type in UploadCodec['type']]: Codec<Extract<UploadCodec, { type: Type }>> } = {
  Float32: {
    encode: ({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength),
    sizeBound: (layout) => 4 * layout.length,
    open: (source, layout) => float32Reader(source, layout.length),
  },
  Float16: { encode: encodeFloat16, sizeBound: float16Size, open: openFloat16 },
  Int8: quantized,
  Int4: quantized,
  TopK: sparse,
  SparseTernary: sparse,
}

const getCodec = ({ type }: UploadCodec): Codec<UploadCodec> => codecs[type]

/**
 * Encodes an update. For Float32 the result shares memory with `values`.
 * @param seed 32 random bits, fresh for each update; deterministic codecs ignore it
 * @throws RangeError if a value is non-finite or out of the codec's range, or the length is wrong
 */
export function encodeUpdate(
  values: Float32Array,
  layout: Layout,
  codec: UploadCodec,
  seed: number,
): Uint8Array {
  return getCodec(codec).encode(values, layout, codec, seed)
}

/** Upper bound on the encoded size in bytes. Receivers can reject larger updates without reading them. */
export function updateSizeBound(layout: Layout, codec: UploadCodec): number {
  return getCodec(codec).sizeBound(layout, codec)
}

/** Takes ownership of `source` and closes it on failure. Results are bit-identical with or without `kernels`. */
export async function openUpdate(
  source: ByteSource,
  layout: Layout,
  codec: UploadCodec,
  kernels?: Decoders,
): Promise<UpdateReader> {
  try {
    return await getCodec(codec).open(source, layout, codec, kernels)
  } catch (error) {
    await source.close()
    throw error
  }
}

export interface Feedback {
  readonly encoded: Uint8Array
  /** The encoding error. The node stores it and adds it to its next update. */
  readonly residual: Float32Array
}

/** Encodes the update plus the last round's encoding error (Seide et al. 2014; Karimireddy et al. 2019). */
export async function encodeWithFeedback(
  values: Float32Array,
  residual: Float32Array | undefined,
  settings: { readonly layout: Layout; readonly codec: UploadCodec; readonly seed: number },
): Promise<Feedback> {
  if (residual && residual.length !== values.length) {
    throw new RangeError(`the residual has ${residual.length} values; the update has ${values.length}`)
  }
  const { layout, codec, seed } = settings
  const corrected = values.map((value, index) => value + (residual?.[index] ?? 0))
  const encoded = encodeUpdate(corrected, layout, codec, seed)
  const sent = await decodeAll(await openUpdate(bytesSource(encoded), layout, codec))
  return { encoded, residual: corrected.map((value, index) => value - (sent[index] as number)) }
}
