// An .onnx file as a difference from an older version of it. Published versions differ in their weights: those travel as a difference of
// parameters, the rest of the file as it is. Where the hub has rounded the parameters, what they were rounded to comes first, and leaves
// next to nothing to say. The node gets the same bytes. Where the older file is another one, or the difference is damaged, it gets
// wrong bytes or an error: the caller compares the digest of the result before anything else.
//
//   "TRM1" (the digit is the version of the format), the length of the head
//   the head (zstd): where the weights lie, which ones were rounded, the rest of the file
//   each rounded difference after its length (publication.ts) | what is left of the weights (parameter-delta.ts)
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
const HEAD = 'the head of the difference'
const ZSTD_LEVEL = 9
/** Of the file: whoever saves less had better fetch it, and spare the node the work. */
const MOST_OF_THE_FILE = 0.9
const MOST_WEIGHTS = 20_000
const MOST_DIMENSIONS = 8
/** What says where the weights lie, and which ones were rounded. */
const PLACES_BOUND = 5 * (4 + MOST_WEIGHTS * (4 + MOST_DIMENSIONS))

/** A tensor that both files have. */
interface Place {
  readonly shape: readonly number[]
  /** Of its first byte in each file. */
  readonly inBase: number
  readonly inNext: number
}

/**
 * What a node with the file `base` needs to have `next`; undefined where that saves too little.
 * @param rounding how the one became the other, where the hub has rounded what lies between
 * @throws ModelError when one of them is not an ONNX model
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
 * The file that encodeModelDelta() was given as `next`, if `base` is the same.
 * @param size of that file
 * @throws EncodingError when the bytes are not a difference from this base to a file of this size
 */
export async function applyModelDelta(
  base: Uint8Array,
  delta: Uint8Array,
  size: number,
): Promise<Uint8Array> {
  const reader = new ByteReader(delta, 'the difference')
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
  if (version === undefined) throw new EncodingError('the difference does not begin with TRM1')
  if (version !== '1') throw new EncodingError(`the difference: ${describeNewerFormat(Number(version))}`)
}

function placesIn(
  base: readonly StoredWeight[],
  next: readonly StoredWeight[],
  { parameters }: Rounding,
): (Place & Pick<StoredWeight, 'name'>)[] {
  const older = new Map(base.map((weight) => [weight.name, weight]))
  // Parameters that share a weight in the file that a person brought have one each from the first campaign on.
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
    throw new EncodingError(`${count} weights are named; ${MOST_WEIGHTS} are the most`)
  let free = 0
  return Array.from({ length: count }, () => {
    const [inBase, inNext, dimensions] = [head.varint(), head.varint(), head.varint()]
    if (dimensions > MOST_DIMENSIONS)
      throw new EncodingError(`a weight has ${dimensions} dimensions; ${MOST_DIMENSIONS} are the most`)
    const place = { shape: Array.from({ length: dimensions }, () => head.varint()), inBase, inNext }
    const length = bytesOf(place)
    if (inNext < free || inNext + length > size || inBase + length > baseSize)
      throw new EncodingError(
        `a weight of ${length} bytes lies at ${inBase} and ${inNext}: outside of the files`,
      )
    free = inNext + length
    return place
  })
}

/** What lies between the weights. */
function between(places: readonly Place[], size: number): [number, number][] {
  const starts = [0, ...places.map((place) => place.inNext + bytesOf(place))]
  return starts.map((start, index) => [start, places[index]?.inNext ?? size])
}

function layoutAt(places: readonly Place[]): Layout {
  return layoutOf(places.map(({ shape }) => ({ shape, group: 0 })))
}

/** Copied, as weights may begin at any byte of a file. */
function valuesAt(places: readonly Place[], where: 'inBase' | 'inNext', file: Uint8Array): Float32Array {
  const bytes = new Uint8Array(places.reduce((sum, place) => sum + bytesOf(place), 0))
  let at = 0
  for (const place of places) {
    bytes.set(file.subarray(place[where], place[where] + bytesOf(place)), at)
    at += bytesOf(place)
  }
  return new Float32Array(bytes.buffer)
}
