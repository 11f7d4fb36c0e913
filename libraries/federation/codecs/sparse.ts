// The TopK and SparseTernary codecs, which send only each group's largest values. TopK sends them as float16 (Aji,
// Heafield 2017); SparseTernary sends signs and one mean magnitude (Sattler, Wiedemann, Müller, Samek 2019). Both are
// biased and need error feedback. Positions are Rice-coded gaps within independent blocks of 16,384 values. Running
// state is exact, and output is deterministic.
import type { UpdateReader } from '../aggregation/reader.ts'
import { BitReader, BitWriter } from './bits.ts'
import { ByteReader, ByteWriter } from './bytes.ts'
import { EncodingError } from './errors.ts'
import { EXACT, exactValues, type Layout, restoreExact } from './layout.ts'
import { selectTopK } from './top-k.ts'
import { blockReader, checkFinite } from './reader.ts'
import type { ByteSource } from './source.ts'

export interface Sparsity {
  readonly type: 'TopK' | 'SparseTernary'
  /** Fraction of values to send, in (0, 1]. At least one value per group is selected. */
  readonly fraction: number
}

const BLOCK_LENGTH = 16_384
const VALUE_BITS = { TopK: 16, SparseTernary: 1 } as const

/** @throws RangeError if a value is not finite or the length does not match the layout */
export function encodeSparse(values: Float32Array, layout: Layout, sparsity: Sparsity): Uint8Array {
  if (values.length !== layout.length) {
    throw new RangeError(`there are ${values.length} values; the layout has ${layout.length}`)
  }
  const index = values.findIndex((value) => !Number.isFinite(value))
  if (index >= 0) throw new RangeError(`value ${index} is ${values[index]}; every value must be finite`)
  const kept = selectTopK(values, layout, sparsity.fraction)
  const scales = computeScales(values, layout, kept, sparsity)
  const groups = createGroupLookup(layout)
  const blocks: Uint8Array[] = []
  const head = new ByteWriter().float32s(scales).float32s(exactValues(layout, values))
  for (let start = 0, at = 0; start < layout.length; start += BLOCK_LENGTH) {
    const first = at
    while (at < kept.length && (kept[at] as number) < start + BLOCK_LENGTH) at++
    const positions = kept.subarray(first, at)
    const block = encodeBlock({ values, scales, groups, sparsity, start }, positions)
    head.uint32(positions.length).uint32(block.length)
    blocks.push(block)
  }
  return new Uint8Array(Buffer.concat([head.finish(), ...blocks]))
}

export function sparseSizeBound(layout: Layout, { type, fraction }: Sparsity): number {
  const kept = Math.min(layout.length, Math.ceil(layout.length * fraction) + layout.groups)
  const bits = kept * (VALUE_BITS[type] + riceBits(fraction) + 1) + (layout.length >> riceBits(fraction))
  return headerSize(layout) + Math.ceil(bits / 8) + countBlocks(layout)
}

/** The reader owns the source. Only the header and one decoded block stay in memory. */
export async function openSparse(
  source: ByteSource,
  layout: Layout,
  sparsity: Sparsity,
): Promise<UpdateReader> {
  const bound = sparseSizeBound(layout, sparsity)
  if (source.size > bound) {
    throw new EncodingError(`the update has ${source.size} bytes; the maximum is ${bound}`)
  }
  const { scales, exact, counts, offsets } = await readHeader(source, layout)
  const groups = createGroupLookup(layout)
  return blockReader(source, layout.length, BLOCK_LENGTH, async (block, into) => {
    const first = offsets[block] as number
    const end = offsets[block + Math.ceil(into.length / BLOCK_LENGTH)] as number
    const bytes = new Uint8Array(end - first)
    await source.read(first, bytes)
    const start = block * BLOCK_LENGTH
    for (let done = 0, index = block; done < into.length; done += BLOCK_LENGTH, index++) {
      const values = into.subarray(done, done + BLOCK_LENGTH)
      const own = bytes.subarray((offsets[index] as number) - first, (offsets[index + 1] as number) - first)
      decodeBlock({ values, scales, groups, sparsity, start: start + done }, counts[index] as number, own)
    }
    restoreExact(layout, exact, { start, into })
    checkFinite(into, start)
  })
}

