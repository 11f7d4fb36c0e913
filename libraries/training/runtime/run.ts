/* Interface and helpers shared by the CPU, data-parallel and GPU training runs. */
import { TrainingDiverged } from '../errors.ts'
import { elementCount, type TrainingManifest, findNonFinite } from '../manifest.ts'
import type { Samples } from './samples.ts'

/** The `Random` stream used for Dropout. */
export const DROPOUT_STREAM = 1

export interface Step {
  /** Number of samples in the batch. */
  rows: number
  loss: number
}

/** The samples of one graph call. */
export interface Chunk {
  samples: Samples
  /** For each step, the rows of `samples` in its batch. */
  batches: Uint32Array[]
}

export interface Run {
  /** Number of steps completed so far. */
  readonly steps: number
  /** Runs one step per batch: at least one, and at most `stepsPerCall`. */
  call: (chunk: Chunk) => Promise<Step[]>
  finish: () => Float32Array<ArrayBuffer> | Promise<Float32Array<ArrayBuffer>>
  /** Frees GPU resources, whether or not the run has finished. */
  release?: () => void
}

export function checkFinite(manifest: TrainingManifest, parameters: Float32Array, steps: number): void {
  for (const { name, offset, shape } of manifest.parameters) {
    const at = findNonFinite(parameters.subarray(offset, offset + elementCount(shape)))
    if (at >= 0) throw new TrainingDiverged(steps, `parameter ${name}[${at}] is not finite`)
  }
}
