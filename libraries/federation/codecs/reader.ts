// Random-access update readers. Opening one checks the size; reading checks values. Both throw EncodingError.
import { toBytes } from '#util/typed-arrays.ts'
import type { UpdateReader } from '../aggregation/reader.ts'
import { EncodingError } from './errors.ts'
import type { ByteSource } from './source.ts'

const BYTES_PER_VALUE = Float32Array.BYTES_PER_ELEMENT

/** Takes ownership of `source`. Does not check for non-finite values: the upload check already rejected them. */
export function float32Reader(source: ByteSource, length: number): UpdateReader {
  const want = length * BYTES_PER_VALUE
  if (source.size !== want) {
    throw new EncodingError(`the update has ${source.size} bytes; ${length} float32 values take ${want}`)
  }
  return {
    length,
    read: async (start, into) => {
      checkRange(start, into.length, length)
      await source.read(start * BYTES_PER_VALUE, toBytes(into))
    },
    close: async () => source.close(),
  }
}

/** The maximum number of blocks decoded per call. It is large enough to amortize the cost of a read. */
const MAX_BLOCKS_PER_CALL = 8

/**
 * A reader for block-based encodings. It decodes whole blocks directly into the output and caches the last partially
 * read block, so sequential reads decode each block once.
 * @param decode decodes one or more blocks starting at `block`, and must reject non-finite values
 */
export function blockReader(
  source: ByteSource,
  length: number,
  blockLength: number,
  decode: (block: number, into: Float32Array) => Promise<void>,
): UpdateReader {
  let cached = { block: -1, values: new Float32Array(0) }
  const load = async (block: number): Promise<Float32Array> => {
    if (block === cached.block) return cached.values
    const count = Math.min(blockLength, length - block * blockLength)
    const values = cached.values.length === count ? cached.values : new Float32Array(count)
    cached = { block: -1, values }
    await decode(block, values)
    cached = { block, values }
    return values
  }
  /** How many of the `count` values at `start` can be decoded as whole blocks. */
  const countInWholeBlocks = (start: number, count: number): number => {
    if (start % blockLength !== 0) return 0
    const most = Math.min(count, MAX_BLOCKS_PER_CALL * blockLength)
    return start + most === length ? most : most - (most % blockLength)
  }
  return {
    length,
    read: async (start, into) => {
      checkRange(start, into.length, length)
      for (let done = 0; done < into.length;) {
        const at = start + done
        const block = Math.floor(at / blockLength)
        const whole = countInWholeBlocks(at, into.length - done)
        if (whole > 0) {
          await decode(block, into.subarray(done, done + whole))
          done += whole
          continue
        }
        const from = at - block * blockLength
        const part = (await load(block)).subarray(from, from + into.length - done)
        into.set(part, done)
        done += part.length
      }
    },
    close: async () => source.close(),
  }
}

/** @param start the index of the first value, for the error message */
export function checkFinite(values: Float32Array, start: number): void {
  for (let i = 0; i < values.length; i++) {
    if (Number.isFinite(values[i])) continue
    throw new EncodingError(`value ${start + i} is ${values[i]}; every value must be finite`)
  }
}

/** Throws RangeError rather than EncodingError, because an out-of-range slice is the caller's bug. */
export function checkRange(start: number, count: number, length: number): void {
  if (Number.isSafeInteger(start) && start >= 0 && start + count <= length) return
  throw new RangeError(
    `range ${start} to ${start + count} is out of bounds for an update of ${length} values`,
  )
}

/** Decodes the whole update into memory and closes the reader. */
export async function decodeAll(reader: UpdateReader): Promise<Float32Array<ArrayBuffer>> {
  const values = new Float32Array(reader.length)
  try {
    await reader.read(0, values)
  } finally {
    await reader.close()
  }
  return values
}
