/*
 * A memory plan fits a training step into a memory limit. From cheapest to costliest, the plans are: no change, one
 * step per call, activation recomputation, micro-batching, and recomputation with micro-batching.
 */
import { ModelError } from '../../errors.ts'

export interface MemoryPlan {
  /** Number of micro-batches per batch. 1 disables micro-batching. */
  microBatches: number
  /** Number of forward-pass segments; all but the last are recomputed. 1 disables recomputation. */
  segments: number
  /** Runs only one step per call, even if the steps are cheap. */
  singleStep: boolean
}

export const UNLIMITED: MemoryPlan = { microBatches: 1, segments: 1, singleStep: false }

/** Fraction of the memory limit that evaluation may use, unless evaluationBatchSize is set. */
export const EVALUATION_SHARE = 0.1

const SEGMENTS = [2, 3, 4, 6, 8, 12, 16] as const
const MICRO_BATCH_SEGMENTS = [2, 4] as const

/** Lists the plans to try, in order, when the unlimited plan does not fit. */
export function listMemoryPlans({
  batchSize,
  mixesRows,
  isPrivate,
}: {
  batchSize: number
  /** Whether the rows of a batch interact, as in BatchNormalization. */
  mixesRows: boolean
  /** A differentially private step already processes one row at a time. */
  isPrivate: boolean
}): MemoryPlan[] {
  const single = { ...UNLIMITED, singleStep: true }
  if (isPrivate) return [single]
  const recomputing = SEGMENTS.map((segments) => ({ ...single, segments }))
  const counts = mixesRows ? [] : listMicroBatchCounts(batchSize)
  const parts = counts.map((microBatches) => ({ ...single, microBatches }))
  const both = counts.flatMap((microBatches) =>
    MICRO_BATCH_SEGMENTS.map((segments) => ({ ...single, microBatches, segments })),
  )
  return [single, ...recomputing, ...parts, ...both]
}

/** Returns batch size divisors from 2 up to the batch size. Each is at least 1.5 times the previous divisor. */
function listMicroBatchCounts(batchSize: number): number[] {
  const divisors = Array.from({ length: batchSize }, (_, index) => index + 1).filter(
    (each) => batchSize % each === 0,
  )
  let last = 1
  return divisors.filter((each) => {
    const isChosen = each > 1 && (each >= 1.5 * last || each === batchSize)
    if (isChosen) last = each
    return isChosen
  })
}

export function formatMemoryPlan({ microBatches, segments }: Omit<MemoryPlan, 'singleStep'>): string {
  const parts = [
    ...(microBatches > 1 ? [`${microBatches} micro-batches`] : []),
    ...(segments > 1 ? [`activations recomputed in ${segments} segments`] : []),
  ]
  return parts.length === 0 ? 'full batch, no recomputation' : parts.join(', ')
}

/** The plan that needs the least memory. */
interface SmallestPlan {
  readonly plan: MemoryPlan
  readonly bytes: number
  /** The parts of `bytes` that are activations of the training step and of evaluation. */
  readonly stepBytes: number
  readonly evaluationBytes: number
}

export class MemoryLimitError extends ModelError {
  readonly smallest: SmallestPlan

  constructor(message: string, smallest: SmallestPlan) {
    super(message)
    this.smallest = smallest
  }
}

export function memoryLimitError(
  limit: number,
  smallest: SmallestPlan,
  { mixesRows, isPrivate }: { mixesRows: boolean; isPrivate: boolean },
): MemoryLimitError {
  const reason = mixesRows
    ? ' BatchNormalization mixes the rows of a batch, which prevents micro-batching: freeze its running statistics, or ' +
      'use another normalization.'
    : ''
  const description = isPrivate ? 'differentially private step' : formatMemoryPlan(smallest.plan)
  return new MemoryLimitError(
    `memoryLimit is ${limit} bytes; training needs about ${smallest.bytes} at least (${description}): raise the limit, or ` +
      `lower batchSize.${reason}`,
    smallest,
  )
}
