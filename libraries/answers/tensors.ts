// The tensors that a model takes and returns.
import type { DataDescription, DescribedColumn } from '#training/data/data-description.ts'
import { getColumnIndex, type WindowShape } from '#training/data/windows.ts'
import type { ServedType } from '#training/onnx/served-types.ts'
import { memoize } from '#util/memoize.ts'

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

export type InputColumn = DescribedColumn & {
  /** The values that stand for a missing one in a tensor. */
  readonly missing?: readonly (string | number)[]
  /** Set if a category that the model does not know counts as missing. */
  readonly whenUnknown?: 'Missing'
}

/** A model input or output. Dynamic dimensions are -1. */
export interface TensorDescription {
  readonly name: string
  readonly type: ElementType
  readonly shape: readonly number[]
  /** The input's columns, in order; absent if the model has no column metadata. */
  readonly columns?: readonly InputColumn[] | undefined
  /** Set if a sample spans several rows. */
  readonly window?: WindowShape | undefined
}

/** Returns the column that an element belongs to, given the element's index in the flattened batch. */
export function findColumn(
  element: number,
  { columns = [], window }: Pick<TensorDescription, 'columns' | 'window'>,
): InputColumn | undefined {
  const row = listRowColumns(columns)
  const offset = element % (row.length * (window?.rows ?? 1))
  return row[getColumnIndex(offset, row.length, window)]
}

/** Returns the column of each value in a row. An array column is listed once per element. */
export const listRowColumns = memoize((columns: readonly InputColumn[]): readonly InputColumn[] =>
  columns.flatMap((column) => new Array<InputColumn>(column.size ?? 1).fill(column)),
)

export interface ModelInterface {
  readonly inputs: readonly TensorDescription[]
  readonly outputs: readonly TensorDescription[]
  /** Column and class metadata, if the model has any. */
  readonly data?: DataDescription | undefined
  /** The output from which the class and its probabilities are derived. */
  readonly classOutput?: string | undefined
}
