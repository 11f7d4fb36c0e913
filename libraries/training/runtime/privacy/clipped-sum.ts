/* Sums the clipped gradients of a batch of any size, in as many graph calls as it needs. */
import { elementCount, type TrainingManifest } from '../../manifest.ts'
import { parameterTensors, sampleTensors, tensor, type Tensors } from '../feeds.ts'
import { freeOutputCopies } from '../free-copies.ts'
import type { LoadedGraph } from '../loaded-graph.ts'
import { type Constants, constantTensors } from '../objective-constants.ts'
import type { PrivateSteps } from '../requests.ts'
import type { SampleSource } from '../sample-source.ts'
import { getTrainingWeight, pickWeights } from '../sample-weights.ts'
import { type Batch, checkLabels, newBatch } from '../samples.ts'

interface Vectors {
  readonly parameters: Float32Array
  /** Overwritten by each call. */
  readonly outputs: Float32Array
}

interface Data {
  readonly samples: SampleSource
  readonly privacy: Pick<PrivateSteps, 'fillRandom'>
  readonly constants?: Constants
  readonly signal?: AbortSignal
}

/** The graph weighs a gradient before it clips it, so with this weight it clips only beyond 2²⁰ clipping norms. */
const PROBE_WEIGHT = 2 ** -20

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

  /** The result is valid until the next call. An empty batch gives zeros. */
  async compute(indices: Uint32Array): Promise<Float64Array> {
    const sum = this.#sum.fill(0)
    const outputs = this.#outputs
    const size = this.#rows.length
    for (let first = 0; first < indices.length; first += size) {
      this.#data.signal?.throwIfAborted()
      if ((await this.#load(indices.subarray(first, first + size))) === 0) continue
      freeOutputCopies(await this.#graph.run(this.#feeds, this.#fetches), this.#fetches)
      for (let i = 0; i < sum.length; i++) sum[i] = (sum[i] as number) + (outputs[i] as number)
    }
    return sum
  }

  /** Returns the norm of each sample's gradient before clipping. These norms have no noise. */
  async measureNorms(indices: Uint32Array): Promise<number[]> {
    const { weight } = this.#batch
    const norms = [] as number[]
    for (const index of indices) {
      this.#data.signal?.throwIfAborted()
      if ((await this.#load(Uint32Array.of(index))) === 0) continue
      weight[0] = (weight[0] as number) * PROBE_WEIGHT
      freeOutputCopies(await this.#graph.run(this.#feeds, this.#fetches), this.#fetches)
      norms.push(Math.sqrt(this.#outputs.reduce((sum, value) => sum + value ** 2, 0)) / PROBE_WEIGHT)
    }
    return norms
  }

  /** Returns the number of rows whose label counts. They come first, because the graph stops after them. */
  async #load(indices: Uint32Array): Promise<number> {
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
      weight[count++] = own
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
