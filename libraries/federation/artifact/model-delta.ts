// Encodes a model file as a lossless delta from an older version. Weights are encoded as parameter deltas and the rest of
// the file is compressed as is. If the hub quantized the parameters, its quantized deltas come first and leave almost no
// residual. A wrong base or a corrupt delta gives an error or wrong bytes, so the caller must verify the result's digest.
//
//   "TRM1" (the digit is the format version), the header length
//   the header (zstd): weight locations, the list of quantized tensors, the non-weight bytes
//   each length-prefixed quantized delta (quantized-delta.ts), then the residual weights (lossless-delta.ts)
//
// A safetensors file with 16-bit weights has "TRH1" instead, and each location ends with the weight's type.
import { constants, zstdCompressSync } from 'node:zlib'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { ByteReader, ByteWriter } from '../codecs/bytes.ts'
import { EncodingError } from '../codecs/errors.ts'
import { type Layout, buildLayout } from '../codecs/layout.ts'
import { applyParameterDelta, encodeParameterDelta } from '../codecs/deltas/lossless-delta.ts'
import { bytesSource } from '../codecs/source.ts'
import { decompress } from '../codecs/container/decompress.ts'
import { readCodes, WEIGHT_DTYPES, writeCodes } from './half-weights.ts'
import { MAX_DIMENSIONS, weightBytes, type StoredWeight, locateWeights } from './model-weights.ts'
import {
  applyQuantized,
  readQuantized,
  selectQuantized,
  type QuantizedSteps,
  writeQuantized,
} from './quantized-weights.ts'

const MAGIC = 0x314d5254 // 'TRM1'
const TYPED_MAGIC = 0x31485254 // 'TRH1'
const HEAD = 'the delta header'
const ZSTD_LEVEL = 9
/** If the delta exceeds this share of the file, a full download is preferable to the cost of decoding. */
const MAX_DELTA_SHARE = 0.9
const MAX_WEIGHTS = 20_000
/** Upper bound, in bytes, on the header's weight locations and quantization table. */
const MAX_LOCATION_BYTES = 5 * (4 + MAX_WEIGHTS * (5 + MAX_DIMENSIONS))

/** The location of a tensor that is in both files. */
interface WeightLocation extends Pick<StoredWeight, 'shape' | 'dtype'> {
  /** Byte offset in each file. */
  readonly inBase: number
  readonly inNext: number
}

/**
 * Encodes the delta from `base` to `next`. Returns undefined if it would save too little.
 * @param rounding the quantized parameter deltas between the two versions, if the hub produced any
 * @throws ModelError or SafetensorsError if either file is not a model
 */
export async function encodeModelDelta(
  base: Uint8Array,
  next: Uint8Array,
  rounding: QuantizedSteps = { parameters: [], deltas: [] },
): Promise<Uint8Array | undefined> {
  const locations = matchWeights(locateWeights(base), locateWeights(next), rounding)
  if (locations.length === 0 || locations.length > MAX_WEIGHTS) return undefined
  const quantized = selectQuantized(
    locations.map(({ name }) => name),
    rounding,
  )
  const head = new ByteWriter().varint(locations.length)
  const hasTypes = locations.some(({ dtype }) => dtype !== undefined)
  for (const { shape, inBase, inNext, dtype = 'F32' } of locations) {
    head.varint(inBase).varint(inNext).varint(shape.length)
    for (const size of shape) head.varint(size)
    if (hasTypes) head.varint(WEIGHT_DTYPES.indexOf(dtype))
  }
  writeQuantized(head, quantized)
  for (const [start, end] of nonWeightRanges(locations, next.length)) head.bytes(next.subarray(start, end))
  const packed = zstdCompressSync(head.finish(), {
    params: { [constants.ZSTD_c_compressionLevel]: ZSTD_LEVEL },
  })
  const layout = toLayout(locations)
  const expected = await applyQuantized(copyWeights(locations, 'inBase', base), layout, locations, quantized)
  const weights = encodeParameterDelta(expected, copyWeights(locations, 'inNext', next), layout)
  const writer = new ByteWriter()
    .uint32(hasTypes ? TYPED_MAGIC : MAGIC)
    .uint32(packed.length)
    .bytes(packed)
  for (const step of quantized.deltas) writer.uint32(step.length).bytes(step)
  const delta = writer.bytes(weights).finish()
  return delta.length < MAX_DELTA_SHARE * next.length ? delta : undefined
}

/**
 * Reconstructs the file `next` from the `base` that was passed to encodeModelDelta().
 * @param size the size of `next` in bytes
 * @throws EncodingError if the delta is malformed or does not fit the base and size
 */
