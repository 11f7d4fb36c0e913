// Quantized deltas for parameter downloads. The hub distributes base + quantized change, so nodes that apply the delta
// get identical bits. The quantization error is carried into the next delta and does not accumulate.
import { decodeAll } from '../reader.ts'
import { encodeQuantized, openQuantized, type Quantization } from '../quantized.ts'
import { EXACT, type Layout } from '../layout.ts'
import { bytesSource, type ByteSource } from '../source.ts'

export interface QuantizedDeltaRequest {
  /** The parameters that the nodes already have. */
  readonly base: Float32Array
  /** The merged parameters. */
  readonly next: Float32Array
  readonly layout: Layout
  readonly quantization: Quantization
  /** 32 random bits, fresh for each delta. */
  readonly seed: number
  /** The quantization error carried over from the previous delta, if any. */
  readonly carry?: Float32Array
}

export interface QuantizedDelta {
  /** The new parameters: the base with the delta applied. */
  readonly published: Float32Array<ArrayBuffer>
  readonly delta: Uint8Array
  /** The quantization error. Pass it to the next call. */
  readonly carry: Float32Array<ArrayBuffer>
}

export async function encodeQuantizedDelta(request: QuantizedDeltaRequest): Promise<QuantizedDelta> {
  const { base, next, layout, carry } = request
  if (base.length !== next.length || (carry && carry.length !== next.length)) {
    throw new RangeError(`base has ${base.length} values, next ${next.length}, carry ${carry?.length ?? 0}`)
  }
  const change = computeResidual(base, request)
  const delta = encodeQuantized(change, layout, request.quantization, request.seed)
  const published = await applyQuantizedDelta(base, bytesSource(delta), layout)
  return { published, delta, carry: zeroExact(computeResidual(published, request), layout) }
}

/** Computes `next + carry − given`. A loop needs a tenth of the memory that TypedArray.from would use. */
function computeResidual(
  given: Float32Array,
  { next, carry }: QuantizedDeltaRequest,
): Float32Array<ArrayBuffer> {
  const residual = new Float32Array(next.length)
  for (let i = 0; i < residual.length; i++)
    residual[i] = (next[i] as number) + (carry?.[i] ?? 0) - (given[i] as number)
  return residual
}

/** Clears the carry of the running state, which is never quantized. A carry could make a variance negative. */
function zeroExact(values: Float32Array<ArrayBuffer>, { matrices }: Layout): Float32Array<ArrayBuffer> {
  for (const { group, offset, length } of matrices) {
    if (group === EXACT) values.fill(0, offset, offset + length)
  }
  return values
}

/** @throws EncodingError if the bytes are not a quantized delta for this layout */
export async function applyQuantizedDelta(
  base: Float32Array,
  delta: ByteSource,
  layout: Layout,
): Promise<Float32Array<ArrayBuffer>> {
  if (base.length !== layout.length) {
    throw new RangeError(`base has ${base.length} values; the layout has ${layout.length}`)
  }
  const values = await decodeAll(await openQuantized(delta, layout))
  for (let i = 0; i < values.length; i++) values[i] = (base[i] as number) + (values[i] as number)
  return values
}
