// Properties of a request's tensors that decide how much memory it needs, and whether its outcome says anything about the model.
import { columnOf, type ModelDescription, type TensorDescription, type TensorValue } from './model-jobs.ts'

/** Up to these sizes a timeout or a crash is the model's failure. Above them it is the request's. */
const ORDINARY_SAMPLES = 64
const ORDINARY_BYTES = 1024 * 1024
/** Beyond it even a square overflows float32, so any model may fail. Nanoseconds since 1970 stay below it. */
const LARGEST_ORDINARY_VALUE = 1e19
/** A slot and a header, in JavaScript or in ONNX Runtime. */
const BYTES_PER_STRING = 32

export function bytesOf(tensors: readonly TensorValue[]): number {
  const sizeOf = ({ data }: TensorValue) =>
    ArrayBuffer.isView(data)
      ? data.byteLength
      : data.reduce((sum, text) => sum + BYTES_PER_STRING + text.length, 0)
  return tensors.reduce((sum, tensor) => sum + sizeOf(tensor), 0)
}

/** The first dimension of each input that has a dynamic one. In this file, inputs are in the order of their descriptions. */
function batchSizes(inputs: readonly TensorValue[], expected: readonly TensorDescription[]): number[] {
  return inputs.flatMap(({ shape }, index) => (expected[index]?.shape[0] === -1 ? shape.slice(0, 1) : []))
}

/** The thread's copy of the inputs, and the model's working memory. One sample is known to fit: the model was loaded with it. */
export function workingBytesOf(
  inputs: readonly TensorValue[],
  { inputs: expected, bytesPerSample = 0 }: ModelDescription,
): number {
  const sizes = batchSizes(inputs, expected)
  // The smallest, as not every first dimension is a batch.
  const samples = sizes.length > 0 ? Math.min(...sizes) : 1
  return bytesOf(inputs) + bytesPerSample * (samples - 1)
}

export function isOrdinarySize(
  inputs: readonly TensorValue[],
  expected: readonly TensorDescription[],
): boolean {
  const isSmallestPossible = inputs.every(({ shape }, index) =>
    shape.every((size, axis) => size === 1 || size === expected[index]?.shape[axis]),
  )
  if (isSmallestPossible) return true
  return (
    batchSizes(inputs, expected).every((size) => size <= ORDINARY_SAMPLES) &&
    bytesOf(inputs) <= ORDINARY_BYTES
  )
}

/** Why the model cannot be expected to handle these inputs, if there is a reason. They are still passed to it, as some models can. */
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

/** An explanation for a failure, though no flaw in itself: some models take inputs of different lengths. */
export function findBatchMismatch(
  inputs: readonly TensorValue[],
  expected: readonly TensorDescription[],
): string | undefined {
  const sizes = new Set(batchSizes(inputs, expected))
  return sizes.size > 1 ? `the inputs have different batch sizes: ${[...sizes].join(', ')}` : undefined
}

function findExtremeValue(
  data: TensorValue['data'],
  input: Pick<TensorDescription, 'columns' | 'window'>,
): number {
  if (!(data instanceof Float32Array || data instanceof Float64Array)) return -1
  for (let at = 0; at < data.length; at++) {
    if (Math.abs(data[at] ?? 0) <= LARGEST_ORDINARY_VALUE) continue
    // NaN stands for a missing value where the model fills it in.
    if (!Number.isNaN(data[at]) || !input.columns || !columnOf(at, input)?.optional) return at
  }
  return -1
}
