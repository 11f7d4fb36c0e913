// Splits samples into training and held-out indices. The result depends only on the samples and the campaign's seed.
import { Random } from '#training/random.ts'
import type { SampleSource } from '#training/runtime/sample-source.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { type BlockSettings, splitInBlocks } from './block-split.ts'
import { mismatchError } from './dataset-failure.ts'
import { splitByGroup } from './groups.ts'
import type { SplitIndices, SplitOptions } from './sample-set.ts'
import { chooseStratified, isOneClassEach } from './stratified.ts'
import { listIndices } from './windows/select.ts'
import { areWindows, splitAtTime } from './windows/time-split.ts'

export interface Split extends SplitOptions, Pick<BlockSettings, 'day' | 'labelRows'> {
  /** Start and end time of each sample. Absent if samples are plain rows in file order. */
  readonly spans?: Float64Array | undefined
  /** Set for a Groups split: the id of each sample's group. */
  readonly groups?: Float64Array | undefined
}

type Labeled = Pick<SampleSource, 'count' | 'labels'>

const HOLDOUT_STREAM = 0x686f6c64
const SEVERAL_LABELS =
  'a sample has several labels, so the Stratified split draws the held-out samples at random'

export function countHeldOut(count: number, fraction: number): number {
  return fraction > 0 ? Math.max(1, Math.floor(count * fraction)) : 0
}

/** Whether the split draws held-out samples with the seed, instead of taking the last ones. */
export function isShuffled(kind: HoldoutSplit): boolean {
  return kind === HoldoutSplit.RANDOM || kind === HoldoutSplit.STRATIFIED
}

/**
 * Both lists are ascending. Throws if no training sample would remain, unless the fraction is 1, which holds out all
 * samples.
 */
export function splitIndices(samples: Labeled, split: Split, path: string): SplitIndices {
  const { count } = samples
  const { fraction, kind, seed, spans } = split
  if (fraction >= 1) return splitTail(count, count)
  const heldOut = countHeldOut(count, fraction)
  if (heldOut >= count)
    throw mismatchError({ path }, `holding out ${heldOut} of its ${count} rows leaves none to train on`)
  if (split.groups) return splitByGroup(split.groups, heldOut, seed, path)
  if (isShuffled(kind)) {
    if (spans && areWindows(spans)) throw sharedRowsError(path)
    if (kind === HoldoutSplit.RANDOM) return splitRandomly(count, heldOut, seed)
    return splitByClass(samples, heldOut, seed, path)
  }
  const tail = spans ? splitInTime(count, { ...split, spans }, path) : splitTail(count, heldOut)
  return split.retrains && heldOut > 0 ? splitInBlocks(tail, count, split) : tail
}

function splitTail(count: number, heldOut: number): SplitIndices {
  const all = sequentialIndices(count)
  return { training: all.subarray(0, count - heldOut), heldOut: all.subarray(count - heldOut) }
}

function sharedRowsError(path: string): TrainingFailure {
  const remedy = 'set evaluation.split of the FederatedRound to Tail'
  return mismatchError(
    { path },
    `randomly held-out windows would share rows with training windows, and so would delayed or held labels; ${remedy}`,
  )
}

function splitInTime(
  count: number,
  { spans, fraction, border: earliest }: Split & { readonly spans: Float64Array },
  path: string,
): SplitIndices {
  const newest = countHeldOut(count, fraction)
  const split = splitAtTime(spans, newest, earliest)
  if (split.training.length > 0) return split
  const problem = `the newest ${newest} of its ${count} samples are held out, and all others overlap them`
  throw mismatchError(
    { path },
    `${problem}; lower evaluation.holdoutFraction or add more rows; if labels are held, lower their carryForwardSeconds; if they come later, the rows must span several times later.withinSeconds`,
  )
}

function shuffleSamples(count: number, seed: number): Uint32Array {
  return new Random(seed, HOLDOUT_STREAM).permute(count)
}

function splitRandomly(count: number, heldOut: number, seed: number): SplitIndices {
  const order = shuffleSamples(count, seed)
  return { training: order.subarray(heldOut).sort(), heldOut: order.subarray(0, heldOut).sort() }
}

function splitByClass({ labels, count }: Labeled, heldOut: number, seed: number, path: string): SplitIndices {
  // The manifests do not tell whether a label column holds arrays, so the default split may meet several classes.
  if (labels && labels.length > count)
    return { ...splitRandomly(count, heldOut, seed), report: { skipped: {}, notes: [SEVERAL_LABELS] } }
  if (!labels || !isOneClassEach(labels, count)) throw notClassesError(path)
  const chosen = chooseStratified(labels, shuffleSamples(count, seed), heldOut)
  const select = (flag: number): Uint32Array => listIndices(count, (sample) => chosen[sample] === flag)
  return { training: select(0), heldOut: select(1) }
}

export function notClassesError(path: string): TrainingFailure {
  const remedy = 'set evaluation.split of the FederatedRound to Random or Tail'
  return mismatchError({ path }, `a Stratified split needs exactly one class label per sample; ${remedy}`)
}
