// Converts a table request to model inputs. KServe and MLServer clients send tables as one tensor per column.
import { formatList } from '#lib/text/shorten.ts'
import type { DescribedColumn } from '#training/data/data-description.ts'

import { Classes } from '#datasets/table/classes.ts'
import { isMissing } from '#datasets/table/missing.ts'
import { fromBinary } from './binary-tensors.ts'
import type { RequestTensor } from './inference-request.ts'
import {
  findColumn,
  type ElementType,
  type TensorDescription,
  type TensorValue,
} from '../runtime/messages.ts'
import { InvalidTensorError, DATATYPES, flatten, fromJson } from './json-tensors.ts'
import { resolveColumnSizes, type TableInput } from './table-columns.ts'

type Cell = number | bigint | string | boolean

/** Returns undefined if the request uses the model's own inputs instead of columns. */
export function detectTableInputs(
  given: readonly RequestTensor[],
  inputs: readonly TensorDescription[],
): readonly TableInput[] | undefined {
  const isOwn = ({ name, datatype }: RequestTensor) =>
    inputs.some((input) => input.name === name && datatype === DATATYPES[input.type])
  if (given.every(isOwn)) return undefined
  const known = inputs.flatMap(({ columns, ...input }) => (columns ? [{ ...input, columns }] : []))
  if (known.length < inputs.length) return undefined
  const names = new Set(known.flatMap(({ columns }) => columns.map(({ name }) => name)))
  // A column may have the same name as a model input.
  const isColumn = ({ name, datatype }: RequestTensor): boolean => {
    const own = inputs.find((input) => input.name === name)
    return !own || (datatype !== DATATYPES[own.type] && names.has(name))
  }
  return given.some(isColumn) ? known : undefined
}

export function fromTable(given: readonly RequestTensor[], inputs: readonly TableInput[]): TensorValue[] {
  const tensors = indexByColumn(given, inputs)
  const tables = inputs.map((input) => {
    const sizes = resolveColumnSizes(input, tensors)
    return input.columns.map((column, index) => {
      const values = encodeColumn(tensors.get(column.name) as RequestTensor, column)
      return { column, values, size: sizes[index] ?? 1 }
    })
  })
  const rows = countRows(tables.flat())
  return inputs.map((input, index) => buildInput(input, tables[index] ?? [], rows))
}

interface EncodedColumn {
  readonly column: DescribedColumn
  readonly values: readonly number[]
  /** Values per row. */
  readonly size: number
}

function countRows(columns: readonly EncodedColumn[]): number {
  const partial = columns.find(({ values, size }) => values.length % size !== 0)
  if (partial)
    throw new InvalidTensorError(
      `column ${quoteName(partial.column)} has ${partial.values.length} values, expected ${partial.size} per row`,
    )
  const [first] = columns
  if (!first) return 0
  const getRows = ({ values, size }: EncodedColumn) => values.length / size
  const mismatch = columns.find((column) => getRows(column) !== getRows(first))
  if (!mismatch) return getRows(first)
  const unit = mismatch.size === 1 && first.size === 1 ? 'values' : 'rows'
  throw new InvalidTensorError(
    `column ${quoteName(mismatch.column)} has ${getRows(mismatch)} ${unit}, ${quoteName(first.column)} has ${getRows(first)}`,
  )
}

/** Builds one model input. A windowed sample spans several consecutive rows. */
function buildInput(input: TableInput, columns: readonly EncodedColumn[], rows: number): TensorValue {
  const { window = { rows: 1, order: 'RowsFirst' } } = input
  if (rows % window.rows !== 0)
    throw new InvalidTensorError(
      `the columns have ${rows} rows; a sample has ${window.rows}, so send a multiple`,
    )
  const width = columns.reduce((sum, { size }) => sum + size, 0)
  const [rowStride, valueStride] = window.order === 'RowsFirst' ? [width, 1] : [1, window.rows]
  const data = new Array<number>(rows * width)
  let first = 0
  for (const { values, size } of columns) {
    for (const [index, value] of values.entries()) {
      const row = Math.floor(index / size)
      const step = row % window.rows
      data[(row - step) * width + step * rowStride + (first + (index % size)) * valueStride] = value
    }
    first += size
  }
  const shape = [rows / window.rows, ...input.shape.slice(1)]
  return fromJson({ ...input, datatype: DATATYPES[input.type], shape, data }, input)
}

