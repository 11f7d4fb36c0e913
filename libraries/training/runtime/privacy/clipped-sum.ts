/*
 * Sums the clipped gradients of a batch of any size, in as many graph calls as it needs. The graph clips single samples.
 * A larger group gets calls of its own, and the host clips their finished result in float64, so no rounding error in
 * a group's gradient can exceed the norm. The graph counts a sample whose gradient is not finite as zero.
 */
import { GRAM_LANES, sumLanes } from '#kernels/kernels.ts'
import type { OpenSum } from '#kernels/noise.ts'

import { elementCount, type TrainingManifest } from '../../manifest.ts'
import { parameterTensors, sampleTensors, tensor, type Tensors } from '../feeds.ts'
import { freeOutputCopies } from '../free-copies.ts'
import type { LoadedGraph } from '../loaded-graph.ts'
import { type Constants, constantTensors } from '../objective-constants.ts'
import type { PrivateSteps } from '../requests.ts'
import type { SampleSource } from '../sample-source.ts'
import { getTrainingWeight, pickWeights } from '../sample-weights.ts'
import { type Batch, checkLabels, newBatch } from '../samples.ts'
import type { Host } from '../training-state.ts'
import type { Units } from './units.ts'

interface Vectors {
  readonly parameters: Float32Array
  /** Overwritten by each call. */
  readonly outputs: Float32Array
}

interface Data {
  readonly samples: SampleSource
  readonly units: Units
  readonly kernels: Host['kernels']
  readonly privacy: Pick<PrivateSteps, 'fillRandom'>
  readonly constants?: Constants
  readonly signal?: AbortSignal
}

/** The graph weighs a gradient before it clips it, so with this weight it clips only beyond 2²⁰ clipping norms. */
const PROBE_WEIGHT = 2 ** -20
/** The smallest normal float32. A weight that underflows to 0 would leave a gap among the rows of a call. */
const MIN_WEIGHT = 2 ** -126
const ONCE = Float64Array.of(1)

export class ClippedSum {
  readonly #manifest: TrainingManifest
  readonly #graph: LoadedGraph
  readonly #data: Data
  readonly #batch: Batch
  readonly #rows: Int32Array
  readonly #uniforms: Float32Array[] = []
  readonly #feeds: Tensors
  readonly #fetches: Tensors
  readonly #outputs: Float32Array
  readonly #sum: Float64Array
  /** Only for groups that need several calls. */
  #groupSum: Float64Array | undefined

