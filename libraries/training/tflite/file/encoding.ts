/*
 * How a quantized .tflite file stores real numbers: as float16, or as integers q that mean scale * (q - zeroPoint).
 * An encoding holds views into its file, so writing to it changes the file.
 */
import { product } from '#util/sum.ts'
import { toBytes } from '#util/typed-arrays.ts'

export const STORED_ARRAYS = { int8: Int8Array, uint8: Uint8Array, int32: Int32Array, float16: Float16Array }

export interface Encoding {
  readonly type: keyof typeof STORED_ARRAYS
  readonly shape: readonly number[]
  /** Empty unless the tensor is a constant. */
  readonly data: Uint8Array
  /** One float32 for the tensor, or one for each index of `axis`. Empty for float16. */
  readonly scales: Uint8Array
  /** One int64 for each scale, or one for all. */
  readonly zeroPoints: Uint8Array
  readonly axis: number
  /** Older converters also store each scale's range. Runtimes ignore it. */
  readonly lows: Uint8Array
  readonly highs: Uint8Array
}

export interface Grid {
  readonly scale: number
  readonly zeroPoint: number
}

export type Range = readonly [low: number, high: number]

export const STORED_RANGES: Readonly<Record<Encoding['type'], Range>> = {
  int8: [-128, 127],
  uint8: [0, 255],
  int32: [-(2 ** 31), 2 ** 31 - 1],
  float16: [-65_504, 65_504],
}

const UNSCALED: Grid = { scale: 1, zeroPoint: 0 }

/** The views are not necessarily aligned. */
const copy = (bytes: Uint8Array): ArrayBuffer => new Uint8Array(bytes).buffer

export function readGrids({ scales, zeroPoints }: Encoding): Grid[] {
  const zeros = new BigInt64Array(copy(zeroPoints))
  return Array.from(new Float32Array(copy(scales)), (scale, index) => ({
    scale,
    zeroPoint: Number(zeros[index] ?? zeros[0]),
  }))
}

/** For a tensor with a single scale. */
export function readGrid(encoding: Encoding): Grid {
  return readGrids(encoding)[0] ?? UNSCALED
}

export function toRange({ type }: Encoding, { scale, zeroPoint }: Grid): Range {
  const [low, high] = STORED_RANGES[type]
  return [scale * (low - zeroPoint), scale * (high - zeroPoint)]
}

/** Writes as many entries as the file has room for. Unchanged grids keep all their bytes. */
export function writeGrids(encoding: Encoding, grids: readonly Grid[]): void {
  if (JSON.stringify(grids) === JSON.stringify(readGrids(encoding))) return
  const write = (into: Uint8Array, values: ArrayBufferView): void => {
    into.set(toBytes(values).subarray(0, into.length))
  }
  const floats = (pick: (grid: Grid) => number): Float32Array => Float32Array.from(grids, pick)
  write(
    encoding.scales,
    floats(({ scale }) => scale),
  )
  write(
    encoding.zeroPoints,
    BigInt64Array.from(grids, ({ zeroPoint }) => BigInt(zeroPoint)),
  )
  write(
    encoding.lows,
    floats((grid) => toRange(encoding, grid)[0]),
  )
  write(
    encoding.highs,
    floats((grid) => toRange(encoding, grid)[1]),
  )
}

/** Returns a function from an element's position to the index of its grid. */
export function indexChannels({ shape, axis, scales }: Encoding): (position: number) => number {
  const count = scales.length / Float32Array.BYTES_PER_ELEMENT
  const stride = product(shape.slice(axis + 1))
  return count > 1 ? (position) => Math.floor(position / stride) % count : () => 0
}

export function decodeValues(encoding: Encoding): Float32Array {
  const grids = readGrids(encoding)
  const channelOf = indexChannels(encoding)
  const stored = new STORED_ARRAYS[encoding.type](copy(encoding.data))
  return new Float32Array(stored.length).map((_, position) => {
    const { scale, zeroPoint } = grids[channelOf(position)] ?? UNSCALED
    return scale * ((stored[position] ?? 0) - zeroPoint)
  })
}

/** Rounds to the encoding's grids, and saturates. An element that already means its value keeps its bytes. */
export function encodeValues(
  encoding: Encoding,
  values: Float32Array,
  [low, high] = STORED_RANGES[encoding.type],
): void {
  const grids = readGrids(encoding)
  const channelOf = indexChannels(encoding)
  const stored = new STORED_ARRAYS[encoding.type](copy(encoding.data))
  const before = decodeValues(encoding)
  values.forEach((value, position) => {
    if (value === before[position]) return
    const grid = grids[channelOf(position)]
    const rounded = grid ? Math.round(value / grid.scale) + grid.zeroPoint : value
    stored[position] = Math.min(high, Math.max(low, rounded))
  })
  encoding.data.set(toBytes(stored))
}