/** Indexes the tensors by column name. Rejects unknown, duplicate and missing columns. */
function indexByColumn(
  given: readonly RequestTensor[],
  inputs: readonly TableInput[],
): ReadonlyMap<string, RequestTensor> {
  const known = new Set(inputs.flatMap(({ columns }) => columns.map(({ name }) => name)))
  const unknown = given.find(({ name }) => !known.has(name))
  if (unknown) {
    const expected = `expected ${formatNames(inputs.map(({ name }) => name))}, or the columns ${formatNames([...known])}`
    throw new InvalidTensorError(`input "${unknown.name}" is neither a model input nor a column; ${expected}`)
  }
  const tensors = new Map(given.map((tensor) => [tensor.name, tensor]))
  const duplicate = given.find((tensor) => tensors.get(tensor.name) !== tensor)
  if (duplicate) throw new InvalidTensorError(`input ${duplicate.name} is given twice`)
  const missing = [...known].filter((name) => !tensors.has(name))
  if (missing.length > 0) throw new InvalidTensorError(`columns are missing: ${formatNames(missing)}`)
  return tensors
}

export const formatNames = (names: readonly string[]): string => formatList(names, 20)

const quoteName = (column: DescribedColumn | undefined): string => JSON.stringify(column?.name)

/** Converts a column to numbers, using the training data's rules for category names and missing values. */
function encodeColumn(given: RequestTensor, column: DescribedColumn): number[] {
  const { categories, optional } = column
  const classes = categories && new Classes(categories)
  return readCells(given).map((cell, index) => {
    const number = classes ? classes.get(String(cell ?? '')) : toNumber(cell)
    if (number !== undefined) return number
    const isEmpty = isMissing(String(cell ?? ''))
    if (isEmpty && optional) return NaN
    const where = `column ${quoteName(column)}: element ${index} is`
    if (isEmpty) throw new InvalidTensorError(`${where} missing, but the column is not optional`)
    const expected = categories ? `one of ${formatNames(categories)}` : 'a number'
    throw new InvalidTensorError(
      `${where} ${JSON.stringify(String(cell)).slice(0, 40)}, expected ${expected}`,
    )
  })
}

function toNumber(cell: Cell | null): number | undefined {
  return cell === null || typeof cell === 'string' || Number.isNaN(cell) ? undefined : Number(cell)
}

const TYPES = new Map(Object.entries(DATATYPES).map(([type, datatype]) => [datatype, type as ElementType]))

/** Missing values are null. */
function readCells(given: RequestTensor): (Cell | null)[] {
  const { name, shape, datatype, data } = given
  const type = TYPES.get(datatype)
  if (!type)
    throw new InvalidTensorError(
      `input ${name}: datatype ${datatype} given, ${[...TYPES.keys()].join(', ')} expected`,
    )
  const described = { name, type, shape }
  if (data instanceof Uint8Array) return toCells(fromBinary({ ...given, data }, described))
  const cells = flatten({ ...given, data }, name)
  const placeholder = { string: '', bool: false }[type as string] ?? 0
  const filled = fromJson({ ...given, data: cells.map((cell) => cell ?? placeholder) }, described)
  return toCells(filled).map((element, index) => (cells[index] === null ? null : element))
}

function toCells({ type, data }: TensorValue): Cell[] {
  const elements = Array.from<Cell>(data)
  return type === 'bool' ? elements.map(Boolean) : elements
}

/** Checks that category indices are in range. An index out of range would silently match no category. */
export function checkCategories({ data }: TensorValue, input: TensorDescription): void {
  if (!input.columns?.some(({ categories }) => categories)) return
  for (const [index, element] of data.entries()) {
    const { name, categories, optional } = findColumn(index, input) ?? {}
    const value = Number(element)
    if (!categories || categories[value] !== undefined || (optional && Number.isNaN(value))) continue
    const expected = `the index of one of its categories, from 0 to ${categories.length - 1}`
    throw new InvalidTensorError(
      `input ${input.name}: element ${index}, of column ${JSON.stringify(name)}, is ${value}; expected ${expected}`,
    )
  }
}
