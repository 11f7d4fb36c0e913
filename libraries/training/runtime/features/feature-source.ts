/*
 * Wraps a source of samples as a source of their features. A cached sample is neither read nor decoded. Others pass
 * through the backbone a few at a time, so memory does not depend on the batch size.
 */
import { copyRows, type Labels, type SampleRows, type SampleSource } from '../sample-source.ts'
import type { BackboneRunner } from './backbone.ts'
import type { CachedFeatures, FeatureCache } from './feature-cache.ts'

/** Samples requested at once, so that the source can decode them concurrently. */
const SAMPLES_PER_READ = 8

/** Settings of a trainer that apply only if its model has a backbone. */
export interface BackboneOptions {
  /** Without a cache, every epoch runs the backbone. */
  featureCache?: FeatureCache | undefined
  /** The backbone of another trainer of the same model, so that both use one session. */
  backbone?: BackboneRunner | undefined
}

interface FeatureOptions {
  readonly backbone: BackboneRunner
  readonly cache?: FeatureCache | undefined
  /** Number of label values per sample. */
  readonly labelSize: number
  readonly signal?: AbortSignal | undefined
}

interface Request {
  readonly indices: Uint32Array
  readonly into: SampleRows
  readonly draws: Uint32Array | undefined
}

export class FeatureSource implements SampleSource {
  readonly count: number
  readonly labels: Labels | undefined
  readonly weights: Float32Array | undefined
  readonly protectedGroups: Uint32Array | undefined
  readonly #source: SampleSource
  readonly #options: FeatureOptions
  readonly #cached: CachedFeatures | undefined
  readonly #samplesPerRead: number
  #samples: SampleRows | undefined

  constructor(source: SampleSource, options: FeatureOptions) {
    const { backbone, cache } = options
    const { content, labels } = source
    this.count = source.count
    this.labels = labels
    this.weights = source.weights
    this.protectedGroups = source.protectedGroups
    this.#source = source
    this.#options = options
    this.#cached = cache?.select(backbone.id, content)
    this.#samplesPerRead = backbone.batchSize * Math.ceil(SAMPLES_PER_READ / backbone.batchSize)
  }

  readonly fill: SampleSource['fill'] = async (indices, into, draws) => {
    const request = { indices, into, draws }
    if (this.labels) copyRows(this.labels, this.count, indices, into.y)
    // Groups the rows that hold the same sample, as padding rows do.
    const missing = new Map<string, number[]>()
    for (const [row, index] of indices.entries()) {
      if (this.#cached?.get(index, draws?.[row], this.#getFeatures(into.x, row))) {
        await this.#fillLabels(request, row)
        continue
      }
      const key = `${index} ${draws?.[row]}`
      if (!missing.get(key)?.push(row)) missing.set(key, [row])
    }
    const groups = [...missing.values()]
    for (let first = 0; first < groups.length; first += this.#samplesPerRead)
      await this.#compute(request, groups.slice(first, first + this.#samplesPerRead))
  }

  /** Takes precedence over `labels`, which do not follow a sample whose vanished file was replaced. */
  async #fillLabels({ indices, into, draws }: Request, row: number): Promise<void> {
    const labels = this.#getLabels(into.y, row)
    await this.#source.content?.fillLabels?.(
      indices.subarray(row, row + 1),
      labels,
      draws?.subarray(row, row + 1),
    )
  }

  /** Computes one sample for each group of rows. A partial batch is padded with whatever the buffer holds. */
  async #compute({ indices, into, draws }: Request, groups: readonly (readonly number[])[]): Promise<void> {
    const { backbone, signal } = this.#options
    const { batchSize, inputSize } = backbone
    const pick = (values: Uint32Array) => Uint32Array.from(groups, ([row = 0]) => values[row] ?? 0)
    const own = pick(indices)
    const ownDraws = draws && pick(draws)
    this.#samples ??= this.#allocateSamples(into.y)
    const { x, y } = this.#samples
    await this.#source.fill(own, this.#samples, ownDraws)
    for (let first = 0; first < groups.length; first += batchSize) {
      signal?.throwIfAborted()
      const batch = await backbone.run(x.subarray(first * inputSize, (first + batchSize) * inputSize))
      for (const [offset, rows] of groups.slice(first, first + batchSize).entries()) {
        const sample = first + offset
        const features = this.#getFeatures(batch, offset)
        this.#store(own, ownDraws, sample, features)
        for (const row of rows) {
          this.#getFeatures(into.x, row).set(features)
          this.#getLabels(into.y, row).set(this.#getLabels(y, sample))
        }
      }
    }
  }

  /** Runs after `fill`, which gives an index another file and digest if its own has vanished. */
  #store(indices: Uint32Array, draws: Uint32Array | undefined, sample: number, features: Float32Array): void {
    this.#cached?.put(indices[sample] ?? 0, draws?.[sample], features)
  }

  #allocateSamples(like: Labels): SampleRows {
    const labels = this.#samplesPerRead * this.#options.labelSize
    return {
      x: new Float32Array(this.#samplesPerRead * this.#options.backbone.inputSize),
      y: like instanceof Int32Array ? new Int32Array(labels) : new Float32Array(labels),
    }
  }

  #getFeatures(rows: Float32Array, row: number): Float32Array {
    const size = this.#options.backbone.featureSize
    return rows.subarray(row * size, (row + 1) * size)
  }

  #getLabels(rows: Labels, row: number): Labels {
    const size = this.#options.labelSize
    return rows.subarray(row * size, (row + 1) * size)
  }
}
