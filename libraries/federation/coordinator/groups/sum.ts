// Adds a group's masked updates and removes the masks. It works in slices, so memory does not grow with the model and
// the event loop is free between them. The result depends only on the files and the masks, so a repeat after a crash
// gives the same bits.
import { createHash } from 'node:crypto'
import { open, type FileHandle } from 'node:fs/promises'
import { float32File } from '#federation/aggregation/float32-file.ts'
import type { UpdateReader } from '#federation/aggregation/reader.ts'
import { Checksum, type MaskEncoding } from '#federation/privacy/masking/integers.ts'
import { addWords, applyMasks, type Mask } from '#federation/privacy/masking/masks.ts'
import {
  dequantize,
  readTrailer,
  sumSquares,
  TRAILER_WORDS,
  type Encoding,
  type Trailer,
} from '#federation/privacy/masking/quantize.ts'
import { writeFully } from '#federation/wire/transfer/receive-body.ts'
import { toBytes } from '#util/typed-arrays.ts'

export interface SumJob {
  /** The survivors' masked updates. */
  readonly paths: readonly string[]
  readonly masks: readonly Mask[]
  readonly encoding: MaskEncoding
  /** The number of parameters or integers. */
  readonly length: number
  /** The file for the sum. */
  readonly target: string
}

export interface GroupSum extends Trailer {
  readonly digest: string
  /** 0 for integers. */
  readonly norm: number
}

/** The problem of a sum of integers that has wrapped around. */
export const WRAPPED = 'it does not fit into 32-bit integers'
const NO_TRAILER = 'the masks do not cancel, or the total weight is impossible'

/** A few milliseconds of work: the words of all masks in one slice. */
const WORDS_PER_SLICE = 2 ** 21
const MAX_SLICE = 2 ** 17
/** Allows for rounding the sum to float32. */
const TOLERANCE = 1 + 2 ** -20

/**
 * Writes Σ weight · update durably as float32, or the plain sum of integers. Returns the problem instead if members that
 * keep to the protocol cannot have sent this sum. That detects wrong masks and excessive values, but not a lie within the bounds.
 */
export async function writeSum(job: SumJob, signal?: AbortSignal): Promise<GroupSum | string> {
  const { paths, masks, encoding, length, target } = job
  await using file = await open(target, 'w')
  const readers: UpdateReader[] = []
  try {
    for (const path of paths) readers.push(await float32File(path)())
    const slice = Math.min(MAX_SLICE, Math.ceil(WORDS_PER_SLICE / masks.length), length + TRAILER_WORDS)
    const unmask = createUnmasker(readers, masks, slice)
    const trailer = readTrailer(await unmask(length, TRAILER_WORDS), paths.length)
    if (!trailer) return NO_TRAILER
    if (encoding === 'Int32') return await writeIntegers({ file, unmask, length, slice }, trailer, signal)
    if (trailer.weight > paths.length * encoding.maxWeight) return NO_TRAILER
    const bounds = getBounds({ ...job, encoding }, trailer.weight)
    const hash = createHash('sha256')
    const buffer = new Float32Array(slice)
    let squares = 0
    for (let start = 0; start < length; start += slice) {
      signal?.throwIfAborted()
      const values = buffer.subarray(0, Math.min(slice, length - start))
      dequantize(await unmask(start, values.length), values, encoding, 1)
      if (exceeds(values, bounds.value)) return 'a value is larger than the members can send together'
      squares += sumSquares(values)
      const bytes = new Uint8Array(values.buffer, 0, values.byteLength)
      hash.update(bytes)
      await writeFully(file, [bytes], start * Float32Array.BYTES_PER_ELEMENT)
    }
    const norm = Math.sqrt(squares)
    if (norm > bounds.norm) return 'its norm is larger than that of clipped updates can be'
    await file.sync()
    return { ...trailer, norm, digest: `sha256:${hash.digest('hex')}` }
  } finally {
    for (const reader of readers) await reader.close()
  }
}

interface Slices {
  readonly file: FileHandle
  readonly unmask: ReturnType<typeof createUnmasker>
  readonly length: number
  readonly slice: number
}

async function writeIntegers(
  { file, unmask, length, slice }: Slices,
  { weight, clampedValues: totalChecksum }: Trailer,
  signal: AbortSignal | undefined,
): Promise<GroupSum | string> {
  const hash = createHash('sha256')
  const checksum = new Checksum()
  for (let start = 0; start < length; start += slice) {
    signal?.throwIfAborted()
    const words = await unmask(start, Math.min(slice, length - start))
    checksum.push(words)
    hash.update(words)
    await writeFully(file, [toBytes(words)], start * Int32Array.BYTES_PER_ELEMENT)
  }
  if (!checksum.matches(totalChecksum)) return WRAPPED
  await file.sync()
  return { weight, clampedValues: 0, norm: 0, digest: `sha256:${hash.digest('hex')}` }
}

/** The returned words are valid until the next call. */
function createUnmasker(readers: readonly UpdateReader[], masks: readonly Mask[], slice: number) {
  const sums = new Int32Array(slice)
  const read = new Float32Array(slice)
  return async (start: number, count: number): Promise<Int32Array> => {
    const words = sums.subarray(0, count).fill(0)
    for (const reader of readers) {
      // The reader copies bytes, so the type of the view makes no difference.
      await reader.read(start, read.subarray(0, count))
      addWords(words, new Int32Array(read.buffer, 0, count))
    }
    applyMasks(words, start, masks)
    return words
  }
}

/** Rounding moves each value of each member by less than one step. */
function getBounds(
  { paths, encoding, length }: SumJob & { encoding: Encoding },
  weight: number,
): { value: number; norm: number } {
  const step = new Float64Array(1)
  dequantize(Int32Array.of(1), step, encoding, 1)
  const rounding = paths.length * (step[0] ?? 0)
  return {
    value: (weight * encoding.range + rounding) * TOLERANCE,
    norm: (weight * (encoding.maximumNorm ?? Infinity) + rounding * Math.sqrt(length)) * TOLERANCE,
  }
}

function exceeds(values: Float32Array, bound: number): boolean {
  for (const value of values) if (Math.abs(value) > bound) return true
  return false
}
