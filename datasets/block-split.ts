// The Tail split of a retraining. It cuts time into blocks, trains on the tail's even blocks and holds out the odd ones,
// so the model learns from the newest samples and its metric covers them. No sample crosses a block's border.
//
// Nodes store nothing between campaigns, yet a sample that was trained on must never be held out. Three rules ensure it:
// - Only samples of the tail are held out, and the tail moves forward as rows are appended or expire.
// - Blocks start at multiples of their length, which is two days times a power of 3, so they do not move with the data.
// - The length grows with the data, up to a limit, because short blocks would score the near copies of training samples.
//   A sample is therefore held out only if its block is odd at every length that a recent retraining may have used.
import { countSkipped, type Skipped } from '#federation/wire/reports/skipped.ts'
import { NO_BLOCKS } from '#federation/wire/reports/released-messages.ts'

import type { SplitIndices } from './sample-set.ts'
import { listIndices } from './windows/select.ts'

export interface BlockSettings {
  readonly fraction: number
  /** Start and end time of each sample. Default: the time is the sample's index. */
  readonly spans?: Float64Array | undefined
  /** A day in the unit of `spans`. Default: DAY_MS. */
  readonly day?: number | undefined
  /** For delayed labels: see MatchedLabels. */
  readonly labelRows?: Float64Array | undefined
}

interface SampleTimes {
  readonly starts: Float64Array
  readonly ends: Float64Array
}

// Changing these constants would move the blocks, so nodes would hold out samples that they have trained on.
const DAY_MS = 86_400_000
/** No block length then divides a day, so each time of day is both trained on and held out. */
const UNIT_DAYS = 2
/** With 3, two thirds of an odd block are also odd at the next shorter length. With 2, only half would be. */
const LENGTH_FACTOR = 3
const MAX_TAIL_BLOCKS = 24
const MIN_TAIL_BLOCKS = 2
/** A block is at least this many times as long as a sample, so that most windows fit into one. */
const MIN_SAMPLE_LENGTHS = 3
/** Blocks stop growing at 5 h 20 min, so that the last day has both kinds, however long the history is. */
const MAX_BLOCK_DAYS = 0.2
/** Rows that are hours apart need longer blocks than that. */
const MAX_BLOCK_STEPS = 10
const MAX_BLOCK_ROWS_WITHOUT_TIMES = 200
/** The factor by which the data's duration may vary between retrainings, beyond its growth. */
const DURATION_MARGIN = 1.3
/** A pause counts as at most this share of the data's range, so that an outage does not stretch the blocks. */
const MAX_PAUSE_SHARE = 0.01

/** @param tail the ordinary Tail split of the `count` samples */
export function splitInBlocks(tail: SplitIndices, count: number, settings: BlockSettings): SplitIndices {
  const times = getSampleTimes(count, settings)
  const { own, recent } = chooseLengths(times, settings)
  const isInBlock = (sample: number, length: number, parity: 0 | 1): boolean => {
    const block = Math.floor((times.starts[sample] as number) / length)
    return Math.abs(block % 2) === parity && Math.floor((times.ends[sample] as number) / length) === block
  }
  const holdOut = (lengths: readonly number[]): Uint32Array =>
    tail.heldOut.filter((sample) => lengths.every((length) => isInBlock(sample, length, 1)))
  let heldOut = holdOut(recent)
  // Pauses can fill all the longest blocks. An earlier retraining would not have used these then.
  if (heldOut.length === 0) heldOut = holdOut(recent.filter((length) => length <= (own ?? 0)))
  if (heldOut.length === 0) return { ...tail, report: { skipped: {}, notes: [TOO_FEW_SAMPLES] } }
  const isOld = new Uint8Array(count)
  for (const sample of tail.training) isOld[sample] = 1
  const training = listIndices(
    count,
    (sample) => isOld[sample] === 1 || (own !== undefined && isInBlock(sample, own, 0)),
  )
  const skipped: Skipped = {}
  countSkipped(skipped, 'betweenBlocks', count - training.length - heldOut.length)
  const notes = training.length > tail.training.length ? [] : [TOO_FEW_SAMPLES]
  return { ...tail, training, heldOut, report: { skipped, notes } }
}

