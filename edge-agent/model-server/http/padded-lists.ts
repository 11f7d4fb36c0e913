// Pads the lists of a table request as nodes pad those of their data, and derives their masks.
import { sum, sumBy } from '#util/sum.ts'
import type { DescribedColumn } from '#training/data/data-description.ts'

import type { TensorDescription } from '#answers/tensors.ts'
import type { RequestTensor } from './inference-request.ts'
import { InvalidTensorError } from '#answers/json-tensors.ts'

interface PaddedValues {
  readonly values: number[]
  /** 1 for each value of a list, and 0 for its padding. */
  readonly mask: number[]
  readonly lengths: readonly number[]
}

/** A flat tensor with one axis is a single list. */
function countLists({ shape, data }: RequestTensor): number {
  if (Array.isArray(data[0])) return data.length
  return shape.length > 1 ? (shape[0] ?? 0) : 1
}

/** The number of values after padding, which can be far more than the request holds. */
export function countPaddedValues(
  given: readonly RequestTensor[],
  columns: readonly DescribedColumn[],
): number {
  const sizes = new Map(columns.map(({ name, size = 1, padding }) => [name, padding ? size : 0]))
  return sumBy(given, (tensor) => countLists(tensor) * (sizes.get(tensor.name) ?? 0))
}

/** Whether the tensor is a padded column's lists, although it has the name and type of the model's input. */
export function needsPadding({ name, shape, data }: RequestTensor, input: TensorDescription): boolean {
  const column = input.columns?.find((each) => each.padding && each.name === name)
  if (!column) return false
  const isRagged = Array.isArray(data) && data.some((row) => Array.isArray(row) && row.length !== shape[1])
  return (
    isRagged ||
    shape.length !== input.shape.length ||
    shape.some((size, axis) => axis > 0 && size !== input.shape[axis])
  )
}

/**
 * Tensors of the protocol are rectangular, so each row is a list. Rows that are nested in JSON may differ in length.
 * @param encode converts a tensor's elements to numbers
 */
export function padLists(
  given: RequestTensor,
  { size = 1, padding: { value = NaN, cut } = {} }: DescribedColumn,
  encode: (tensor: RequestTensor) => number[],
): PaddedValues {
  const { flat, lengths } = splitLists(given)
  const cells = encode(flat)
  const tooLong = lengths.findIndex((length) => length > size)
  if (tooLong >= 0 && !cut)
    throw new InvalidTensorError(
      `column ${JSON.stringify(given.name)}: list ${tooLong} has ${lengths[tooLong]} values, but the model takes at most ${size}`,
    )
  const padded = { values: new Array<number>(), mask: new Array<number>(), lengths }
  let start = 0
  for (const length of lengths) {
    for (let at = 0; at < size; at++) {
      padded.values.push(at < length ? (cells[start + at] as number) : value)
      padded.mask.push(Number(at < length))
    }
    start += length
  }
  return padded
}

function splitLists(given: RequestTensor): { flat: RequestTensor; lengths: number[] } {
  const { name, shape, data } = given
  const count = countLists(given)
  const isNested = Array.isArray(data) && Array.isArray(data[0])
  const nested = isNested ? data.map((row) => (Array.isArray(row) ? row.length : NaN)) : undefined
  const longest = nested?.reduce((most, length) => Math.max(most, length))
  const fits = !nested || (shape[0] === count && (shape[1] ?? longest) === longest)
  if (shape.length === 0 || shape.length > 2 || !fits)
    throw new InvalidTensorError(
      `column ${JSON.stringify(name)}: shape [${shape.join(', ')}] does not describe its data; send one list per row, with the shape [rows, longest list]`,
    )
  const lengths = nested ?? new Array<number>(count).fill(shape.at(-1) ?? 0)
  const total = sum(lengths)
  return { flat: { ...given, shape: [total], data: isNested ? data.flat() : data }, lengths }
}