export async function applyModelDelta(
  base: Uint8Array,
  delta: Uint8Array,
  size: number,
): Promise<Uint8Array> {
  const reader = new ByteReader(delta, 'the delta')
  const { hasTypes } = readMagic(reader.bytes(4))
  const packed = reader.bytes(reader.uint32())
  const head = new ByteReader(decompress(packed, size + MAX_LOCATION_BYTES, HEAD), HEAD)
  const locations = readLocations(head, { baseSize: base.length, size, hasTypes })
  const layout = toLayout(locations)
  const quantized = readQuantized(head, locations.length, () => reader.bytes(reader.uint32()))
  const expected = await applyQuantized(copyWeights(locations, 'inBase', base), layout, locations, quantized)
  const values = await applyParameterDelta(expected, bytesSource(reader.rest()), layout)
  const next = new Uint8Array(size)
  for (const [start, end] of nonWeightRanges(locations, size)) next.set(head.bytes(end - start), start)
  head.end()
  let at = 0
  for (const location of locations) {
    const codes = values.subarray(at, at + countValues(location))
    next.set(writeCodes(location.dtype ?? 'F32', codes), location.inNext)
    at += codes.length
  }
  return next
}

function readMagic(bytes: Uint8Array): { hasTypes: boolean } {
  const [, kind, version] = /^TR([MH])([1-9])$/.exec(Buffer.from(bytes).toString('latin1')) ?? []
  if (version === undefined) throw new EncodingError('the delta does not begin with TRM1')
  if (version !== '1') throw new EncodingError(`the delta: ${describeNewerFormat(Number(version))}`)
  return { hasTypes: kind === 'H' }
}

function matchWeights(
  base: readonly StoredWeight[],
  next: readonly StoredWeight[],
  { parameters }: QuantizedSteps,
): (WeightLocation & Pick<StoredWeight, 'name'>)[] {
  const older = new Map(base.map((weight) => [weight.name, weight]))
  // Tied weights in a user-supplied file become separate tensors after the first campaign.
  const shared = new Map(parameters.map(({ name, initializer }) => [name, initializer]))
  return next.flatMap(({ name, shape, dtype, offset }) => {
    const before = older.get(name) ?? older.get(shared.get(name) ?? '')
    if (before?.shape.join() !== shape.join() || before.dtype !== dtype) return []
    return [{ name, shape, dtype, inBase: before.offset, inNext: offset }]
  })
}

function readLocations(
  head: ByteReader,
  { baseSize, size, hasTypes }: { baseSize: number; size: number; hasTypes: boolean },
): WeightLocation[] {
  const count = head.varint()
  if (count > MAX_WEIGHTS)
    throw new EncodingError(`the delta lists ${count} weights; the maximum is ${MAX_WEIGHTS}`)
  let previousEnd = 0
  return Array.from({ length: count }, () => {
    const inBase = head.varint()
    const inNext = head.varint()
    const dimensions = head.varint()
    if (dimensions > MAX_DIMENSIONS)
      throw new EncodingError(`a weight has ${dimensions} dimensions; the maximum is ${MAX_DIMENSIONS}`)
    const shape = Array.from({ length: dimensions }, () => head.varint())
    const dtype = WEIGHT_DTYPES[hasTypes ? head.varint() : 0]
    if (!dtype) throw new EncodingError('a weight has an unknown type')
    const location = { shape, dtype, inBase, inNext }
    const length = weightBytes(location)
    if (inNext < previousEnd || inNext + length > size || inBase + length > baseSize)
      throw new EncodingError(
        `a weight of ${length} bytes at offsets ${inBase} and ${inNext} is out of bounds`,
      )
    previousEnd = inNext + length
    return location
  })
}

function nonWeightRanges(locations: readonly WeightLocation[], size: number): [number, number][] {
  const starts = [0, ...locations.map((location) => location.inNext + weightBytes(location))]
  return starts.map((start, index) => [start, locations[index]?.inNext ?? size])
}

function toLayout(locations: readonly WeightLocation[]): Layout {
  return buildLayout(locations.map(({ shape }) => ({ shape, group: 0 })))
}

/** Copies the values, because weights in the file may be unaligned. */
function copyWeights(
  locations: readonly WeightLocation[],
  where: 'inBase' | 'inNext',
  file: Uint8Array,
): Float32Array {
  const codes = new Float32Array(locations.reduce((sum, location) => sum + countValues(location), 0))
  let at = 0
  for (const location of locations) {
    const data = file.subarray(location[where], location[where] + weightBytes(location))
    readCodes(location.dtype ?? 'F32', data, codes.subarray(at, at + countValues(location)))
    at += countValues(location)
  }
  return codes
}

function countValues({ shape }: WeightLocation): number {
  return shape.reduce((product, size) => product * size, 1)
}
