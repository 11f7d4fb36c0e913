// Converts between the Open Inference Protocol's JSON tensors and typed arrays.
import { writeInteger } from './long-integers.ts'
import {
  findColumn,
  ELEMENT_ARRAYS,
  type ElementType,
  type TensorData,
  type TensorDescription,
  type TensorValue,
} from './tensors.ts'

/** An invalid request tensor. The message is returned to the client. */
export class InvalidTensorError extends Error {
  override readonly name = 'InvalidTensorError'
}

/** An output that the response cannot represent, such as NaN in JSON. */
export class InvalidOutputError extends Error {
  override readonly name = 'InvalidOutputError'
}

export const DATATYPES: Record<ElementType, string> = {
  float32: 'FP32',
  float64: 'FP64',
  int8: 'INT8',
  int16: 'INT16',
  int32: 'INT32',
  int64: 'INT64',
  uint8: 'UINT8',
  uint16: 'UINT16',
  uint32: 'UINT32',
  uint64: 'UINT64',
  bool: 'BOOL',
  string: 'BYTES',
}

export interface JsonTensor {
  readonly name: string
  readonly shape: readonly number[]
  readonly datatype: string
  readonly data: readonly unknown[]
}

interface IntegerRange {
  readonly minimum: number | bigint
  readonly maximum: number | bigint
}

const INTEGERS: Partial<Record<ElementType, IntegerRange>> = {
  int8: { minimum: -128, maximum: 127 },
  int16: { minimum: -32_768, maximum: 32_767 },
  int32: { minimum: -2_147_483_648, maximum: 2_147_483_647 },
  int64: { minimum: -(2n ** 63n), maximum: 2n ** 63n - 1n },
  uint8: { minimum: 0, maximum: 255 },
  uint16: { minimum: 0, maximum: 65_535 },
  uint32: { minimum: 0, maximum: 4_294_967_295 },
  uint64: { minimum: 0, maximum: 2n ** 64n - 1n },
}

export function fromJson(given: JsonTensor, expected: TensorDescription): TensorValue {
  assertTypeAndShape(given, expected)
  const { name, type } = expected
  return { name, type, shape: given.shape, data: toArray(flatten(given, name), expected) }
}

export function assertTypeAndShape(given: Omit<JsonTensor, 'data'>, expected: TensorDescription): void {
  const { name, type } = expected
  const datatype = DATATYPES[type]
  if (given.datatype !== datatype) {
    throw new InvalidTensorError(`input ${name}: datatype ${given.datatype} given, ${datatype} expected`)
  }
  if (!matchesShape(given.shape, expected.shape)) {
    throw new InvalidTensorError(
      `input ${name}: shape [${given.shape.join(', ')}] given, [${expected.shape.join(', ')}] expected`,
    )
  }
}

/** Converts the elements from `start` up to `end`. Throws InvalidOutputError for a non-finite number. */
export function toJsonElements({ name, type, data }: TensorValue, start = 0, end = data.length): unknown[] {
  // A plain loop, because Array.from() on a typed array is ten times slower.
  const values: unknown[] = []
  for (let at = start; at < Math.min(end, data.length); at++) values.push(fromElement(data[at], type))
  const invalidAt = values.findIndex((value) => typeof value === 'number' && !Number.isFinite(value))
  if (invalidAt < 0) return values
  const element = `element ${start + invalidAt} is ${String(values[invalidAt])}`
  throw new InvalidOutputError(
    `output ${name}: ${element}, which JSON cannot represent; request binary output`,
  )
}

/** -1 in the model's shape matches any size of at least 1. */
function matchesShape(given: readonly number[], expected: readonly number[]): boolean {
  if (given.length !== expected.length) return false
  return given.every((size, axis) => (expected[axis] === -1 ? size >= 1 : size === expected[axis]))
}

/** Accepts flat row-major data, or data nested according to the shape. */
export function flatten({ data, shape }: JsonTensor, name: string): readonly unknown[] {
  const count = shape.reduce((product, size) => product * size, 1)
  if (!data.some((item) => Array.isArray(item))) {
    if (data.length === count) return data
    throw new InvalidTensorError(
      `input ${name}: ${data.length} elements given, ${count} expected for shape [${shape.join(', ')}]`,
    )
  }
  const flat: unknown[] = []
  collect(data, shape, name, flat)
  return flat
}

