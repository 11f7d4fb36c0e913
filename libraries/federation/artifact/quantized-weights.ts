// The quantized part of a model delta, which covers only the parameter tensors, in training order. It reuses the hub's
// quantized deltas, which take a few bits per weight. A lossless delta takes about 20.
import { applyDelta } from '../codecs/deltas/apply-delta.ts'
import type { ByteReader, ByteWriter } from '../codecs/bytes.ts'
import { EncodingError } from '../codecs/errors.ts'
import { type Layout, updateLayout } from '../codecs/layout.ts'
import { bytesSource } from '../codecs/source.ts'
import type { Parameter } from '#training/manifest.ts'
import { codesToNumbers, numbersToCodes } from './half-weights.ts'
import type { StoredWeight } from './model-weights.ts'

/** The quantized steps from the previous version's parameters to this version's. */
export interface QuantizedSteps {
  readonly parameters: readonly (Pick<Parameter, 'name' | 'trainable'> &
    Partial<Pick<Parameter, 'initializer'>>)[]
  /** Quantized deltas to apply in order, starting from the previous version. */
  readonly deltas: readonly Uint8Array[]
}

export interface QuantizedTensor {
  /** The weight's index in the list of weights that both files contain. */
  readonly weight: number
  readonly trainable: boolean
}

export interface QuantizedWeights {
  readonly tensors: readonly QuantizedTensor[]
  readonly deltas: readonly Uint8Array[]
}

/** Limits the decoding time on the node. */
const MAX_DELTAS = 64
const NONE: QuantizedWeights = { tensors: [], deltas: [] }

/** @param names the weights common to both files. Deltas are used only if every parameter is in this list. */
export function selectQuantized(
  names: readonly string[],
  { parameters, deltas }: QuantizedSteps,
): QuantizedWeights {
  const indices = new Map(names.map((name, index) => [name, index]))
  const tensors = parameters.flatMap(({ name, trainable }) => {
    const weight = indices.get(name)
    return weight === undefined ? [] : [{ weight, trainable }]
  })
  const isComplete = tensors.length === parameters.length && deltas.length <= MAX_DELTAS
  return isComplete ? { tensors, deltas } : NONE
}

export function writeQuantized(head: ByteWriter, { tensors, deltas }: QuantizedWeights): void {
  head.varint(deltas.length).varint(tensors.length)
  for (const { weight, trainable } of tensors) head.varint(2 * weight + (trainable ? 1 : 0))
}

/** `weights` is the number of weights common to both files. */
export function readQuantized(
  head: ByteReader,
  weights: number,
  nextDelta: () => Uint8Array,
): QuantizedWeights {
  const steps = head.varint()
  const count = head.varint()
  if (steps > MAX_DELTAS || count > weights)
    throw new EncodingError(`${steps} deltas of ${count} tensors exceed the limit`)
  const tensors = Array.from({ length: count }, () => {
    const field = head.varint()
    return { weight: Math.floor(field / 2), trainable: field % 2 === 1 }
  })
  const named = new Set(tensors.map(({ weight }) => weight))
  if (named.size < count || tensors.some(({ weight }) => weight >= weights))
    throw new EncodingError('a quantized tensor index is duplicated or out of range')
  return { tensors, deltas: Array.from({ length: steps }, nextDelta) }
}

/** Applies the quantized deltas to the codes of the base weights (half-weights.ts) in place. */
export async function applyQuantized(
  values: Float32Array,
  { matrices }: Layout,
  weights: readonly Pick<StoredWeight, 'shape' | 'dtype'>[],
  { tensors, deltas }: QuantizedWeights,
): Promise<Float32Array> {
  if (deltas.length === 0) return values
  const getShape = (weight: number): readonly number[] => weights[weight]?.shape ?? []
  const own = updateLayout(tensors.map(({ weight, trainable }) => ({ shape: getShape(weight), trainable })))
  const slices = tensors.map(({ weight }, index) => {
    const { offset = 0, length = 0 } = matrices[weight] ?? {}
    const at = own.matrices[index]?.offset ?? 0
    return { slice: values.subarray(offset, offset + length), at, dtype: weights[weight]?.dtype ?? 'F32' }
  })
  let parameters: Float32Array = new Float32Array(own.length)
  for (const { slice, at, dtype } of slices) {
    codesToNumbers(dtype, slice)
    parameters.set(slice, at)
  }
  for (const delta of deltas) parameters = await applyDelta(parameters, bytesSource(delta), own)
  for (const { slice, at, dtype } of slices) {
    slice.set(parameters.subarray(at, at + slice.length))
    numbersToCodes(dtype, slice)
  }
  return values
}
