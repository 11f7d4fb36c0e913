// Inspects a request's tensors to estimate its memory use and to decide if a failure is the model's fault.
import type { ModelDescription } from './messages.ts'
import { findColumn, type TensorDescription, type TensorValue } from '#answers/tensors.ts'

/** A timeout or crash is blamed on the model only if the request is within these sizes. */
const ORDINARY_SAMPLES = 64
const ORDINARY_BYTES = 1024 * 1024
/** Larger values overflow float32 when squared, so any model may fail. Unix times in nanoseconds still fit. */
const MAX_ORDINARY_VALUE = 1e19
/** Per-string overhead (slot and header) in JavaScript or ONNX Runtime. */
const BYTES_PER_STRING = 32

export function estimateTensorBytes(tensors: readonly TensorValue[]): number {
  const tensorBytes = ({ data }: TensorValue) =>
    ArrayBuffer.isView(data)
      ? data.byteLength
      : data.reduce((sum, text) => sum + BYTES_PER_STRING + text.length, 0)
  return tensors.reduce((sum, tensor) => sum + tensorBytes(tensor), 0)
}

/** Returns the dynamic first dimensions. Throughout this file, `inputs` and `expected` are in the same order. */
function batchSizes(inputs: readonly TensorValue[], expected: readonly TensorDescription[]): number[] {
  return inputs.filter((_, index) => expected[index]?.shape[0] === -1).map(({ shape }) => shape[0] ?? 1)
}

/** Estimates memory for the computation and an input copy. Excludes one sample, which was allocated at load. */
export function estimateWorkingBytes(
  inputs: readonly TensorValue[],
  { inputs: expected, bytesPerSample = 0 }: ModelDescription,
): number {
  const sizes = batchSizes(inputs, expected)
  // Use the smallest size, because not every first dimension is a batch dimension.
  const samples = sizes.length > 0 ? Math.min(...sizes) : 1
  return estimateTensorBytes(inputs) + bytesPerSample * (samples - 1)
}

/** Whether every dynamic dimension is 1. */
export function isSmallestSize(
  inputs: readonly TensorValue[],
  expected: readonly TensorDescription[],
): boolean {
  return inputs.every(({ shape }, index) =>
    shape.every((size, axis) => size === 1 || size === expected[index]?.shape[axis]),
  )
}

export function isOrdinarySize(
  inputs: readonly TensorValue[],
  expected: readonly TensorDescription[],
): boolean {
  if (isSmallestSize(inputs, expected)) return true
  return (
    batchSizes(inputs, expected).every((size) => size <= ORDINARY_SAMPLES) &&
    estimateTensorBytes(inputs) <= ORDINARY_BYTES
  )
}

/** Describes the first non-finite or extreme input value. Such inputs still run, because some models handle them. */
export function findInputFlaw(
  inputs: readonly TensorValue[],
  expected: readonly TensorDescription[],
): string | undefined {
  for (const [index, { name, data }] of inputs.entries()) {
    const at = findExtremeValue(data, expected[index] ?? {})
    if (at >= 0)
      return `input ${name}: element ${at} is ${String(data[at])}, expected a finite number within ±1e19`
  }
  return undefined
}

/** Call this only to explain a failure. Some models accept inputs with different batch sizes. */
export function findBatchMismatch(
  inputs: readonly TensorValue[],
  expected: readonly TensorDescription[],
): string | undefined {
  const sizes = new Set(batchSizes(inputs, expected))
  return sizes.size > 1 ? `the inputs have different batch sizes: ${[...sizes].join(', ')}` : undefined
}

/** Explains a failed lookup, as in an embedding, if the request itself holds the index. */
export function findBadIndex(inputs: readonly TensorValue[], { message }: Error): string | undefined {
  // eslint-disable-next-line tributary/no-message-parsing -- ONNX Runtime's errors have no code
  const [, index] = /out of data bounds, idx=(-?\d+)/.exec(message) ?? []
  const input = index && inputs.find(({ data }) => data.some((value) => Number(value) === Number(index)))
  return input ? `input ${input.name} has the index ${index}, which is out of range` : undefined
}

/** A OneHotEncoder rejects a value that it was not fitted with, which is the client's mistake. */
export function findUnknownCategory({ message }: Error): string | undefined {
  // eslint-disable-next-line tributary/no-message-parsing -- ONNX Runtime's errors have no code
  return message.includes('Unknown Category')
    ? 'an input has a category that the model does not know'
    : undefined
}

function findExtremeValue(
  data: TensorValue['data'],
  input: Pick<TensorDescription, 'columns' | 'window'>,
): number {
  if (!(data instanceof Float32Array || data instanceof Float64Array)) return -1
  for (let at = 0; at < data.length; at++) {
    if (Math.abs(data[at] ?? 0) <= MAX_ORDINARY_VALUE) continue
    // NaN marks a missing value in an optional column.
    if (!Number.isNaN(data[at]) || !input.columns || !findColumn(at, input)?.optional) return at
  }
  return -1
}
