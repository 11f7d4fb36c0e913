/* Pure functions that decide whether and how to split a batch across threads. */
import type { TrainingConfiguration } from '../configuration.ts'

/**
 * Threads synchronize at every step, so sharding pays off only above a minimum step cost. This minimum grows with the
 * parameter count, because each thread writes a full gradient.
 */
const MIN_MICROSECONDS = 1000
const MICROSECONDS_PER_PARAMETER = 0.02
/** In lockstep, each BatchNormalization adds two calls and two waits. */
const MICROSECONDS_PER_LAYER = 2000

export interface StepProfile {
  /** Whether the rows of a batch interact, as in BatchNormalization. */
  mixesRows: boolean
  /** Estimated duration of one step on the full batch. */
  microseconds: number
  /** Number of trainable elements. */
  parameters: number
}

/** Uses one shard per thread. Does not shard if rows interact, the full gradient is needed or steps are short. */
export function chooseShardCount(
  { threads, batchSize, privacy, gradientClipping, classWeights, ...others }: TrainingConfiguration,
  { mixesRows, microseconds, parameters }: StepProfile,
): number {
  const { update, stepsPerCall } = others
  // Earlier releases used one shard with class weights, and more would change the bits.
  if (classWeights) return 1
  if (mixesRows || privacy || gradientClipping || update === 'Graph' || (stepsPerCall ?? 1) > 1) return 1
  // With explicit host updates every call runs a single step anyway, so even short steps are sharded.
  const isShort =
    update === undefined && microseconds < MIN_MICROSECONDS + MICROSECONDS_PER_PARAMETER * parameters
  return isShort ? 1 : Math.min(threads, batchSize)
}

/** The number of lockstep shards for a model with `layers` BatchNormalizations that update their statistics. */
export function chooseLockstepCount(
  { threads, batchSize, gradientClipping, update }: TrainingConfiguration,
  { layers, microseconds, parameters }: Omit<StepProfile, 'mixesRows'> & { layers: number },
): number {
  const overhead = MICROSECONDS_PER_LAYER * layers + MICROSECONDS_PER_PARAMETER * parameters
  if (gradientClipping || (update === undefined && microseconds < MIN_MICROSECONDS + overhead)) return 1
  // Every shard runs in every step, so leave none that holds only padding.
  return Math.ceil(batchSize / Math.ceil(batchSize / threads))
}

/** Splits the rows into shards of ceil(rows / shards). Trailing shards get fewer rows or none. */
export function splitRows(rows: number, shards: number): number[] {
  const each = Math.ceil(rows / shards)
  return Array.from({ length: shards }, (_, index) => Math.min(each, Math.max(0, rows - index * each)))
}
