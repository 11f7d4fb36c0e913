// Adds the updates of a round that sums integers. They are never weighted, clamped or rounded, so the sum does not depend
// on their order, or on whether they arrived directly, in a zone's sum or under masks.
import { float32File } from '#federation/aggregation/float32-file.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { uploadPath } from '../campaign/update-files.ts'
import { listSums, type CommittedRound } from './merging.ts'

/** 512 KiB of each file, so that the event loop is free between the slices. */
const SLICE = 2 ** 17

/** The reason of a campaign, and of a zone, whose sum has overflowed. */
export const SUM_OVERFLOW = 'SumOverflow'

/** A retry cannot help, because the same nodes would send the same integers. */
export class IntegerOverflowError extends RangeError {
  override name = 'IntegerOverflow'

  constructor(round: number) {
    super(
      `a sum of round ${round} does not fit into 32-bit integers, because the nodes have too many rows together: train on fewer nodes or rows`,
    )
  }
}

/**
 * Returns the exact sum of a committed round's direct updates, zone sums and group sums.
 * @throws IntegerOverflowError if a word of the sum is out of range
 */
export async function sumIntegers(campaign: Campaign, round: CommittedRound): Promise<Int32Array> {
  const { number, commit, attempt } = round
  if (!commit || attempt.sumLength === undefined)
    throw new Error(`round ${number} is not committed, or does not sum integers`)
  const paths = [
    ...commit.updates
      .filter(({ through }) => through === undefined)
      .map(({ participant, digest }) => uploadPath(campaign.roundDirectory(number), participant, digest)),
    ...listSums(campaign, round).map(({ path }) => path),
  ]
  // A float64 holds the sum of 2²² words exactly, so only the total can overflow, and never a partial sum.
  const totals = new Float64Array(attempt.sumLength)
  const buffer = new Float32Array(Math.min(SLICE, totals.length))
  for (const path of paths) await addFile(totals, path, buffer, campaign.signal)
  const words = new Int32Array(totals)
  for (let i = 0; i < words.length; i++) if (words[i] !== totals[i]) throw new IntegerOverflowError(number)
  return words
}

async function addFile(totals: Float64Array, path: string, buffer: Float32Array, signal: AbortSignal) {
  // The reader copies bytes, so the type of the view makes no difference.
  const words = new Int32Array(buffer.buffer)
  const reader = await float32File(path)()
  try {
    for (let start = 0; start < totals.length; start += SLICE) {
      signal.throwIfAborted()
      const part = totals.subarray(start, start + SLICE)
      await reader.read(start, buffer.subarray(0, part.length))
      for (let i = 0; i < part.length; i++) part[i] = (part[i] as number) + (words[i] as number)
    }
  } finally {
    await reader.close()
  }
}