function collect(item: unknown, shape: readonly number[], name: string, into: unknown[]): void {
  const [size, ...rest] = shape
  if (size === undefined) {
    into.push(item)
    return
  }
  if (!Array.isArray(item) || item.length !== size) {
    const given = Array.isArray(item) ? `a list of ${item.length}` : 'a single value'
    throw new InvalidTensorError(
      `input ${name}: its nested data have ${given} where a list of ${size} is expected`,
    )
  }
  for (const inner of item) collect(inner, rest, name, into)
}

function toArray(given: readonly unknown[], expected: TensorDescription): TensorData {
  const { type } = expected
  const values = withMissing(given, expected)
  const index = values.findIndex(
    type === 'float32' ? isNoFloat32 : (value) => !isElement(value, type) && !Number.isNaN(value),
  )
  if (index >= 0) {
    throw new InvalidTensorError(
      `input ${expected.name}: element ${index} is ${formatValue(values[index])}, expected ${describeType(type)}`,
    )
  }
  switch (type) {
    case 'string':
      return values as string[]
    case 'bool':
      return Uint8Array.from(values as boolean[], Number)
    case 'int64':
      return BigInt64Array.from(values as (number | string)[], BigInt)
    case 'uint64':
      return BigUint64Array.from(values as (number | string)[], BigInt)
    default:
      return new ELEMENT_ARRAYS[type](values as number[])
  }
}

/** Converts null to NaN. Models treat NaN as a missing value, but JSON cannot represent NaN. */
function withMissing(
  values: readonly unknown[],
  { name, type, columns, window }: TensorDescription,
): readonly unknown[] {
  if (!columns || !(type === 'float32' || type === 'float64') || !values.includes(null)) return values
  return values.map((value, index) => {
    if (value !== null) return value
    const column = findColumn(index, { columns, window })
    if (column?.optional) return NaN
    const where = `element ${index}, of column ${JSON.stringify(column?.name)}, is null`
    throw new InvalidTensorError(`input ${name}: ${where}; the column is not optional, so send a number`)
  })
}

/** A fast check for the most common type. NaN is accepted. */
function isNoFloat32(value: unknown): boolean {
  return typeof value !== 'number' || Math.abs(Math.fround(value)) === Infinity
}

function isElement(value: unknown, type: ElementType): boolean {
  if (type === 'string') return typeof value === 'string'
  if (type === 'bool') return typeof value === 'boolean'
  if (type === 'int64' || type === 'uint64') return isLong(value, type)
  if (typeof value !== 'number') return false
  const range = INTEGERS[type]
  if (range) return Number.isInteger(value) && value >= range.minimum && value <= range.maximum
  return Number.isFinite(type === 'float32' ? Math.fround(value) : value)
}

/** A 64-bit integer is either a safe JavaScript integer or a string of digits. */
function isLong(value: unknown, type: 'int64' | 'uint64'): boolean {
  if (typeof value === 'number') return Number.isSafeInteger(value) && (type === 'int64' || value >= 0)
  if (typeof value !== 'string' || !/^-?\d{1,20}$/.test(value)) return false
  const exact = BigInt(value)
  return exact === (type === 'int64' ? BigInt.asIntN(64, exact) : BigInt.asUintN(64, exact))
}

function formatValue(value: unknown): string {
  if (typeof value === 'number') return String(value)
  return Array.isArray(value) ? 'a list' : JSON.stringify(value).slice(0, 40)
}

function describeType(type: ElementType): string {
  if (type === 'string') return 'a string'
  if (type === 'bool') return 'true or false'
  const range = INTEGERS[type]
  return range
    ? `an integer from ${range.minimum} to ${range.maximum}`
    : `a finite number within ${DATATYPES[type]}`
}

function fromElement(value: unknown, type: ElementType): unknown {
  if (type === 'bool') return value === 1
  return typeof value === 'bigint' ? writeInteger(value) : value
}
