/* Interface and helpers shared by the CPU, data-parallel and GPU training runs. */
import { TrainingDiverged } from '../errors.ts'
import { elementCount, type TrainingManifest, findNonFinite } from '../manifest.ts'
import type { TrainRequest } from './requests.ts'

/** The `Random` stream used for Dropout. */
export const DROPOUT_STREAM = 1

export interface Step {
  /** Number of samples in the batch. */
  rows: number
  loss: number
}

export interface Run {
  /** Number of steps completed so far. */
  readonly steps: number
  /** Runs up to `stepsPerCall` steps on the samples starting at `order[first]`. */
  call: (order: Uint32Array, first: number) => Promise<Step[]>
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

/** Returns the noise seed, after checking that it is set if and only if the model adds noise. */
export function resolveNoiseSeed({ noiseSeed }: TrainRequest, { normals }: TrainingManifest): number {
  const isNoisy = normals.length > 0
  if (isNoisy !== (noiseSeed !== undefined)) {
    throw new RangeError(
      isNoisy
        ? 'noiseSeed is missing; the model adds noise'
        : 'noiseSeed was given, but the model adds no noise',
    )
  }
  return noiseSeed ?? 0
}