async function readHeader(
  source: ByteSource,
  layout: Layout,
): Promise<{ scales: Float32Array; exact: Float32Array; counts: Float64Array; offsets: Float64Array }> {
  const size = headerSize(layout)
  if (source.size < size) {
    throw new EncodingError(`the update has ${source.size} bytes; its header alone takes ${size}`)
  }
  const bytes = new Uint8Array(size)
  await source.read(0, bytes)
  const head = new ByteReader(bytes, 'the header')
  const scales = Float32Array.from({ length: layout.groups }, () => head.scale())
  const exact = head.float32s(layout.exactLength)
  const counts = new Float64Array(countBlocks(layout))
  const offsets = new Float64Array(countBlocks(layout) + 1).fill(size)
  for (let block = 0; block < counts.length; block++) {
    counts[block] = head.uint32()
    offsets[block + 1] = (offsets[block] as number) + head.uint32()
  }
  const end = offsets.at(-1) as number
  if (end !== source.size) throw new EncodingError(`the blocks end at byte ${end} of ${source.size}`)
  return { scales, exact, counts, offsets }
}

interface Block {
  /** The encoder passes the whole update. The decoder passes only this block's values. */
  readonly values: Float32Array
  readonly scales: Float32Array
  readonly groups: (index: number) => number
  readonly sparsity: Sparsity
  readonly start: number
}

function encodeBlock({ values, scales, groups, sparsity, start }: Block, positions: Uint32Array): Uint8Array {
  const rice = riceBits(sparsity.fraction)
  const bits = new BitWriter(positions.length * 8 + BLOCK_LENGTH)
  let next = start
  for (const position of positions) {
    const gap = position - next
    for (let unary = gap >> rice; unary > 0; unary--) bits.put(1, 1)
    bits.put(0, 1)
    bits.put(gap, rice)
    next = position + 1
    const value = values[position] as number
    if (sparsity.type === 'SparseTernary') bits.put(value < 0 ? 1 : 0, 1)
    else bits.put(toHalf(value / (scales[groups(position)] as number)), VALUE_BITS.TopK)
  }
  return bits.finish()
}

function decodeBlock(block: Block, count: number, bytes: Uint8Array): void {
  const { values, scales, groups, sparsity, start } = block
  const rice = riceBits(sparsity.fraction)
  const bits = new BitReader(bytes)
  values.fill(0)
  let at = 0
  for (let i = 0; i < count; i++, at++) {
    while (bits.take(1) === 1) at += 2 ** rice
    at += bits.take(rice)
    if (at >= values.length) {
      throw new EncodingError(
        `value ${i} of a block has position ${at}; the block has ${values.length} values`,
      )
    }
    const scale = scales[groups(start + at)] ?? 0
    const factor =
      sparsity.type === 'SparseTernary' ? 1 - 2 * bits.take(1) : fromHalf(bits.take(VALUE_BITS.TopK))
    values[at] = factor * scale
  }
  bits.end()
}

/** A group's scale is its mean magnitude (SparseTernary) or a power of 2 mapping its maximum to [1, 2) (TopK). */
function computeScales(
  values: Float32Array,
  layout: Layout,
  kept: Uint32Array,
  { type }: Sparsity,
): Float32Array {
  const groups = createGroupLookup(layout)
  const sums = new Float64Array(layout.groups)
  const counts = new Float64Array(layout.groups)
  const maxima = new Float64Array(layout.groups)
  for (const position of kept) {
    const group = groups(position)
    const size = Math.abs(values[position] as number)
    sums[group] = (sums[group] as number) + size
    counts[group] = (counts[group] as number) + 1
    maxima[group] = Math.max(maxima[group] as number, size)
  }
  if (type === 'SparseTernary')
    return Float32Array.from(sums, (sum, group) => sum / Math.max(1, counts[group] as number))
  return Float32Array.from(maxima, (size) =>
    size > 0 ? 2 ** Math.max(-149, Math.floor(Math.log2(size))) : 1,
  )
}

/** The Rice parameter for geometrically distributed gaps with mean 1 / fraction. */
function riceBits(fraction: number): number {
  return Math.min(14, Math.max(0, Math.floor(Math.log2(Math.LN2 / fraction))))
}

function headerSize(layout: Layout): number {
  return 4 * layout.groups + 4 * layout.exactLength + 8 * countBlocks(layout)
}

function countBlocks({ length }: Layout): number {
  return Math.ceil(length / BLOCK_LENGTH)
}

/** Returns a lookup from value index to group, optimized for ascending indices. */
function createGroupLookup({ matrices }: Layout): (index: number) => number {
  let current = 0
  return (index) => {
    const isWithin = (at: number): boolean => {
      const matrix = matrices[at]
      return matrix !== undefined && index >= matrix.offset && index < matrix.offset + matrix.length
    }
    if (!isWithin(current)) current = matrices.findIndex((_, at) => isWithin(at))
    return matrices[current]?.group ?? EXACT
  }
}

const half = new Float16Array(1)
const halfBits = new Uint16Array(half.buffer)

function toHalf(value: number): number {
  half[0] = value
  return halfBits[0] as number
}

function fromHalf(bits: number): number {
  halfBits[0] = bits
  return half[0] as number
}
