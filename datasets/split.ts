// Splits samples into training and held-out sets. The result depends only on the samples and the campaign's seed.
import type { Samples } from '#training/index.ts'
import { Random } from '#training/random.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { chooseStratified, isOneClassEach } from './stratified.ts'
import { listIndices, pickRows } from './windows/select.ts'
import { areWindows, splitAtTime } from './windows/time-split.ts'

export interface Split {
  readonly fraction: number
  readonly kind: HoldoutSplit
  readonly seed: number
  /** Start and end time of each sample. Absent if samples are plain rows in file order. */
  readonly spans?: Float64Array | undefined
  /** The previous split time. The split never moves backward, so a training sample is never held out later. */
  readonly border?: number | undefined
}

export interface LabeledSamples extends Samples {
  /**
   * For forecasts: the label columns at each sample's last input row, in raw units or as class indices; NaN if unknown.
   * With `w` values per sample here (usually 1), label `j` of sample `i` corresponds to `lastKnown[i * w + (j % w)]`.
   */
  readonly lastKnown?: Float32Array | undefined
}

export interface SplitSamples {
  readonly training: Samples
  /** May be empty. */
  readonly heldOut: LabeledSamples
  /** The split time, if samples have timestamps. */
  readonly border?: number
}

const HOLDOUT_STREAM = 0x686f6c64

export function countHeldOut(count: number, fraction: number): number {
  return fraction > 0 ? Math.max(1, Math.floor(count * fraction)) : 0
}

/** Whether the split draws held-out samples with the seed, instead of taking the last ones. */
export function isShuffled(kind: HoldoutSplit): boolean {
  return kind === HoldoutSplit.RANDOM || kind === HoldoutSplit.STRATIFIED
}

/** Throws if no training sample would remain, unless the fraction is 1, which holds out all samples. */
export function splitSamples(samples: LabeledSamples, split: Split, path: string): SplitSamples {
  const { count } = samples
  const { fraction, kind, seed, spans } = split
  if (fraction >= 1) return { training: sliceRows(samples, 0, 0), heldOut: samples }
  const heldOut = countHeldOut(count, fraction)
  if (heldOut >= count)
    throw mismatchError(path, `holding out ${heldOut} of its ${count} rows leaves none to train on`)
  if (isShuffled(kind)) {
    if (spans && areWindows(spans)) throw sharedRowsError(path)
    if (kind === HoldoutSplit.RANDOM) return splitRandomly(samples, heldOut, seed)
    return splitByClass(samples, heldOut, seed, path)
  }
  if (spans) return splitInTime(samples, { ...split, spans }, path)
  return {
    training: sliceRows(samples, 0, count - heldOut),
    heldOut: sliceRows(samples, count - heldOut, count),
  }
}

function sharedRowsError(path: string): TrainingFailure {
  const remedy = 'set evaluation.split of the FederatedRound to Tail'
  return mismatchError(path, `randomly held-out windows would share rows with training windows; ${remedy}`)
}

function splitInTime(
  samples: LabeledSamples,
  { spans, fraction, border: earliest }: Split & { readonly spans: Float64Array },
  path: string,
): SplitSamples {
  const newest = countHeldOut(samples.count, fraction)
  const { border, training, heldOut } = splitAtTime(spans, newest, earliest)
  if (training.length === 0) {
    const problem = `the newest ${newest} of its ${samples.count} samples are held out, and all others overlap them`
    throw mismatchError(path, `${problem}; lower evaluation.holdoutFraction or add more rows`)
  }
  return { border, training: selectRows(samples, training), heldOut: selectRows(samples, heldOut) }
}

function mismatchError(path: string, message: string): TrainingFailure {
  return new TrainingFailure('DatasetMismatch', `data set ${path}: ${message}`)
}

function shuffleSamples(count: number, seed: number): Uint32Array {
  const order = Uint32Array.from({ length: count }, (_, index) => index)
  new Random(seed, HOLDOUT_STREAM).shuffle(order)
  return order
}

function splitRandomly(samples: LabeledSamples, heldOut: number, seed: number): SplitSamples {
  const order = shuffleSamples(samples.count, seed)
  return {
    training: selectRows(samples, order.subarray(heldOut).sort()),
    heldOut: selectRows(samples, order.subarray(0, heldOut).sort()),
  }
}

function splitByClass(samples: LabeledSamples, heldOut: number, seed: number, path: string): SplitSamples {
  if (!isOneClassEach(samples)) throw notClassesError(path)
  const { y, count } = samples
  const chosen = chooseStratified(y, shuffleSamples(count, seed), heldOut)
  const select = (flag: number): LabeledSamples =>
    selectRows(
      samples,
      listIndices(count, (sample) => chosen[sample] === flag),
    )
  return { training: select(0), heldOut: select(1) }
}

export function notClassesError(path: string): TrainingFailure {
  const remedy = 'set evaluation.split of the FederatedRound to Random or Tail'
  return mismatchError(path, `a Stratified split needs exactly one class label per sample; ${remedy}`)
}

function sliceRows({ x, y, count, lastKnown }: LabeledSamples, from: number, to: number): LabeledSamples {
  const range = ({ length }: ArrayLike<number>) => [from * (length / count), to * (length / count)] as const
  return {
    x: x.subarray(...range(x)),
    y: y.subarray(...range(y)),
    count: to - from,
    ...(lastKnown && { lastKnown: lastKnown.subarray(...range(lastKnown)) }),
  }
}

/** @param rows sorted ascending */
function selectRows(samples: LabeledSamples, rows: Uint32Array): LabeledSamples {
  const { x, y, count, lastKnown } = samples
  const [first = 0, last = -1] = [rows[0], rows.at(-1)]
  if (last - first + 1 === rows.length) return sliceRows(samples, first, last + 1)
  return {
    x: pickRows(x, count, rows),
    y: pickRows(y, count, rows),
    count: rows.length,
    ...(lastKnown && { lastKnown: pickRows(lastKnown, count, rows) }),
  }
}
