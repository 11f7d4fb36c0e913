// Splits samples into training and held-out sets. The result depends only on the samples and the campaign's seed.
import type { Samples } from '#training/index.ts'
import { Random } from '#training/random.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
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

export interface SplitSamples {
  readonly training: Samples
  /** May be empty. */
  readonly heldOut: Samples
  /** The split time, if samples have timestamps. */
  readonly border?: number
}

const HOLDOUT_STREAM = 0x686f6c64

export function countHeldOut(count: number, fraction: number): number {
  return fraction > 0 ? Math.max(1, Math.floor(count * fraction)) : 0
}

/** Throws if no training sample would remain, unless the fraction is 1. */
export function splitSamples(samples: Samples, split: Split, path: string): SplitSamples {
  const { count } = samples
  const heldOut = countHeldOut(count, split.fraction)
  if (heldOut >= count && split.fraction < 1) {
    throw mismatchError(path, `holding out ${heldOut} of its ${count} rows leaves none to train on`)
  }
  if (split.spans) return splitInTime(samples, { ...split, spans: split.spans }, path)
  if (split.kind === HoldoutSplit.RANDOM) return splitRandomly(samples, heldOut, split.seed)
  return {
    training: sliceRows(samples, 0, count - heldOut),
    heldOut: sliceRows(samples, count - heldOut, count),
  }
}

function splitInTime(
  samples: Samples,
  { kind, spans, fraction, seed, border: earliest }: Split & { readonly spans: Float64Array },
  path: string,
): SplitSamples {
  const newest = countHeldOut(samples.count, fraction)
  if (kind === HoldoutSplit.RANDOM) {
    if (!areWindows(spans)) return splitRandomly(samples, newest, seed)
    const remedy = 'set evaluation.split of the FederatedRound to Tail'
    throw mismatchError(path, `randomly held-out windows would share rows with training windows; ${remedy}`)
  }
  const { border, training, heldOut } = splitAtTime(spans, newest, earliest)
  if (training.length === 0 && fraction < 1) {
    const problem = `the newest ${newest} of its ${samples.count} samples are held out, and all others overlap them`
    throw mismatchError(path, `${problem}; lower evaluation.holdoutFraction or add more rows`)
  }
  return { border, training: selectRows(samples, training), heldOut: selectRows(samples, heldOut) }
}

function mismatchError(path: string, message: string): TrainingFailure {
  return new TrainingFailure('DatasetMismatch', `data set ${path}: ${message}`)
}

function splitRandomly(samples: Samples, heldOut: number, seed: number): SplitSamples {
  const order = Uint32Array.from({ length: samples.count }, (_, index) => index)
  new Random(seed, HOLDOUT_STREAM).shuffle(order)
  return {
    training: selectRows(samples, order.subarray(heldOut).sort()),
    heldOut: selectRows(samples, order.subarray(0, heldOut).sort()),
  }
}

function sliceRows({ x, y, count }: Samples, from: number, to: number): Samples {
  const [xSize, ySize] = [x.length / count, y.length / count]
  return {
    x: x.subarray(from * xSize, to * xSize),
    y: y.subarray(from * ySize, to * ySize),
    count: to - from,
  }
}

/** @param rows sorted ascending */
function selectRows(samples: Samples, rows: Uint32Array): Samples {
  const { x, y, count } = samples
  const [first = 0, last = -1] = [rows[0], rows.at(-1)]
  if (last - first + 1 === rows.length) return sliceRows(samples, first, last + 1)
  const [xSize, ySize] = [x.length / count, y.length / count]
  const chosen: Samples = {
    x: new Float32Array(rows.length * xSize),
    y: y instanceof Int32Array ? new Int32Array(rows.length * ySize) : new Float32Array(rows.length * ySize),
    count: rows.length,
  }
  for (const [index, row] of rows.entries()) {
    chosen.x.set(x.subarray(row * xSize, (row + 1) * xSize), index * xSize)
    chosen.y.set(y.subarray(row * ySize, (row + 1) * ySize), index * ySize)
  }
  return chosen
}
