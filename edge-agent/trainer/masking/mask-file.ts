// Writes the masked form of an update of float32 or int32 values, one slice at a time. The same inputs give the same bytes.
import { Checksum, type MaskEncoding } from '#federation/privacy/masking/integers.ts'
import { applyMasks, type Mask } from '#federation/privacy/masking/masks.ts'
import { MaskingError } from '#federation/privacy/masking/messages.ts'
import { Quantizer, sumSquares } from '#federation/privacy/masking/quantize.ts'
import { RunningDigest } from '#util/digest.ts'
import { open, type OpenFile } from '#util/files/calls.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'

import { toBytes } from '#util/typed-arrays.ts'
import type { FinishedUpdate } from '../outbox/outbox.ts'

export interface MaskJob {
  readonly update: Pick<FinishedUpdate, 'digest' | 'size' | 'samples'>
  readonly source: string
  readonly target: string
  readonly encoding: MaskEncoding
  readonly masks: readonly Mask[]
  readonly roundingKey: Uint8Array
}

/** 512 KiB. With 32 masks, a slice blocks the event loop for about 20 ms. */
const SLICE_VALUES = 131_072

/** The target is not synced: after a crash it is checked against its digest, and written again if need be. */
export async function writeMaskedUpdate(
  job: MaskJob,
  signal: AbortSignal,
): Promise<{ digest: string; size: number }> {
  const { update, encoding, masks, roundingKey } = job
  // Both passes read one open file, which the outbox can replace but never changes.
  await using source = await open(job.source, 'r').catch(ignoreMissing)
  const norm = source && (await measure(source, update, signal))
  if (!source || norm === undefined) throw new MaskingError('the update that the keys were made for is lost')
  const length = update.size / 4
  const { samples } = update
  const encoder =
    encoding === 'Int32'
      ? passIntegers(samples)
      : new Quantizer(encoding, { samples, length, norm, roundingKey })
  await using target = await open(job.target, 'w')
  const digest = new RunningDigest()
  const append = async (words: Int32Array) => {
    applyMasks(words, digest.size / 4, masks)
    digest.push(toBytes(words))
    await target.writeFile(toBytes(words))
  }
  for await (const values of readSlices(source, length, signal)) await append(encoder.next(values))
  await append(encoder.getTrailer())
  return { digest: digest.value(), size: digest.size }
}

function passIntegers(samples: number): Pick<Quantizer, 'next' | 'getTrailer'> {
  const checksum = new Checksum()
  return {
    next: ({ buffer, byteOffset, length }) => {
      const words = new Int32Array(buffer, byteOffset, length)
      checksum.push(words)
      return words
    },
    getTrailer: () => checksum.getTrailer(samples),
  }
}

/** Returns the norm, or undefined if the file is another update. Two updates under one mask reveal their difference. */
async function measure(
  source: OpenFile,
  { digest, size }: MaskJob['update'],
  signal: AbortSignal,
): Promise<number | undefined> {
  const actual = new RunningDigest()
  let squares = 0
  for await (const values of readSlices(source, Math.floor(size / 4), signal)) {
    actual.push(toBytes(values))
    squares += sumSquares(values)
  }
  return actual.value() === digest ? Math.sqrt(squares) : undefined
}

async function* readSlices(
  file: OpenFile,
  length: number,
  signal: AbortSignal,
): AsyncGenerator<Float32Array> {
  const buffer = new Float32Array(Math.min(length, SLICE_VALUES))
  for (let start = 0; start < length; start += SLICE_VALUES) {
    signal.throwIfAborted()
    const values = buffer.subarray(0, length - start)
    await file.read(toBytes(values), 0, values.byteLength, 4 * start)
    yield values
  }
}
