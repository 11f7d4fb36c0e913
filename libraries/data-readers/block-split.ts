// The Tail split of a retraining. It cuts time into blocks, trains on the tail's even blocks and holds out the odd ones,
// so the model learns from the newest samples and its metric covers them. No sample crosses a block's border.
//
// Blocks start at multiples of their length, which is two days times a power of 3, so that they rarely move with the
// data, and few held-out samples are ones that history.ts must remove. The length grows with the data, up to a limit,
// because short blocks would score the near copies of training samples.
import { getMedian } from '#federation/statistics/suppress.ts'
import { countSkipped, type Skipped } from '#federation/wire/reports/skipped.ts'
import { NO_BLOCKS } from '#federation/wire/reports/released-messages.ts'

import type { SplitIndices } from './sample-set.ts'
import { listIndices } from './windows/select.ts'
import { extendToLabels, measureTimes } from './windows/time-split.ts'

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

/** @param tail the ordinary Tail split of the `count` samples */
export function splitInBlocks(tail: SplitIndices, count: number, settings: BlockSettings): SplitIndices {
  const times = getSampleTimes(count, settings)
  const length = chooseLength(times, settings)
  const isInBlock = (sample: number, parity: 0 | 1): boolean => {
    const block = Math.floor((times.starts[sample] as number) / length)
    return Math.abs(block % 2) === parity && Math.floor((times.ends[sample] as number) / length) === block
  }
  const heldOut = tail.heldOut.filter((sample) => isInBlock(sample, 1))
  if (heldOut.length === 0) return { ...tail, report: { skipped: {}, notes: [TOO_FEW_SAMPLES] } }
  const isOld = new Uint8Array(count)
  for (const sample of tail.training) isOld[sample] = 1
  const training = listIndices(count, (sample) => isOld[sample] === 1 || isInBlock(sample, 0))
  const skipped: Skipped = {}
  countSkipped(skipped, 'betweenBlocks', count - training.length - heldOut.length)
  const notes = training.length > tail.training.length ? [] : [TOO_FEW_SAMPLES]
  return { ...tail, training, heldOut, report: { skipped, notes } }
}

const TOO_FEW_SAMPLES = `${NO_BLOCKS}, so this retraining does not train on them; collect rows of more distinct times, or shorten the window if the model has one`

function getSampleTimes(count: number, { spans: own, labelRows }: BlockSettings): SampleTimes {
  const spans = own && extendToLabels(own, labelRows)
  const starts = new Float64Array(count).map((_, sample) => spans?.[2 * sample] ?? sample)
  return { starts, ends: starts.map((_, sample) => spans?.[2 * sample + 1] ?? sample) }
}

/** Returns NaN if the tail is too short for blocks. */
function chooseLength(
  times: SampleTimes,
  { fraction, spans, labelRows, day = DAY_MS }: BlockSettings,
): number {
  const { step, duration } = measureTimes(times.starts)
  if (step === 0) return NaN
  const lengths = times.ends.map((end, sample) => end - (times.starts[sample] as number))
  // The samples with a reported label may be the longer ones, and a rare class.
  const reported = lengths.filter((_, sample) => !Number.isNaN(labelRows?.[sample] ?? NaN))
  const sampleLength = step + Math.max(getMedian(lengths), reported.length > 0 ? getMedian(reported) : 0)
  const limit = spans ? Math.max(MAX_BLOCK_DAYS * day, MAX_BLOCK_STEPS * step) : MAX_BLOCK_ROWS_WITHOUT_TIMES
  const grown = Math.min((fraction * duration) / MAX_TAIL_BLOCKS, limit)
  const shortest = Math.max(grown, MIN_SAMPLE_LENGTHS * sampleLength)
  const unit = spans ? UNIT_DAYS * day : 1
  const length = unit * LENGTH_FACTOR ** Math.ceil(Math.log(shortest / unit) / Math.log(LENGTH_FACTOR))
  return length <= (fraction * duration) / MIN_TAIL_BLOCKS ? length : NaN
}