const TOO_FEW_SAMPLES = `${NO_BLOCKS}, so this retraining does not train on them, and may score some that an earlier one trained on; collect more rows, or use a shorter window`

/** Samples that share a delayed label end with the last of them, so that no label is in two blocks. */
function getSampleTimes(count: number, { spans, labelRows }: BlockSettings): SampleTimes {
  const starts = new Float64Array(count).map((_, sample) => spans?.[2 * sample] ?? sample)
  const ends = new Float64Array(count).map((_, sample) => spans?.[2 * sample + 1] ?? sample)
  const lastEnds = new Map<number, number>()
  labelRows?.forEach((row, sample) => {
    if (!Number.isNaN(row))
      lastEnds.set(row, Math.max(ends[sample] as number, lastEnds.get(row) ?? -Infinity))
  })
  return { starts, ends: ends.map((end, sample) => lastEnds.get(labelRows?.[sample] ?? NaN) ?? end) }
}

/** `own` is the block length of this retraining, if the tail is long enough. `recent` includes it. */
function chooseLengths(
  times: SampleTimes,
  { fraction, spans, labelRows, day = DAY_MS }: BlockSettings,
): { own: number | undefined; recent: number[] } {
  const { step, duration } = measureTimes(times.starts)
  if (step === 0) return { own: undefined, recent: [] }
  const lengths = times.ends.map((end, sample) => end - (times.starts[sample] as number))
  // The samples with a reported label are the longer ones, and they may be a rare class.
  const reported = lengths.filter((_, sample) => !Number.isNaN(labelRows?.[sample] ?? NaN))
  const sampleLength = step + getMedian(reported.length > 0 ? reported : lengths)
  // The factors are those by which an earlier retraining's duration, and its time between samples, may have differed.
  const getShortest = (ofDuration: number, ofStep: number): number => {
    const limit = spans
      ? Math.max(MAX_BLOCK_DAYS * day, MAX_BLOCK_STEPS * step * ofStep)
      : MAX_BLOCK_ROWS_WITHOUT_TIMES
    const grown = Math.min((fraction * duration * ofDuration) / MAX_TAIL_BLOCKS, limit)
    return Math.max(grown, MIN_SAMPLE_LENGTHS * sampleLength * ofStep)
  }
  const longest = (fraction * duration) / MIN_TAIL_BLOCKS
  // Once the data has grown by 1 / (1 - fraction), the tail has no sample that an earlier retraining has seen.
  const change = DURATION_MARGIN / (1 - fraction)
  const unit = spans ? UNIT_DAYS * day : 1
  const toPower = (length: number): number => Math.ceil(Math.log(length / unit) / Math.log(LENGTH_FACTOR))
  const recent: number[] = []
  const last = toPower(getShortest(change, DURATION_MARGIN))
  for (let power = toPower(getShortest(1 / change, 1 / DURATION_MARGIN)); power <= last; power++) {
    const length = unit * LENGTH_FACTOR ** power
    if (length <= longest * change) recent.push(length)
  }
  const own = unit * LENGTH_FACTOR ** toPower(getShortest(1, 1))
  return { own: own <= longest ? own : undefined, recent }
}

/** Returns the usual time between samples, and the time that they cover without long pauses. */
function measureTimes(starts: Float64Array): { step: number; duration: number } {
  const sorted = starts.toSorted()
  const gaps = sorted.map((time, at) => time - (sorted[at - 1] ?? time)).filter((gap) => gap > 0)
  const step = getMedian(gaps)
  // The first and last tenth may come from a clock that was not set.
  const tenth = Math.floor(sorted.length / 10)
  const range = (sorted.at(-1 - tenth) as number) - (sorted[tenth] as number)
  const maxPause = Math.max(step, MAX_PAUSE_SHARE * range)
  return { step, duration: gaps.reduce((sum, gap) => sum + Math.min(gap, maxPause), 0) }
}

function getMedian(values: Float64Array): number {
  return values.toSorted()[values.length >> 1] ?? 0
}
