// Works out how many values each column of a table request has per row. A column may be a whole array.
import { product, sum } from '#util/sum.ts'

import type { InputColumn, TensorDescription } from '#answers/tensors.ts'
import type { RequestTensor } from './inference-request.ts'
import { InvalidTensorError } from '#answers/json-tensors.ts'

export interface TableInput extends TensorDescription {
  readonly columns: readonly InputColumn[]
}

/** A size that the model does not state follows from the input, or else from the shape of the column's tensor. */
export function resolveColumnSizes(
  input: TableInput,
  tensors: ReadonlyMap<string, Pick<RequestTensor, 'shape'>>,
): number[] {
  const { name, columns, shape, window } = input
  const declared = columns.map(({ size }) => size ?? 1)
  const width = product(shape.slice(1)) / (window?.rows ?? 1)
  const getShape = (column: InputColumn) => tensors.get(column.name)?.shape ?? []
  if (columns.length === 1 && !window) for (const only of columns) assertSameAxes(only, getShape(only), shape)
  if (sum(declared) === width || shape.slice(1).includes(-1)) return declared
  if (columns.length === 1 && !columns[0]?.padding) return [width]
  const sizes = columns.map((column) => column.size ?? product(getShape(column).slice(1)))
  if (sum(sizes) === width && !sizes.includes(0)) return sizes
  throw new InvalidTensorError(
    `the columns have ${sum(sizes)} values per row, but input ${name} takes ${width}; send an array column with the shape [rows, elements]`,
  )
}

/** An image with its channels last would otherwise be read as one with its channels first. */
function assertSameAxes(column: InputColumn, given: readonly number[], expected: readonly number[]): void {
  const [axes = [], wanted = []] = [given, expected].map((shape) =>
    shape.slice(1).filter((size) => size !== 1),
  )
  if (axes.length < 2 || wanted.length < 2 || axes.join() === wanted.join()) return
  throw new InvalidTensorError(
    `column ${JSON.stringify(column.name)}: shape [${given.join(', ')}] given, [${expected.join(', ')}] expected`,
  )
}
