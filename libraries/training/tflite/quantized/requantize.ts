/*
 * Writes trained weights and calibrated ranges into a copy of the source file. Only weights and quantization parameters
 * change, so the size stays. The source's own weights give the source's bytes. Nodes and the hub must get the same bytes,
 * so this uses only arithmetic that IEEE 754 defines exactly.
 */
import { toBytes } from '#util/typed-arrays.ts'
import {
  type Encoding,
  encodeValues,
  type Grid,
  indexChannels,
  type Range,
  readGrid,
  readGrids,
  STORED_RANGES,
  toRange,
  writeGrids,
} from '../file/encoding.ts'
import { isScaled, readValues, type Tensor } from '../file/model.ts'
import { readTflite } from '../file/read.ts'
import { RESCALING_FACTOR } from '../rescaling.ts'
import { isSupported } from '../translate.ts'
import { limitKernelScales, scaleBias } from './layers.ts'
import { findScaleGroups, type ScaleGroups } from './scale-groups.ts'
import { openSource, type QuantizedSource } from './source.ts'

/** By initializer. A weight that is absent keeps the source's values. */
export type Weights = ReadonlyMap<string, Float32Array>

/**
 * Two numbers for each scale group: how far its activations reach below and above 0, as multiples of the width of the
 * source's range. Without them, a group keeps the source's range.
 */
export type Ranges = readonly number[]

/** Optimized kernels rely on int8 weights never being -128. */
const SYMMETRIC: Range = [-127, 127]
/** Runtimes reject a layer whose scales are too far apart. */
const MIN_WIDTH = 1e-6

type Changed = ReadonlyMap<Tensor, Float32Array>

/**
 * Takes bytes instead of an open source, because it overwrites the copy that it opens. In the result, `file` and all
 * encodings are those of the form. Decoded `data` is still that of the source.
 */
export function requantize(sourceFile: Uint8Array, weights: Weights, ranges: Ranges): QuantizedSource {
  const source = openSource(sourceFile)
  const changed = listChanged(source, weights)
  const valuesOf = (tensor: Tensor): Float32Array =>
    changed.get(tensor) ?? (readValues(tensor) as Float32Array)
  if (changed.size === 0 && ranges.length === 0) return source
  const { groups, independent, layers } = findScaleGroups(source)
  for (const [index, group] of groups.entries())
    fitGroup(group, ranges.slice(2 * index, 2 * index + 2), changed)
  const fitted = [...independent].filter(isScaled).filter(({ encoding }) => encoding.type !== 'int32')
  for (const weight of fitted) if (changed.has(weight)) fitWeight(weight.encoding, valuesOf(weight))
  for (const layer of layers)
    if (independent.has(layer.kernel)) limitKernelScales(layer, layer.bias && valuesOf(layer.bias))
  layers.forEach(scaleBias)
  for (const weight of source.stored.weights) writeWeight(weight, valuesOf(weight))
  // Throws if a scale has overflowed, or if a damaged source stores its tables inside its weights.
  readTflite(source.file, isSupported)
  return source
}

export function getWidth(encoding: Encoding): number {
  const [low, high] = toRange(encoding, readGrid(encoding))
  return high - low
}

function listChanged({ stored, trained }: QuantizedSource, weights: Weights): Changed {
  const entries = [...stored.weights].flatMap((tensor) => {
    const given = weights.get(tensor.name)
    const values = trained.rescaled.includes(tensor.name)
      ? given?.map((value) => value / RESCALING_FACTOR)
      : given
    const isChanged = values && tensor.data && Buffer.compare(toBytes(values), tensor.data) !== 0
    return isChanged ? [[tensor, values] as const] : []
  })
  return new Map(entries)
}

/**
 * Nodes hide their rarest samples, which may be a whole class. A group therefore keeps all of the source's range, unless
 * that is more than twice as wide as needed. A weight in a group, such as an embedding table, must fit too.
 */
function fitGroup(
  group: ScaleGroups['groups'][number],
  [below = 0, above = 0]: Ranges,
  changed: Changed,
): void {
  const [{ encoding }] = group
  const width = getWidth(encoding)
  const source = toRange(encoding, readGrid(encoding))
  const kept = below + above > 0 ? Math.min(1, 2 * (below + above)) : 1
  const ends = [
    ...source.map((end) => kept * end),
    -below * width,
    above * width,
    ...group.flatMap((member) =>
      measure(encoding, changed.get(member) ?? (readValues(member) as Float32Array)).flat(),
    ),
  ]
  const range = [Math.min(...ends), Math.max(...ends)] as const
  if (range.join() !== source.join())
    for (const member of group) writeGrids(member.encoding, [cover(encoding, range)])
}

function fitWeight(encoding: Encoding, values: Float32Array): void {
  const fit = ([low, high]: Range): Grid => ({
    scale: Math.fround(Math.max(-low, high, MIN_WIDTH / 2) / SYMMETRIC[1]),
    zeroPoint: 0,
  })
  const ranges = measure(encoding, values)
  writeGrids(
    encoding,
    isSymmetric(encoding) ? ranges.map(fit) : ranges.map((range) => cover(encoding, range)),
  )
}

/** Returns the range of each channel, which always includes 0. */
function measure(encoding: Encoding, values: Float32Array): Range[] {
  const ranges = readGrids(encoding).map((): [number, number] => [0, 0])
  const channelOf = indexChannels(encoding)
  values.forEach((value, position) => {
    const range = ranges[channelOf(position)] ?? [0, 0]
    range[0] = Math.min(range[0], value)
    range[1] = Math.max(range[1], value)
  })
  return ranges
}

function cover({ type }: Encoding, [low, high]: Range): Grid {
  const [first, last] = STORED_RANGES[type]
  const scale = Math.fround(Math.max(high - low, MIN_WIDTH) / (last - first))
  return { scale, zeroPoint: first + Math.round(-low / scale) }
}

function isSymmetric({ type, zeroPoints }: Encoding): boolean {
  return type === 'int8' && zeroPoints.every((byte) => byte === 0)
}

function writeWeight({ encoding, data }: Tensor, values: Float32Array): void {
  if (encoding) encodeValues(encoding, values, isSymmetric(encoding) ? SYMMETRIC : undefined)
  else data?.set(toBytes(values))
}