  constructor(manifest: TrainingManifest, graph: LoadedGraph, { parameters, outputs }: Vectors, data: Data) {
    const count = manifest.privacy?.rowsPerCall ?? manifest.batchSize
    this.#manifest = manifest
    this.#graph = graph
    this.#data = data
    this.#batch = newBatch(manifest, count)
    this.#rows = new Int32Array(count)
    this.#outputs = outputs
    this.#sum = new Float64Array(outputs.length)
    this.#fetches = parameterTensors(manifest, outputs, 'output')
    this.#feeds = {
      // The graph declares the objective's vectors, but only the host reads them.
      ...constantTensors(manifest, data.constants),
      ...parameterTensors(manifest, parameters, 'name'),
      ...sampleTensors(manifest, { ...this.#batch, count }),
      [manifest.rows]: tensor(this.#rows, [1, count]),
      [manifest.sampleWeight]: tensor(this.#batch.weight, [1, count]),
    }
    for (const { name, shape } of manifest.uniforms) {
      const numbers = new Float32Array(elementCount(shape))
      this.#uniforms.push(numbers)
      this.#feeds[name] = tensor(numbers, [1, ...shape])
    }
  }

  /**
   * `batch` lists units, and may be empty. The last call's outputs are left for the pass that adds the noise, which must
   * also clear `sums` before the next batch.
   */
  async compute(batch: Uint32Array): Promise<OpenSum> {
    const singles = this.#data.samples.protectedGroups ? await this.#addGroups(batch) : batch
    const size = this.#rows.length
    const last = size * Math.max(0, Math.ceil(singles.length / size) - 1)
    await this.#addCalls(this.#sum, singles.subarray(0, last), 1)
    if (singles.length === 0 || (await this.#call(singles.subarray(last), 1)) === 0) this.#outputs.fill(0)
    return { sums: this.#sum, values: this.#outputs }
  }

  /** Returns the norm of each unit's gradient before clipping. These norms have no noise. */
  async measureNorms(batch: Uint32Array): Promise<number[]> {
    const norms = [] as number[]
    for (const unit of batch) {
      const mean = await this.#computeMean(this.#data.units.getSamples(unit))
      if (mean) norms.push(mean.norm)
    }
    return norms
  }

  /** Adds the groups of several samples. Returns the samples of the others, which can share calls. */
  async #addGroups(batch: Uint32Array): Promise<Uint32Array> {
    const { units, kernels } = this.#data
    const { clippingNorm = 0 } = this.#manifest.privacy ?? {}
    const singles: number[] = []
    for (const unit of batch) {
      const samples = units.getSamples(unit)
      if (samples.length === 1) {
        singles.push(samples[0] as number)
        continue
      }
      const mean = await this.#computeMean(samples)
      if (!mean) continue
      const factor = mean.factor * Math.min(1, clippingNorm / mean.norm)
      kernels.accumulate(this.#sum, [this.#outputs], Float64Array.of(factor))
    }
    return Uint32Array.from(singles)
  }

  /**
   * Computes the mean of the weighted gradients of the samples whose label counts, which is `factor` times the outputs.
   * Returns undefined if there is no finite mean.
   */
  async #computeMean(samples: Uint32Array): Promise<{ factor: number; norm: number } | undefined> {
    const outputs = this.#outputs
    let count
    if (samples.length <= this.#rows.length) count = await this.#call(samples, PROBE_WEIGHT)
    else {
      this.#groupSum ??= new Float64Array(outputs.length)
      count = await this.#addCalls(this.#groupSum.fill(0), samples, PROBE_WEIGHT)
      outputs.set(this.#groupSum)
    }
    if (count === 0) return undefined
    const lanes = new Float64Array(GRAM_LANES)
    this.#data.kernels.addSquares(
      lanes,
      new Uint8Array(outputs.buffer, outputs.byteOffset, outputs.byteLength),
      0,
    )
    const factor = 1 / (PROBE_WEIGHT * count)
    const norm = factor * Math.sqrt(sumLanes(lanes))
    return Number.isFinite(norm) ? { factor, norm } : undefined
  }

  /** Returns the number of samples whose label counts. */
  async #addCalls(sum: Float64Array, samples: Uint32Array, scale: number): Promise<number> {
    const size = this.#rows.length
    let total = 0
    for (let first = 0; first < samples.length; first += size) {
      const count = await this.#call(samples.subarray(first, first + size), scale)
      if (count > 0) this.#data.kernels.accumulate(sum, [this.#outputs], ONCE)
      total += count
    }
    return total
  }

  /** Returns the number of samples whose label counts. If it is 0, the outputs stay as they were. */
  async #call(samples: Uint32Array, scale: number): Promise<number> {
    this.#data.signal?.throwIfAborted()
    const count = await this.#load(samples, scale)
    if (count > 0) freeOutputCopies(await this.#graph.run(this.#feeds, this.#fetches), this.#fetches)
    return count
  }

  /** Returns the number of rows whose label counts. They come first, because the graph stops after them. */
  async #load(indices: Uint32Array, scale: number): Promise<number> {
    const { samples, privacy } = this.#data
    const { y, weight } = this.#batch
    const manifest = this.#manifest
    // Augmentation and Dropout must be secret too: a known stream would tie each row's draws to the rows before it.
    const draws = new Uint32Array(indices.length)
    privacy.fillRandom(draws)
    await samples.fill(indices, this.#batch, draws)
    const labeled = { y: y.subarray(0, indices.length * (y.length / weight.length)), count: indices.length }
    if (!samples.labels) checkLabels(labeled, manifest.label)
    // The weights stay as they are: dividing by their sum would let one row change the gradients of the others.
    const weighted = { ...labeled, weights: pickWeights(samples, indices) }
    let count = 0
    for (let row = 0; row < indices.length; row++) {
      const own = getTrainingWeight(weighted, row, manifest)
      if (own === 0) continue
      this.#rows[count] = row
      weight[count++] = Math.max(scale * own, MIN_WEIGHT)
    }
    weight.fill(0, count)
    for (const numbers of this.#uniforms) fillUniform(numbers, privacy)
    return count
  }
}

function fillUniform(numbers: Float32Array, privacy: Data['privacy']): void {
  const words = new Uint32Array(numbers.buffer)
  privacy.fillRandom(words)
  for (let i = 0; i < words.length; i++) numbers[i] = ((words[i] as number) >>> 8) * 2 ** -24
}
