// Computes a zone's partial sum Σ samples · update, with the same guarantees as merge.ts. Merging partial sums equals a
// flat merge: exactly for integers below 2²⁴, otherwise up to float32 rounding.
import { Combiner } from './combine.ts'
import { areFinite, type Kernels } from '#kernels/kernels.ts'
import { forAllParameters, meanBySamples } from './strategies/mean.ts'
import { sortByParticipant, type AcceptedUpdate, type MergeOptions, type Sink } from './merge.ts'
import { Sources } from './reader.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import { RowReader } from './row-reader.ts'
import { combiningSlice, iterateSlices } from './slices.ts'
import { adjustForSums } from './sum-weights.ts'

export interface SumOptions extends Pick<MergeOptions, 'kernels' | 'signal' | 'memoryBytes'> {
  /** Must not be empty. Updates that are already partial sums set `summed`. */
  readonly updates: readonly AcceptedUpdate[]
  /** Number of values per update. */
  readonly length: number
  /** Receives Σ samples · update, rounded to float32. */
  readonly write: Sink
}

/** The sum overflows float32. Retrying does not help. */
export class SumOverflowError extends RangeError {}

const DEFAULT_MEMORY_BYTES = 8 * 1024 * 1024

/** @returns Σ samples. Rejects on a duplicate participant, a wrong length, or overflow (SumOverflowError). */
export async function sumUpdates(options: SumOptions): Promise<number> {
  const { length, write, kernels = referenceKernels, signal } = options
  const updates = sortByParticipant(options.updates)
  const combination = adjustForSums(meanBySamples(updates), updates)
  signal?.throwIfAborted()
  const sources = new Sources(
    updates.map(({ participant, open }) => ({ name: `update of ${participant}`, length, open })),
  )
  try {
    const combiner = new Combiner(new RowReader(sources, kernels, signal), kernels)
    const budget = { length, memoryBytes: options.memoryBytes ?? DEFAULT_MEMORY_BYTES, taken: 0 }
    const maxSlice = combiningSlice(forAllParameters(combination), 0, budget)
    const sums = new Float64Array(maxSlice)
    const out = new Float32Array(maxSlice)
    for (const slice of iterateSlices(0, length, maxSlice)) {
      signal?.throwIfAborted()
      const part = sums.subarray(0, slice.length)
      await combiner.combine(combination, slice, part)
      const rounded = out.subarray(0, slice.length)
      rounded.set(part)
      await write(toFiniteBytes(rounded, slice.start, kernels))
    }
  } finally {
    await sources.close()
  }
  return updates.reduce((sum, { samples }) => sum + samples, 0)
}

function toFiniteBytes(values: Float32Array, start: number, kernels: Kernels): Uint8Array {
  const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
  if (areFinite(kernels, bytes)) return bytes
  const badIndex = values.findIndex((value) => !Number.isFinite(value))
  throw new SumOverflowError(
    `value ${start + badIndex} of the sum became ${values[badIndex]}; an update was too large`,
  )
}
