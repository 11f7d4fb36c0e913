// Decodes NumPy array elements by their dtype string, such as <f8.
import { UnreadableError } from '../../table/errors.ts'
import type { NumberArray } from '../common/typed-part.ts'
import { formatTime } from '../../time/format-time.ts'

export interface DType {
  readonly size: number
  readonly read: (bytes: DataView, at: number) => unknown
  /** Whether float32 holds every value exactly. */
  readonly fitsFloat32?: boolean
  /** Reads all elements at once; `bytes` must start at offset 0 of its buffer. Absent for non-numeric types. */
  readonly readAll?: (bytes: Buffer) => NumberArray
}

interface NumberType {
  readonly read: (bytes: DataView, at: number, isLittle: boolean) => unknown
  /** @param buffer little-endian, like every platform that Tributary runs on */
  readonly view: (buffer: ArrayBufferLike, count: number) => NumberArray
}

type NumberArrayType = new (buffer: ArrayBufferLike, offset: number, length: number) => NumberArray

function viewAs(Type: NumberArrayType): NumberType['view'] {
  return (buffer, count) => new Type(buffer, 0, count)
}

const NUMBERS: Readonly<Record<string, NumberType>> = {
  b1: {
    read: (bytes, at) => bytes.getUint8(at) !== 0,
    view: (all, count) => new Uint8Array(all, 0, count).map(Math.sign),
  },
  i1: { read: (bytes, at) => bytes.getInt8(at), view: viewAs(Int8Array) },
  u1: { read: (bytes, at) => bytes.getUint8(at), view: viewAs(Uint8Array) },
  i2: { read: (bytes, at, little) => bytes.getInt16(at, little), view: viewAs(Int16Array) },
  u2: { read: (bytes, at, little) => bytes.getUint16(at, little), view: viewAs(Uint16Array) },
  i4: { read: (bytes, at, little) => bytes.getInt32(at, little), view: viewAs(Int32Array) },
  u4: { read: (bytes, at, little) => bytes.getUint32(at, little), view: viewAs(Uint32Array) },
  i8: {
    read: (bytes, at, little) => bytes.getBigInt64(at, little),
    view: (all, count) => widen(all, count, Int32Array),
  },
  u8: {
    read: (bytes, at, little) => bytes.getBigUint64(at, little),
    view: (all, count) => widen(all, count, Uint32Array),
  },
  f2: { read: (bytes, at, little) => bytes.getFloat16(at, little), view: viewAs(Float16Array) },
  f4: { read: (bytes, at, little) => bytes.getFloat32(at, little), view: viewAs(Float32Array) },
  f8: { read: (bytes, at, little) => bytes.getFloat64(at, little), view: viewAs(Float64Array) },
}
const SECOND = 1_000_000_000n
/** Units of datetime64 and timedelta64, in nanoseconds. */
const UNITS: ReadonlyMap<string, bigint> = new Map([
  ['W', 604_800n * SECOND],
  ['D', 86_400n * SECOND],
  ['h', 3600n * SECOND],
  ['m', 60n * SECOND],
  ['s', SECOND],
  ['ms', 1_000_000n],
  ['us', 1000n],
  ['ns', 1n],
])
const NUMPY_NAT = -(2n ** 63n)
const NAME = /^([<>|=]?)([a-zA-Z])(\d*)(?:\[(\w+)\])?$/

export function parseDType(name: string): DType {
  const [, order, kind = '', digits = '', unit = ''] = NAME.exec(name) ?? []
  const isLittle = order !== '>'
  const size = Number(digits)
  const number = NUMBERS[kind + digits]
  if (number)
    return { ...createNumberType(number, size, isLittle), fitsFloat32: size <= (kind === 'f' ? 4 : 2) }
  const step = UNITS.get(unit)
  if (step && /^[Mm]8$/.test(kind + digits)) return createTimeType(kind, step, isLittle)
  if (kind === 'S') return { size, read: (bytes, at) => readByteString(bytes, { at, size }) }
  if (kind === 'U')
    return { size: size * 4, read: (bytes, at) => readUnicodeString(bytes, { at, size, isLittle }) }
  const what = kind === 'O' ? 'Python objects' : 'an unsupported dtype'
  throw new UnreadableError(`an array holds ${what}; save numbers, strings or datetime64`)
}

function createNumberType({ read, view }: NumberType, size: number, isLittle: boolean): DType {
  const readAll = (bytes: Buffer): NumberArray => {
    const count = bytes.length / size
    if (isLittle || size === 1) return view(bytes.buffer, count)
    const { buffer } = new Uint8Array(bytes)
    Buffer.from(buffer)[`swap${(size * 8) as 16 | 32 | 64}`]()
    return view(buffer, count)
  }
  return { size, read: (bytes, at) => read(bytes, at, isLittle), readAll }
}

/** Converts 64-bit integers without allocating a BigInt for each. */
function widen(buffer: ArrayBufferLike, count: number, High: NumberArrayType): Float64Array {
  const low = new Uint32Array(buffer, 0, 2 * count)
  const high = new High(buffer, 0, 2 * count)
  const numbers = new Float64Array(count)
  for (let at = 0; at < numbers.length; at++)
    numbers[at] = (high[2 * at + 1] as number) * 2 ** 32 + (low[2 * at] as number)
  return numbers
}

/** A datetime64 (`M`) is a wall-clock time, as NumPy has no time zones. A timedelta64 (`m`) becomes seconds. */
function createTimeType(kind: string, step: bigint, isLittle: boolean): DType {
  const read = (bytes: DataView, at: number): string | number | undefined => {
    const count = bytes.getBigInt64(at, isLittle)
    if (count === NUMPY_NAT) return undefined
    return kind === 'M' ? formatTime(count * step) : Number(count * step) / Number(SECOND)
  }
  return { size: 8, read }
}

interface StringRange {
  readonly at: number
  /** The size in characters. */
  readonly size: number
}

function readByteString(bytes: DataView, { at, size }: StringRange): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + at, size)
  return text.toString('utf8', 0, text.findLastIndex((byte) => byte !== 0) + 1)
}

function readUnicodeString(
  bytes: DataView,
  { at, size, isLittle }: StringRange & { readonly isLittle: boolean },
): string {
  let text = ''
  for (let index = 0; index < size; index++) {
    const code = bytes.getUint32(at + index * 4, isLittle)
    if (code === 0) return text
    text += code > 0x10ffff ? '\uFFFD' : String.fromCodePoint(code)
  }
  return text
}
