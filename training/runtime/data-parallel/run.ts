/*
 * Splits each batch across threads. Shard gradients are weighted by their samples' weights and summed in a fixed order, so results
 * are bit-identical for a given number of shards.
 */
import { checkConstants } from '../objective-constants.ts'
import { TrainingDiverged } from '../../errors.ts'
import { buildHostStep, type HostStep } from '../../compiler/optimizers/host-step.ts'
import { BufferPool } from '../buffer-pool.ts'
import type { TrainingManifest } from '../../manifest.ts'
import { Random } from '../../random.ts'
import type { TrainRequest } from '../requests.ts'
import { applySampleWeights } from '../sample-weights.ts'
import { fillBatch, type Samples } from '../samples.ts'
import { checkFinite, type Chunk, DROPOUT_STREAM, resolveNoiseSeed, type Run, type Step } from '../run.ts'
import type { Host } from '../training-state.ts'
import type { ShardPool } from './shard-pool.ts'
import { splitRows } from '../../compiler/sharding.ts'

export class DataParallelRun implements Run {
  steps = 0
  private readonly manifest: TrainingManifest
  private readonly request: TrainRequest
  private readonly pool: ShardPool
  private readonly host: Host
  private readonly dropout: Random
  private readonly optimizer: HostStep
  private readonly parameters: Float32Array
  private readonly vectors: readonly Float32Array[]
  private readonly result: Float32Array<ArrayBuffer>

  constructor(manifest: TrainingManifest, pool: ShardPool, request: TrainRequest, host: Host) {
    checkConstants(manifest, request.constants ?? {})
    resolveNoiseSeed(request, manifest)
    this.manifest = manifest
    this.request = request
    this.pool = pool
    this.host = host
    this.dropout = new Random(request.seed, DROPOUT_STREAM)
    this.optimizer = buildHostStep(manifest.optimizer, manifest.shards)
    const [first] = pool.memories
    if (!first) throw new Error('unreachable: there is at least one shard')
    this.parameters = first.parameters
    this.parameters.set(request.parameters)
    for (const [role, vector] of Object.entries(first.constants)) {
      vector.set(request.constants?.[role as keyof typeof first.constants] ?? [])
    }
    const { memory = new BufferPool() } = request
    memory.begin()
    this.result = memory.take(manifest.parameterCount)
    this.vectors = [
      this.parameters,
      ...pool.memories.map(({ gradients }) => gradients),
      ...this.optimizer.state.map((initial) => memory.take(manifest.parameterCount).fill(initial)),
    ]
  }

  async call({ samples, batches: [batch = new Uint32Array()] }: Chunk): Promise<Step[]> {
    this.request.signal?.throwIfAborted()
    const rows = batch.length
    const shares = this.fill(samples, batch, splitRows(rows, this.manifest.shards))
    const losses = await this.pool.run(shares.filter((share) => share > 0).length)
    this.steps += 1
    const loss = losses.reduce((sum, each, index) => sum + each * (shares[index] ?? 0), 0)
    if (!Number.isFinite(loss)) throw new TrainingDiverged(this.steps, `the loss is ${loss}`)
    const { program, scalars } = this.optimizer
    const values = scalars(this.request.learningRate, this.steps, shares)
    this.host.kernels.runElementwise(program, values, this.vectors, this.host.threads)
    return [{ rows, loss }]
  }

  finish(): Float32Array<ArrayBuffer> {
    this.result.set(this.parameters)
    checkFinite(this.manifest, this.result, this.steps)
    return this.result
  }

  /** Copies each shard's rows into its batch and returns each shard's fraction of the total weight. */
  private fill(samples: Samples, batch: Uint32Array, rows: readonly number[]): number[] {
    let from = 0
    const weights = rows.map((count, index) => {
      const memory = this.pool.memories[index]
      if (!memory) throw new Error('unreachable: each shard has its memory')
      if (count === 0) {
        // This shard has weight 0, but stale gradients could be infinite, and 0 × Infinity is NaN.
        memory.gradients.fill(0)
        return 0
      }
      const own = batch.subarray(from, from + count)
      fillBatch(memory.batch, samples, own)
      applySampleWeights(memory.batch.weight, samples, own, this.manifest)
      for (const numbers of memory.uniforms) this.dropout.fillUniform(numbers)
      from += count
      return memory.batch.weight.reduce((sum, weight) => sum + weight, 0)
    })
    const total = weights.reduce((sum, weight) => sum + weight, 0)
    return weights.map((weight) => weight / total)
  }
}
