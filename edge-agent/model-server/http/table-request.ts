// Converts a table request to model inputs. KServe and MLServer clients send tables as one tensor per column.
import { formatList } from '#util/text/shorten.ts'

import { Classes } from '#data-readers/table/classes.ts'
import { isMissing } from '#data-readers/table/missing.ts'
import { fromBinary } from './binary-tensors.ts'
import type { RequestTensor } from './inference-request.ts'
import {
  type ElementType,
  type InputColumn,
  type TensorDescription,
  type TensorValue,
} from '#answers/tensors.ts'
import { InvalidTensorError, DATATYPES, flatten, fromJson } from '#answers/json-tensors.ts'
import { needsPadding, padLists } from './padded-lists.ts'
import { resolveColumnSizes, type TableInput } from './table-columns.ts'
import { getCodes } from '#answers/inputs/codes.ts'
import { memoize } from '#util/memoize.ts'

type Cell = number | bigint | string | boolean

/** Returns the inputs that the request gives as columns. It must give the others as the model's own tensors. */
export function detectTableInputs(
  given: readonly RequestTensor[],
  inputs: readonly TensorDescription[],
): readonly TableInput[] {
  const isOwn = (tensor: RequestTensor, input: TensorDescription): boolean =>
    input.name === tensor.name && tensor.datatype === DATATYPES[input.type] && !needsPadding(tensor, input)
  const areAllOwn = given.every((tensor) => inputs.some((input) => isOwn(tensor, input)))
  if (areAllOwn && given.length >= inputs.length) return []
  const known = inputs.flatMap(({ columns, ...input }) => (columns ? [{ ...input, columns }] : []))
  const columns = new Map(known.flatMap((input) => input.columns.map((column) => [column.name, column])))
  // A column may have the same name as a model input. Its lists may be complete and still lack their mask.
  const isColumn = (tensor: RequestTensor): boolean => {
    const own = inputs.find(({ name }) => name === tensor.name)
    const column = columns.get(tensor.name)
    return !own || (column !== undefined && (column.padding !== undefined || !isOwn(tensor, own)))
  }
  if (!given.some(isColumn)) return []
  return known.filter((input) => columns.has(input.name) || !given.some((tensor) => isOwn(tensor, input)))
}

export interface TableEvents {
  /** A list is longer than the model's input. */
  readonly onCut?: () => void
  /** A missing code or an unknown category counts as a missing value. */
  readonly onReplaced?: () => void
}

export function fromTable(
  given: readonly RequestTensor[],
  inputs: readonly TableInput[],
  events: TableEvents = {},
): TensorValue[] {
  const tensors = indexByColumn(given, inputs)
  const padded = padColumns(tensors, inputs, events)
  const tables = inputs.map((input) => {
    const sizes = resolveColumnSizes(input, tensors)
    return input.columns.map((column, index) => ({
      column,
      values:
        padded.get(column.name) ?? encodeColumn(tensors.get(column.name) as RequestTensor, column, events),
      size: sizes[index] ?? 1,
      window: input.window?.rows ?? 1,
    }))
  })
  const samples = countSamples(tables.flat())
  return inputs.map((input, index) => buildInput(input, tables[index] ?? [], samples))
}

/** Returns the values of the padded columns and of their masks. A mask that the request holds is used as it is. */
function padColumns(
  tensors: ReadonlyMap<string, RequestTensor>,
  inputs: readonly TableInput[],
  events: TableEvents,
): Map<string, number[]> {
  const padded = new Map<string, number[]>()
  const pad = (column: InputColumn) => {
    const encode = (tensor: RequestTensor) => encodeColumn(tensor, column, events)
    const lists = padLists(tensors.get(column.name) as RequestTensor, column, encode)
    if (lists.lengths.some((length) => length > (column.size ?? 1))) events.onCut?.()
    padded.set(column.name, lists.values)
    return lists
  }
  for (const { padding, ...column } of inputs.flatMap(({ columns }) => columns)) {
    if (!padding || padded.has(column.name)) continue
    const { mask, lengths } = pad({ ...column, padding })
    const { mask: name } = padding
    if (name === undefined || padded.has(name)) continue
    if (!tensors.has(name)) padded.set(name, mask)
    else if (
      pad({ name, size: column.size, padding: { ...padding, value: 0 } }).lengths.join() !== lengths.join()
    )
      throw new InvalidTensorError(
        `mask ${name} must have one value for each value of ${quoteName(column)}; omit it to have it derived`,
      )
  }
  return padded
}

interface EncodedColumn {
  readonly column: InputColumn
  readonly values: readonly number[]
  /** Values per row. */
  readonly size: number
  /** The rows of a sample that its input takes. */
  readonly window: number
}

const countRows = ({ values, size }: EncodedColumn): number => values.length / size

