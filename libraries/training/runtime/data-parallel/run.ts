/*
 * Splits each batch across threads. Shard gradients are weighted by their samples' weights and summed in a fixed order, so results
 * are bit-identical for a given number of shards.
 */
import { sum } from '#util/sum.ts'
import { checkConstants } from '../objective-constants.ts'
import { TrainingDiverged } from '../../errors.ts'
import { buildHostStep, type HostStep } from '../../compiler/optimizers/host-step.ts'
import { BufferPool } from '../buffer-pool.ts'
import { rowsPerShard, type TrainingManifest } from '../../manifest.ts'
import { Random } from '../../random.ts'
import type { TrainRequest } from '../requests.ts'
import { applyTrainingWeights } from '../sample-weights.ts'
import { fillBatch, type Samples } from '../samples.ts'
import { checkFinite, type Chunk, DROPOUT_STREAM, type Run, type Step } from '../run.ts'
import type { Host } from '../training-state.ts'
import type { ShardMemory } from './shard.ts'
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
  private readonly first: ShardMemory
  private readonly vectors: readonly Float32Array[]
  private readonly result: Float32Array<ArrayBuffer>

  constructor(pool: ShardPool, request: TrainRequest, host: Host) {
    const { manifest } = pool
    checkConstants(manifest, request.constants ?? {})
    this.manifest = manifest
    this.request = request
    this.pool = pool
    this.host = host
    this.dropout = new Random(request.seed, DROPOUT_STREAM)
    this.optimizer = buildHostStep(manifest.optimizer, manifest.shards)
    const [first] = pool.memories
    if (!first) throw new Error('unreachable: there is at least one shard')
    this.first = first
    first.parameters.set(request.parameters)
    for (const [role, vector] of Object.entries(first.constants)) {
      vector.set(request.constants?.[role as keyof typeof first.constants] ?? [])
    }
    const { memory = new BufferPool() } = request
    memory.begin()
    this.result = memory.take(manifest.parameterCount)
    this.vectors = [
      first.parameters,
      ...pool.memories.map(({ gradients }) => gradients),
      ...this.optimizer.state.map((initial) => memory.take(manifest.parameterCount).fill(initial)),
    ].map((vector) => vector.subarray(0, manifest.trainableCount))
  }

  async call({ samples, batches: [batch = new Uint32Array()] }: Chunk): Promise<Step[]> {
    this.request.signal?.throwIfAborted()
    const rows = batch.length
    const { parameters, gradients, lockstep } = this.first
    const shares = lockstep ? this.fillInLockstep(samples, batch) : this.fill(samples, batch)
    const losses = await this.pool.run(shares)
    this.steps += 1
    const loss = losses.reduce((sum, each, index) => sum + each * (shares[index] ?? 0), 0)
    if (!Number.isFinite(loss)) throw new TrainingDiverged(this.steps, `the loss is ${loss}`)
    const { program, scalars } = this.optimizer
    const values = scalars(this.request.learningRate, this.steps, shares)
    this.host.kernels.runElementwise(program, values, this.vectors, this.host.threads)
    // Every shard computes the same running statistics.
    const { trainableCount } = this.manifest
    parameters.set(gradients.subarray(trainableCount), trainableCount)
    return [{ rows, loss }]
  }

  finish(): Float32Array<ArrayBuffer> {
    this.result.set(this.first.parameters)
    checkFinite(this.manifest, this.result, this.steps)
    return this.result
  }

  /** Copies each shard's rows into its batch and returns each shard's weight in the sum of gradients. */
  private fill(samples: Samples, batch: Uint32Array): number[] {
    const { memories } = this.pool
    const counts = splitRows(batch.length, memories.length)
    let from = 0
    const weights = memories.map((memory, index) => {
      const count = counts[index] ?? 0
      const own = batch.subarray(from, from + count)
      from += count
      if (count > 0) this.fillShard(memory, samples, own)
      return count > 0 ? sum(memory.batch.weight) : 0
    })
    // Shards of weight 0 do not run. Their stale gradients could be infinite, and 0 × Infinity is NaN.
    for (const [index, { gradients }] of memories.entries()) if (weights[index] === 0) gradients.fill(0)
    const total = sum(weights)
    return weights.map((weight) => weight / total)
  }

  private fillShard({ batch, uniforms }: ShardMemory, samples: Samples, rows: Uint32Array): void {
    fillBatch(batch, samples, rows)
    applyTrainingWeights(batch.weight, samples, rows, this.manifest)
    for (const numbers of uniforms) this.dropout.fillUniform(numbers)
  }

  /** Gives each row the weight and the random numbers that it has without shards. All shards run, with equal shares. */
  private fillInLockstep(samples: Samples, all: Uint32Array): number[] {
    const { manifest } = this
    const { batchSize, shards } = manifest
    const { memories } = this.pool
    const rows = rowsPerShard(manifest)
    for (const [index, { batch }] of memories.entries()) {
      const own = all.subarray(index * rows, (index + 1) * rows)
      fillBatch(batch, samples, own.length > 0 ? own : all.subarray(0, 1))
      batch.weight.fill(0, own.length)
      applyTrainingWeights(batch.weight, samples, own, manifest)
    }
    for (const layer of manifest.uniforms.keys()) {
      for (const [index, { uniforms }] of memories.entries()) {
        const numbers = uniforms[layer] ?? new Float32Array()
        this.dropout.fillUniform(numbers.subarray(0, (numbers.length / rows) * (batchSize - index * rows)))
      }
    }
    return memories.map(() => 1 / shards)
  }
}
