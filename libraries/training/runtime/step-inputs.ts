/* Per-step graph inputs: row indices, sample weights and random numbers. Each has one slice per step of a call. */
import { elementCount, type TrainingManifest } from '../manifest.ts'
import { tensor, type Tensors } from './feeds.ts'
import { computeBiasCorrections } from '../compiler/optimizers/host-step.ts'
import { Random } from '../random.ts'
import type { TrainRequest } from './requests.ts'
import { DROPOUT_STREAM } from './run.ts'
import { applyTrainingWeights } from './sample-weights.ts'
import type { Samples } from './samples.ts'

export class StepInputs {
  /** Sample indices of each batch. Padding repeats the batch's first index. */
  readonly rows: Int32Array
  /** All per-step inputs except `rows`. */
  readonly feeds: Tensors = {}
  private readonly manifest: TrainingManifest
  private readonly dropout: Random
  private readonly weight: Float32Array
  private readonly corrections: { first: Float32Array; second: Float32Array }
  private readonly uniforms: Float32Array[]

  constructor(manifest: TrainingManifest, request: TrainRequest) {
    const { stepsPerCall, batchSize, corrections } = manifest
    const addFeed = (name: string | undefined, shape: readonly number[] = []): Float32Array => {
      const data = new Float32Array(stepsPerCall * elementCount(shape))
      if (name !== undefined) this.feeds[name] = tensor(data, [stepsPerCall, ...shape])
      return data
    }
    this.manifest = manifest
    this.dropout = new Random(request.seed, DROPOUT_STREAM)
    this.rows = new Int32Array(stepsPerCall * batchSize)
    this.weight = addFeed(manifest.sampleWeight, [batchSize])
    this.corrections = { first: addFeed(corrections?.first), second: addFeed(corrections?.second) }
    this.uniforms = manifest.uniforms.map(({ name, shape }) => addFeed(name, shape))
    addFeed(manifest.learningRate).fill(request.learningRate)
  }

  /** Fills slot `index` of the call and returns the batch's sample count. `step` is the step number, from 1. */
  fill(index: number, samples: Samples, batch: Uint32Array, step: number): number {
    const { stepsPerCall, batchSize, optimizer } = this.manifest
    const sliceStep = (all: Float32Array): Float32Array => {
      const size = all.length / stepsPerCall
      return all.subarray(index * size, (index + 1) * size)
    }
    const start = index * batchSize
    this.rows.fill(batch[0] ?? 0, start, start + batchSize).set(batch, start)
    const weight = sliceStep(this.weight).fill(1).fill(0, batch.length)
    applyTrainingWeights(weight, samples, batch, this.manifest)
    const { first, second } = computeBiasCorrections(optimizer, step)
    this.corrections.first[index] = first
    this.corrections.second[index] = second
    for (const numbers of this.uniforms) this.dropout.fillUniform(sliceStep(numbers))
    return batch.length
  }
}
