// What the thread that holds a model's session is asked and what it answers.
import type { ServedType } from '#training/model/served-types.ts'
import type { DataDescription, DescribedColumn } from '#training/data/data-description.ts'
import { columnOfValue, type WindowShape } from '#training/data/windows.ts'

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

/** What holds the elements of each type; a truth value is 0 or 1. */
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

/** An input or output of a model. A dimension that varies is -1. */
export interface TensorDescription {
  readonly name: string
  readonly type: ElementType
  readonly shape: readonly number[]
  /** Of an input, in its order; absent where the model does not know. */
  readonly columns?: readonly DescribedColumn[] | undefined
  /** Where a sample has several rows of them. */
  readonly window?: WindowShape | undefined
}

/** Of an element of the input, whose samples follow one another. */
export function columnOf(
  element: number,
  { columns = [], window }: Pick<TensorDescription, 'columns' | 'window'>,
): DescribedColumn | undefined {
  const place = element % (columns.length * (window?.rows ?? 1))
  return columns[columnOfValue(place, columns.length, window)]
}

export interface ModelDescription {
  readonly inputs: readonly TensorDescription[]
  readonly outputs: readonly TensorDescription[]
  /** Absent where the model knows nothing of it. */
  readonly data?: DataDescription | undefined
  /** Why the CPU answers although a GPU was wanted. */
  readonly whyNoGpu?: string | undefined
  /** Working memory for each further sample of a batch; absent where it is not known. */
  readonly bytesPerSample?: number | undefined
}

export type ModelRequest =
  | { readonly id: number; readonly kind: 'load'; readonly bytes: Uint8Array<ArrayBuffer> }
  | {
      readonly id: number
      readonly kind: 'run'
      readonly inputs: readonly TensorValue[]
      readonly outputs: readonly string[]
    }

export type ModelReply =
  | { readonly id: number; readonly kind: 'loaded'; readonly description: ModelDescription }
  | { readonly id: number; readonly kind: 'ran'; readonly outputs: readonly TensorValue[] }
  | { readonly id: number; readonly kind: 'failed'; readonly message: string }

/** What a process is asked that tries a model: to verify, load and run this file. */
export interface Trial {
  readonly path: string
  readonly digest: string
  readonly size: number
  readonly gpu?: boolean | undefined
}

/** What a process is asked that makes the file of a version from an older one: to apply `delta` to `base`. */
export interface Rebuilding {
  readonly base: string
  readonly delta: string
  readonly next: Trial
}

/** Given to the thread when it starts. */
export interface ModelThreadSettings {
  readonly role: 'model'
  /** Whether to answer on a GPU where one works. */
  readonly gpu: boolean
  readonly profileFolder?: string | undefined
}
