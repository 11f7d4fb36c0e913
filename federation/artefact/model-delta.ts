// Encodes an .onnx file as a lossless delta from an older version. Weights are encoded as parameter deltas and the rest of
// the file is compressed as is. If the hub quantized the parameters, its quantized deltas come first and leave almost no
// residual. A wrong base or a corrupt delta gives an error or wrong bytes, so the caller must verify the result's digest.
//
//   "TRM1" (the digit is the format version), the header length
//   the header (zstd): weight locations, the list of quantized tensors, the non-weight bytes
//   each length-prefixed quantized delta (quantized-delta.ts), then the residual weights (lossless-delta.ts)
import { constants, zstdCompressSync } from 'node:zlib'
import { describeNewerFormat } from '#federation/format-version.ts'
import { ByteReader, ByteWriter } from '#federation/tensors/cursor.ts'
import { EncodingError } from '#federation/tensors/errors.ts'
import { type Layout, layoutOf } from '#federation/tensors/layout.ts'
import { applyParameterDelta, encodeParameterDelta } from '#federation/tensors/parameter-delta.ts'
import { bytesSource } from '#federation/tensors/source.ts'
import { unpack } from '#federation/tensors/unpack.ts'
import { bytesOf, type StoredWeight, weightsIn } from './model-weights.ts'
import { followRounding, readRounded, roundedAmong, type Rounding, writeRounded } from './rounded-weights.ts'

const MAGIC = 0x314d5254 // 'TRM1'
const HEAD = 'the delta header'
const ZSTD_LEVEL = 9
/** If the delta exceeds this share of the file, a full download is preferable to the cost of decoding. */
const MOST_OF_THE_FILE = 0.9
const MOST_WEIGHTS = 20_000
const MOST_DIMENSIONS = 8
/** Upper bound, in bytes, on the header's weight locations and quantization table. */
const PLACES_BOUND = 5 * (4 + MOST_WEIGHTS * (4 + MOST_DIMENSIONS))

/** The location of a tensor that is in both files. */
interface Place {
  readonly shape: readonly number[]
  /** Byte offset in each file. */
  readonly inBase: number
  readonly inNext: number
}

/**
 * Encodes the delta from `base` to `next`. Returns undefined if it would save too little.
 * @param rounding the quantized parameter deltas between the two versions, if the hub produced any
 * @throws ModelError if either file is not an ONNX model
 */
export async function encodeModelDelta(
  base: Uint8Array,
  next: Uint8Array,
  rounding: Rounding = { parameters: [], deltas: [] },
): Promise<Uint8Array | undefined> {
  const places = placesIn(weightsIn(base), weightsIn(next), rounding)
  if (places.length === 0 || places.length > MOST_WEIGHTS) return undefined
  const rounded = roundedAmong(
    places.map(({ name }) => name),
    rounding,
  )
  const head = new ByteWriter().varint(places.length)
  for (const { shape, inBase, inNext } of places) {
    head.varint(inBase).varint(inNext).varint(shape.length)
    for (const size of shape) head.varint(size)
  }
  writeRounded(head, rounded)
  for (const [start, end] of between(places, next.length)) head.bytes(next.subarray(start, end))
  const packed = zstdCompressSync(head.finish(), {
    params: { [constants.ZSTD_c_compressionLevel]: ZSTD_LEVEL },
  })
  const layout = layoutAt(places)
  const expected = await followRounding(valuesAt(places, 'inBase', base), layout, places, rounded)
  const weights = encodeParameterDelta(expected, valuesAt(places, 'inNext', next), layout)
  const writer = new ByteWriter().uint32(MAGIC).uint32(packed.length).bytes(packed)
  for (const step of rounded.deltas) writer.uint32(step.length).bytes(step)
  const delta = writer.bytes(weights).finish()
  return delta.length < MOST_OF_THE_FILE * next.length ? delta : undefined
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
  checkMagic(reader.bytes(4))
  const packed = reader.bytes(reader.uint32())
  const head = new ByteReader(unpack(packed, size + PLACES_BOUND, HEAD), HEAD)
  const places = readPlaces(head, base.length, size)
  const layout = layoutAt(places)
  const rounded = readRounded(head, places.length, () => reader.bytes(reader.uint32()))
  const expected = await followRounding(valuesAt(places, 'inBase', base), layout, places, rounded)
  const values = await applyParameterDelta(expected, bytesSource(reader.rest()), layout)
  const next = new Uint8Array(size)
  for (const [start, end] of between(places, size)) next.set(head.bytes(end - start), start)
  head.end()
  let at = values.byteOffset
  for (const place of places) {
    next.set(new Uint8Array(values.buffer, at, bytesOf(place)), place.inNext)
    at += bytesOf(place)
  }
  return next
}

function checkMagic(bytes: Uint8Array): void {
  const version = /^TRM([1-9])$/.exec(Buffer.from(bytes).toString('latin1'))?.[1]
  if (version === undefined) throw new EncodingError('the delta does not begin with TRM1')
  if (version !== '1') throw new EncodingError(`the delta: ${describeNewerFormat(Number(version))}`)
}

function placesIn(
  base: readonly StoredWeight[],
  next: readonly StoredWeight[],
  { parameters }: Rounding,
): (Place & Pick<StoredWeight, 'name'>)[] {
  const older = new Map(base.map((weight) => [weight.name, weight]))
  // Tied weights in a user-supplied file become separate tensors after the first campaign.
  const shared = new Map(parameters.map(({ name, initializer }) => [name, initializer]))
  return next.flatMap(({ name, shape, offset }) => {
    const before = older.get(name) ?? older.get(shared.get(name) ?? '')
    if (before?.shape.join() !== shape.join()) return []
    return [{ name, shape, inBase: before.offset, inNext: offset }]
  })
}

function readPlaces(head: ByteReader, baseSize: number, size: number): Place[] {
  const count = head.varint()
  if (count > MOST_WEIGHTS)
    throw new EncodingError(`the delta lists ${count} weights; the maximum is ${MOST_WEIGHTS}`)
  let free = 0
  return Array.from({ length: count }, () => {
    const [inBase, inNext, dimensions] = [head.varint(), head.varint(), head.varint()]
    if (dimensions > MOST_DIMENSIONS)
      throw new EncodingError(`a weight has ${dimensions} dimensions; the maximum is ${MOST_DIMENSIONS}`)
    const place = { shape: Array.from({ length: dimensions }, () => head.varint()), inBase, inNext }
    const length = bytesOf(place)
    if (inNext < free || inNext + length > size || inBase + length > baseSize)
      throw new EncodingError(
        `a weight of ${length} bytes at offsets ${inBase} and ${inNext} is out of bounds`,
      )
    free = inNext + length
    return place
  })
}

/** The byte ranges of the new file that are not weights. */
function between(places: readonly Place[], size: number): [number, number][] {
  const starts = [0, ...places.map((place) => place.inNext + bytesOf(place))]
  return starts.map((start, index) => [start, places[index]?.inNext ?? size])
}

function layoutAt(places: readonly Place[]): Layout {
  return layoutOf(places.map(({ shape }) => ({ shape, group: 0 })))
}

/** Copies the values, because weights in the file may be unaligned. */
function valuesAt(places: readonly Place[], where: 'inBase' | 'inNext', file: Uint8Array): Float32Array {
  const bytes = new Uint8Array(places.reduce((sum, place) => sum + bytesOf(place), 0))
  let at = 0
  for (const place of places) {
    bytes.set(file.subarray(place[where], place[where] + bytesOf(place)), at)
    at += bytesOf(place)
  }
  return new Float32Array(bytes.buffer)
}
