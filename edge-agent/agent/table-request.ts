// Converts a table request (one tensor per column, as KServe and MLServer clients send it) into the model's inputs.
// Columns may come in any order and with any numeric type, and categories may be strings.
import type { DescribedColumn } from '#training/data/data-description.ts'
import { valuesOf } from '#training/data/windows.ts'

import { Classes } from '../train/table/classes.ts'
import { isMissing } from '../train/table/missing.ts'
import { fromBinary } from './binary-tensors.ts'
import type { GivenTensor } from './inference-request.ts'
import { columnOf, type ElementType, type TensorDescription, type TensorValue } from './model-jobs.ts'
import { BadTensor, DATATYPES, flatten, fromJson } from './tensors.ts'

type Cell = number | bigint | string | boolean

/** A model input with column metadata. */
export interface TableInput extends TensorDescription {
  readonly columns: readonly DescribedColumn[]
}

/** Returns undefined if the request uses the model's own inputs instead of columns. */
export function tableInputs(
  given: readonly GivenTensor[],
  inputs: readonly TensorDescription[],
): readonly TableInput[] | undefined {
  const known = inputs.flatMap(({ columns, ...input }) => (columns ? [{ ...input, columns }] : []))
  if (known.length < inputs.length) return undefined
  const names = new Set(known.flatMap(({ columns }) => columns.map(({ name }) => name)))
  // A column may have the same name as a model input.
  const isColumn = ({ name, datatype }: GivenTensor): boolean => {
    const own = inputs.find((input) => input.name === name)
    return !own || (datatype !== DATATYPES[own.type] && names.has(name))
  }
  return given.some(isColumn) ? known : undefined
}

export function fromTable(given: readonly GivenTensor[], inputs: readonly TableInput[]): TensorValue[] {
  const tensors = byName(given, inputs)
  const columns = inputs.flatMap((input) => input.columns)
  const values = new Map(
    columns.map((column) => [column, numbersIn(tensors.get(column.name) as GivenTensor, column)]),
  )
  const [[first, { length: rows }] = [undefined, []], ...others] = values
  const wrong = others.find(([, { length }]) => length !== rows)
  if (wrong)
    throw new BadTensor(
      `column ${quoted(wrong[0])} has ${wrong[1].length} values, ${quoted(first)} has ${rows}`,
    )
  return inputs.map((input) => inputOf(input, { values, rows }))
}

interface Table {
  readonly values: ReadonlyMap<DescribedColumn, readonly number[]>
  readonly rows: number
}

/** Builds one model input. A windowed sample spans several consecutive rows. */
function inputOf(input: TableInput, { values, rows }: Table): TensorValue {
  const { columns, window = { rows: 1, order: 'RowsFirst' } } = input
  if (rows % window.rows !== 0)
    throw new BadTensor(`the columns have ${rows} rows; a sample has ${window.rows}, so send a multiple`)
  const samples = rows / window.rows
  const places = valuesOf(columns, window)
  const data = Array.from({ length: samples }, (_, sample) =>
    places.map(({ column, before }) => values.get(column)?.[(sample + 1) * window.rows - 1 - before]),
  ).flat()
  const shape = [samples, ...input.shape.slice(1)]
  return fromJson({ ...input, datatype: DATATYPES[input.type], shape, data }, input)
}

/** Indexes the tensors by column name. Rejects unknown, duplicate and missing columns. */
function byName(
  given: readonly GivenTensor[],
  inputs: readonly TableInput[],
): ReadonlyMap<string, GivenTensor> {
  const known = new Set(inputs.flatMap(({ columns }) => columns.map(({ name }) => name)))
  const unknown = given.find(({ name }) => !known.has(name))
  if (unknown) {
    const expected = `expected ${listed(inputs.map(({ name }) => name))}, or the columns ${listed([...known])}`
    throw new BadTensor(`input ${unknown.name} is neither a model input nor a column; ${expected}`)
  }
  const tensors = new Map(given.map((tensor) => [tensor.name, tensor]))
  const twice = given.find((tensor) => tensors.get(tensor.name) !== tensor)
  if (twice) throw new BadTensor(`input ${twice.name} is given twice`)
  const missing = [...known].filter((name) => !tensors.has(name))
  if (missing.length > 0) throw new BadTensor(`columns are missing: ${listed(missing)}`)
  return tensors
}

/** Maximum number of names listed in an error message. */
const MOST_SHOWN = 20

export function listed(names: readonly string[]): string {
  const more = names.length > MOST_SHOWN ? ` and ${names.length - MOST_SHOWN} more` : ''
  return `${names.slice(0, MOST_SHOWN).join(', ')}${more}`
}

const quoted = (column: DescribedColumn | undefined): string => JSON.stringify(column?.name)

/** Strings are interpreted as they were in the training data. */
function numbersIn(given: GivenTensor, column: DescribedColumn): number[] {
  const { categories, optional } = column
  const classes = categories && new Classes(categories)
  return cellsIn(given).map((cell, index) => {
    const number = classes ? classes.get(String(cell ?? '')) : numberOf(cell)
    if (number !== undefined) return number
    const isNothing = isMissing(String(cell ?? ''))
    if (isNothing && optional) return NaN
    const where = `column ${quoted(column)}: element ${index} is`
    if (isNothing) throw new BadTensor(`${where} missing, but the column is not optional`)
    const expected = categories ? `one of ${listed(categories)}` : 'a number'
    throw new BadTensor(`${where} ${JSON.stringify(String(cell)).slice(0, 40)}, expected ${expected}`)
  })
}

function numberOf(cell: Cell | null): number | undefined {
  return cell === null || typeof cell === 'string' || Number.isNaN(cell) ? undefined : Number(cell)
}

const TYPES = new Map(Object.entries(DATATYPES).map(([type, datatype]) => [datatype, type as ElementType]))

/** Missing values are null. */
function cellsIn(given: GivenTensor): (Cell | null)[] {
  const { name, shape, datatype, data } = given
  const type = TYPES.get(datatype)
  if (!type)
    throw new BadTensor(`input ${name}: datatype ${datatype} given, ${[...TYPES.keys()].join(', ')} expected`)
  const described = { name, type, shape }
  if (data instanceof Uint8Array) return elementsOf(fromBinary({ ...given, data }, described))
  const cells = flatten({ ...given, data }, name)
  const nothing = { string: '', bool: false }[type as string] ?? 0
  const whole = fromJson({ ...given, data: cells.map((cell) => cell ?? nothing) }, described)
  return elementsOf(whole).map((element, index) => (cells[index] === null ? null : element))
}

function elementsOf({ type, data }: TensorValue): Cell[] {
  const elements = Array.from<Cell>(data)
  return type === 'bool' ? elements.map(Boolean) : elements
}

/** A raw model input encodes categories as indices. An out-of-range index would silently match no category. */
export function checkCategories({ data }: TensorValue, input: TensorDescription): void {
  if (!input.columns?.some(({ categories }) => categories)) return
  for (const [index, element] of data.entries()) {
    const { name, categories, optional } = columnOf(index, input) ?? {}
    const value = Number(element)
    if (!categories || categories[value] !== undefined || (optional && Number.isNaN(value))) continue
    const expected = `the index of one of its categories, from 0 to ${categories.length - 1}`
    throw new BadTensor(
      `input ${input.name}: element ${index}, of column ${JSON.stringify(name)}, is ${value}; expected ${expected}`,
    )
  }
}
