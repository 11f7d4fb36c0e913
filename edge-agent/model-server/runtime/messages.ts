// Tensor types, and the messages exchanged with model threads and child processes.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { memoize } from '#util/memoize.ts'
import type { ServedType } from '#training/onnx/served-types.ts'
import type { DataDescription, DescribedColumn } from '#training/data/data-description.ts'
import { getColumnIndex, type WindowShape } from '#training/data/windows.ts'
import type { SourceDescription } from '#training/tflite/quantized/record.ts'

export type ElementType = ServedType

export type TensorData =
  | Float32Array
  | Float64Array
  | Int8Array
  | Int16Array
  | Int32Array
  | BigInt64Array
  | Uint8Array
  | Uint16Array
  | Uint32Array
  | BigUint64Array
  | readonly string[]

/** The typed array for each element type. Booleans are stored as 0 or 1. */
export const ELEMENT_ARRAYS = {
  float32: Float32Array,
  float64: Float64Array,
  int8: Int8Array,
  int16: Int16Array,
  int32: Int32Array,
  int64: BigInt64Array,
  uint8: Uint8Array,
  uint16: Uint16Array,
  uint32: Uint32Array,
  uint64: BigUint64Array,
  bool: Uint8Array,
} as const satisfies Record<Exclude<ElementType, 'string'>, unknown>

export interface TensorValue {
  readonly name: string
  readonly type: ElementType
  readonly shape: readonly number[]
  readonly data: TensorData
}

/** A model input or output. Dynamic dimensions are -1. */
export interface TensorDescription {
  readonly name: string
  readonly type: ElementType
  readonly shape: readonly number[]
  /** The input's columns, in order; absent if the model has no column metadata. */
  readonly columns?: readonly DescribedColumn[] | undefined
  /** Set if a sample spans several rows. */
  readonly window?: WindowShape | undefined
}

/** Returns the column that an element belongs to, given the element's index in the flattened batch. */
export function findColumn(
  element: number,
  { columns = [], window }: Pick<TensorDescription, 'columns' | 'window'>,
): DescribedColumn | undefined {
  const row = listRowColumns(columns)
  const offset = element % (row.length * (window?.rows ?? 1))
  return row[getColumnIndex(offset, row.length, window)]
}

/** Returns the column of each value in a row. An array column is listed once per element. */
export const listRowColumns = memoize((columns: readonly DescribedColumn[]): readonly DescribedColumn[] =>
  columns.flatMap((column) => new Array<DescribedColumn>(column.size ?? 1).fill(column)),
)

export interface ModelDescription {
  readonly inputs: readonly TensorDescription[]
  readonly outputs: readonly TensorDescription[]
  /** Column and class metadata, if the model has any. */
  readonly data?: DataDescription | undefined
  /** Set if the model descends from a quantized .tflite file. Its own tensors hold real values all the same. */
  readonly quantization?: SourceDescription | undefined
  /** See `listPlaceholders`. */
  readonly placeholders?: readonly string[] | undefined
  /** Why the model runs on the CPU although a GPU was requested. */
  readonly whyNoGpu?: string | undefined
  /** Working memory per additional sample in a batch; absent if unknown. */
  readonly bytesPerSample?: number | undefined
  /** Set if the smallest request always takes a fraction of a millisecond. */
  readonly isTiny?: boolean | undefined
}

export type ModelRequest =
  | { readonly kind: 'load'; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'run'; readonly inputs: readonly TensorValue[]; readonly outputs: readonly string[] }

export type ModelReply =
  | { readonly kind: 'loaded'; readonly description: ModelDescription }
  | { readonly kind: 'ran'; readonly outputs: readonly TensorValue[] }

/** Job for the smoke-test process: verify, load and run this file. */
export interface SmokeTestJob {
  readonly path: string
  readonly digest: string
  readonly size: number
  readonly gpu?: boolean | undefined
}

/** Job for the delta process: apply `delta` to `base` to build the next version's file. */
export interface DeltaJob {
  readonly base: string
  readonly delta: string
  readonly next: SmokeTestJob
}

/** Job for the process that writes personal parameters into a version and smoke-tests the result. */
export interface PersonalizeJob {
  readonly manifest: ModelVersionManifest
  readonly modelFile: string
  readonly source: { readonly path: string; readonly round: number }
  readonly gpu?: boolean | undefined
}

export interface SessionSettings {
  /** Whether to use a GPU if a working one is available. */
  readonly gpu?: boolean | undefined
  /** If set, the model's working memory is measured. */
  readonly profileFolder?: string | undefined
  readonly threads?: number | undefined
  /** Whether to find out if the model is tiny. Decodes the whole file. */
  readonly mayBeTiny?: boolean | undefined
}

export interface ModelThreadSettings extends SessionSettings {
  readonly role: 'model'
}