/** For each sample, a column has the rows of the longest window, or only those that the model takes from it. */
function countSamples(columns: readonly EncodedColumn[]): number {
  const partial = columns.find(({ values, size }) => values.length % size !== 0)
  if (partial)
    throw new InvalidTensorError(
      `column ${quoteName(partial.column)} has ${partial.values.length} values, expected ${partial.size} per row`,
    )
  const longestFirst = columns.toSorted((one, other) => other.window - one.window)
  const [first] = longestFirst
  if (!first) return 0
  const rows = countRows(first)
  const samples = rows / first.window
  const taken = new Map(longestFirst.toReversed().map(({ column, window }) => [column.name, window]))
  const mismatch = columns.find(
    (each) => countRows(each) !== rows && countRows(each) !== samples * (taken.get(each.column.name) ?? 1),
  )
  if (mismatch) {
    const unit = mismatch.size === 1 && first.size === 1 ? 'values' : 'rows'
    throw new InvalidTensorError(
      `column ${quoteName(mismatch.column)} has ${countRows(mismatch)} ${unit}, ${quoteName(first.column)} has ${rows}`,
    )
  }
  if (Number.isInteger(samples)) return samples
  throw new InvalidTensorError(
    `the columns have ${rows} rows; a sample has ${first.window}, so send a multiple`,
  )
}

/** Builds one model input. A windowed sample spans several consecutive rows, and all windows end at its last row. */
function buildInput(input: TableInput, columns: readonly EncodedColumn[], samples: number): TensorValue {
  const { window = { rows: 1, order: 'RowsFirst' } } = input
  const width = columns.reduce((sum, { size }) => sum + size, 0)
  const [rowStride, valueStride] = window.order === 'RowsFirst' ? [width, 1] : [1, window.rows]
  const data = new Array<number | boolean>(samples * window.rows * width)
  let first = 0
  for (const { values, size } of columns) {
    const span = values.length / size / samples
    for (const [index, value] of values.entries()) {
      const row = Math.floor(index / size)
      const step = (row % span) - (span - window.rows)
      if (step < 0) continue
      const start = Math.floor(row / span) * window.rows * width
      data[start + step * rowStride + (first + (index % size)) * valueStride] =
        input.type === 'bool' && (value === 0 || value === 1) ? value === 1 : value
    }
    first += size
  }
  const shape = [samples, ...input.shape.slice(1)]
  return fromJson({ ...input, datatype: DATATYPES[input.type], shape, data }, input)
}

/** Indexes the tensors by column name. Rejects unknown, duplicate and missing columns. */
function indexByColumn(
  given: readonly RequestTensor[],
  inputs: readonly TableInput[],
): ReadonlyMap<string, RequestTensor> {
  const columns = inputs.flatMap((input) => input.columns)
  const known = new Set(columns.map(({ name }) => name))
  const unknown = given.find(({ name }) => !known.has(name))
  if (unknown) {
    const expected = `expected ${formatNames(inputs.map(({ name }) => name))}, or the columns ${formatNames([...known])}`
    throw new InvalidTensorError(`input "${unknown.name}" is neither a model input nor a column; ${expected}`)
  }
  const tensors = new Map(given.map((tensor) => [tensor.name, tensor]))
  const duplicate = given.find((tensor) => tensors.get(tensor.name) !== tensor)
  if (duplicate) throw new InvalidTensorError(`input ${duplicate.name} is given twice`)
  const masks = new Set(columns.map(({ padding }) => padding?.mask))
  const missing = [...known].filter((name) => !tensors.has(name) && !masks.has(name))
  if (missing.length > 0) throw new InvalidTensorError(`columns are missing: ${formatNames(missing)}`)
  return tensors
}

export const formatNames = (names: readonly string[]): string => formatList(names, 20)

const quoteName = (column: InputColumn | undefined): string => JSON.stringify(column?.name)

/** Converts a column to numbers, using the training data's rules for category names and missing values. */
function encodeColumn(given: RequestTensor, column: InputColumn, { onReplaced }: TableEvents): number[] {
  const { categories, optional, whenUnknown } = column
  const classes = categories && getClasses(categories)
  return readCells(given).map((cell, index) => {
    const number = classes ? findCategory(String(cell ?? ''), classes, column) : toNumber(cell)
    if (number !== undefined) return number
    const isEmpty = isMissing(String(cell ?? ''))
    if (optional && (isEmpty || whenUnknown || getCodes(column).has(String(cell)))) {
      if (!isEmpty) onReplaced?.()
      return NaN
    }
    const where = `column ${quoteName(column)}: element ${index} is`
    if (isEmpty) throw new InvalidTensorError(`${where} missing, but the column is not optional`)
    const expected = categories ? `one of ${formatNames(categories)}` : 'a number'
    throw new InvalidTensorError(
      `${where} ${JSON.stringify(String(cell)).slice(0, 40)}, expected ${expected}`,
    )
  })
}

const getClasses = memoize((categories: readonly string[]) => new Classes(categories))

/** As in training, a long code near a known one is unknown if the column tolerates unknown values. */
const findCategory = (text: string, classes: Classes, { whenUnknown }: InputColumn): number | undefined =>
  whenUnknown && classes.isNeighbor(text) ? undefined : classes.get(text)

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
