/* Prepends one-hot encoding to a model. Training data and requests then need only the category's index. */
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema, TensorProto_DataType as DataType } from 'onnx-buf'

import type { DescribedColumn } from './data-description.ts'
import { ModelError } from '../errors.ts'
import { int, int64Tensor, type Node, quote, type ValueInfo, operator } from '../graph/graph.ts'
import {
  formatEntry,
  formatInputs,
  formatTarget,
  type InputTarget,
  LABEL_INPUTS,
  selectInputs,
} from './input-target.ts'
import { constant, findInput, insertPreprocessing } from './preprocessing.ts'
import { decodeModel, readModel } from '../onnx/read.ts'

/** Returns the bytes unchanged if the model already takes an index, for example for an embedding. */
export function withCategories(
  bytes: Uint8Array,
  columns: readonly DescribedColumn[],
  target: InputTarget,
): Uint8Array {
  const categorical = columns.filter(({ categories }) => categories)
  if (categorical.length === 0) return bytes
  assertUniqueCategories(categorical, target)
  const inputs = selectInputs(readModel(bytes).inputs, target)
  const width = inputs.map(getSampleWidth).reduce((sum, size) => sum + size, 0)
  if (width === columns.length) return withIndices(bytes, categorical, target)
  const [input] = inputs
  if (inputs.length > 1)
    throw new ModelError(
      `the model has ${inputs.length} inputs, ${formatInputs(inputs)}; categorical columns need either one index value per column, ` +
        `or an entry with its name in spec.inputs for each input. ${LABEL_INPUTS}`,
    )
  const elements = columns.flatMap(toEncodedElements)
  if (width !== elements.length || input?.shape.at(-1) !== width)
    throw widthMismatchError(columns, width, target)
  if (input.type !== 'float32')
    throw new ModelError(
      `${formatEntry(target)}: cannot one-hot encode input ${quote(input.name)} of type ${input.type}; export it as float32, or as one index per column`,
    )
  return addOneHotEncoding(bytes, input.name, elements, columns.length)
}

/** @param columns the new width of the input */
function addOneHotEncoding(
  bytes: Uint8Array,
  name: string,
  elements: readonly EncodedElement[],
  columns: number,
): Uint8Array {
  const model = decodeModel(bytes)
  const { graph } = model
  const input = graph && findInput(graph, name)
  const type = input?.type?.value
  const size = type?.case === 'tensorType' ? type.value.shape?.dim.at(-1) : undefined
  if (!graph || !input || !size) throw new ModelError('the model has no input to one-hot encode')
  size.value = { case: 'dimValue', value: BigInt(columns) }
  insertPreprocessing(input.name, model, `${input.name}.spread`, buildOneHotNodes(input.name, elements))
  return toBinary(ModelProtoSchema, model)
}

function assertUniqueCategories(categorical: readonly DescribedColumn[], target: InputTarget): void {
  for (const { name, categories = [] } of categorical) {
    const duplicate = categories.find((category, index) => categories.indexOf(category) !== index)
    if (duplicate !== undefined)
      throw new ModelError(
        `${formatEntry(target)}: column ${quote(name)} has the category ${quote(duplicate)} twice`,
      )
  }
}

/** Source of one element of the one-hot encoded input. */
interface EncodedElement {
  readonly column: number
  /** If set, the element is 1 when the column equals this index. Otherwise it is the column's value. */
  readonly category?: number
}

function toEncodedElements({ categories }: DescribedColumn, column: number): EncodedElement[] {
  return categories ? categories.map((_, category) => ({ column, category })) : [{ column }]
}

/** Builds the one-hot nodes. A missing value is NaN, which matches no index and so encodes as all zeros. */
function buildOneHotNodes(from: string, elements: readonly EncodedElement[]): Node[] {
  const named = (what: string): string => `${from}.${what}`
  const integers = (what: string, valueOf: (place: EncodedElement) => number): Node =>
    constant(named(what), int64Tensor(elements.map(valueOf)))
  const flags = Uint8Array.from(elements, ({ category }) => Number(category !== undefined))
  return [
    integers('columns', ({ column }) => column),
    // Stored as integers, because float constants could be mistaken for weights.
    integers('categories', ({ category = -1 }) => category),
    constant(named('iscategory'), { type: 'bool', shape: [elements.length], data: flags }),
    operator('Gather', [from, named('columns')], named('values'), { axis: int(-1) }),
    operator('Cast', [named('categories')], named('indices'), { to: int(DataType.FLOAT) }),
    operator('Equal', [named('values'), named('indices')], named('ishere')),
    operator('Cast', [named('ishere')], named('ones'), { to: int(DataType.FLOAT) }),
    operator('Where', [named('iscategory'), named('ones'), named('values')], named('spread')),
  ]
}

/** Returns the number of values per sample in an input, or NaN if its shape is dynamic. */
function getSampleWidth({ shape }: ValueInfo): number {
  const sizes = shape.slice(1).map((size) => (typeof size === 'number' ? size : NaN))
  return sizes.reduce((product, size) => product * size, 1)
}

/** Rejects optional categorical columns, because an index cannot represent a missing value. */
function withIndices(
  bytes: Uint8Array,
  categorical: readonly DescribedColumn[],
  target: InputTarget,
): Uint8Array {
  const column = categorical.find(({ optional }) => optional)
  if (!column) return bytes
  throw new ModelError(
    `${formatEntry(target)}: column ${quote(column.name)}: missing NoCategory needs an input for each category, and the model takes an index: ` +
      'give missing values a category of their own',
  )
}

function widthMismatchError(
  columns: readonly DescribedColumn[],
  width: number,
  target: InputTarget,
): ModelError {
  const categories = columns.flatMap((column) => column.categories ?? []).length
  const numbers = columns.filter((column) => !column.categories).length
  const takes = Number.isNaN(width) ? 'a variable number' : width
  return new ModelError(
    `${formatEntry(target)} has ${numbers} numeric columns and ${categories} categories, which is ${numbers + categories} inputs ` +
      `one-hot encoded, or ${columns.length} as indices; ${formatTarget(target)} takes ${takes}`,
  )
}
