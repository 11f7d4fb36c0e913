// Applies a version's missing codes and unknown categories to tensors. Tensors hold converted values, so nothing else of
// its settings applies to them.
import { DeclaredMissing } from '#data-readers/table/missing.ts'
import type { DataDescription } from '#training/data/data-description.ts'
import { memoize } from '#util/memoize.ts'
import { InvalidTensorError } from '../json-tensors.ts'
import { getReading, MIN_CLEAR_CODE, type Reading, type StoredRules } from '../reading.ts'
import { findColumn, type InputColumn, type TensorDescription, type TensorValue } from '../tensors.ts'

/** Adds to each column what counts as a missing value in it. */
export function withCodes(
  inputs: readonly TensorDescription[],
  data: DataDescription | undefined,
): readonly TensorDescription[] {
  const reading = getReading(data)
  if (!reading) return inputs
  const { columns: rules = [], calendar = {} } = reading.dataset
  const byName = new Map(rules.map((each) => [each.name, each]))
  const masks = inputs.flatMap(({ columns = [] }) => columns.map(({ padding }) => padding?.mask))
  const derived = new Set<unknown>([...Object.values(calendar as Record<string, unknown>), ...masks])
  const describe = (column: InputColumn): InputColumn => {
    if (derived.has(column.name)) return column
    const own = { ...byName.get('*'), ...byName.get(column.name), name: column.name }
    const missing = listCodes(own, reading).filter((code) => code !== column.padding?.value)
    const isLenient = column.categories && own.whenUnknown === 'Missing'
    return { ...column, ...(missing.length > 0 && { missing }), ...(isLenient && { whenUnknown: 'Missing' }) }
  }
  return inputs.map((input) => (input.columns ? { ...input, columns: input.columns.map(describe) } : input))
}

/**
 * A client may convert a code like any reading, or pass it on. In the second case, only a code that no converted reading
 * is likely to equal counts.
 */
function listCodes(rules: StoredRules, { dataset, converted }: Reading): (string | number)[] {
  const { name, values = [], scale = 1, offset = 0 } = rules
  // A replacement comes before the codes, as in training.
  const codes = dataset.missing?.filter((code) => !values.some(({ text }) => text === String(code))) ?? []
  const isScaled = scale !== 1 || offset !== 0
  if (!isScaled && !converted?.includes(name)) return codes
  const isClear = (code: string | number): boolean =>
    !(Math.abs(Number(code)) < MIN_CLEAR_CODE) && !isReading((Number(code) - offset) / scale, rules)
  const scaled = isScaled ? new DeclaredMissing(codes).numbers.map((code) => code * scale + offset) : []
  return [...codes.filter(isClear), ...scaled]
}

const isReading = (raw: number, { validRange }: StoredRules): boolean =>
  validRange !== undefined &&
  raw >= (validRange.minimum ?? -Infinity) &&
  raw <= (validRange.maximum ?? Infinity)

export const getCodes = memoize(({ missing }: InputColumn) => new DeclaredMissing(missing))

/** Only a category's index is checked, and an index is never a code. */
const listNumericCodes = memoize(({ columns = [] }: TensorDescription): number[] => [
  ...new Set(columns.flatMap((column) => (column.categories ? [] : getCodes(column).numbers))),
])

/**
 * Replaces each code and each unknown index of a category with NaN, in place, and returns whether there was any. Throws
 * if the model cannot fill in that value.
 */
export function replaceCodes({ data }: TensorValue, input: TensorDescription): boolean {
  const codes = listNumericCodes(input)
  const hasCategories = input.columns?.some(({ categories }) => categories) === true
  if (codes.length === 0 && !hasCategories) return false
  const numbers = data as Float32Array
  let hasAny = false
  for (let index = 0; index < numbers.length; index++) {
    const value = Number(numbers[index])
    if (!hasCategories && !codes.includes(Math.fround(value))) continue
    const column = findColumn(index, input) as InputColumn
    if (!isAbsent(value, column)) continue
    assertReplaceable(value, column, `input ${input.name}: element ${index}`)
    hasAny ||= !Number.isNaN(value)
    numbers[index] = NaN
  }
  return hasAny
}

const isCode = (value: number, column: InputColumn): boolean =>
  column.missing !== undefined && getCodes(column).numbers.includes(Math.fround(value))

const isAbsent = (value: number, column: InputColumn): boolean =>
  column.categories ? column.categories[value] === undefined : isCode(value, column)

/** An index out of range would silently match no category. */
function assertReplaceable(value: number, column: InputColumn, place: string): void {
  const { name, categories, optional, whenUnknown } = column
  if (optional && (whenUnknown !== undefined || Number.isNaN(value) || isCode(value, column))) return
  const expected = categories
    ? `expected the index of one of its categories, from 0 to ${categories.length - 1}`
    : 'that marks a missing value, but the column is not optional'
  throw new InvalidTensorError(`${place}, of column ${JSON.stringify(name)}, is ${value}; ${expected}`)
}
