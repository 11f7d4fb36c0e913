/* A training session on shared memory. The caller fills the batch, calls `run` and then reads the gradients. */
import { InferenceSession } from '../../onnx/onnx-runtime.ts'

import { baseTensors } from '../base-weights.ts'
import { constantTensors, type Constants } from '../objective-constants.ts'
import { parameterTensors, tensor, type Tensors } from '../feeds.ts'
import { freeOutputCopies } from '../free-copies.ts'
import { elementCount, rowsPerShard, type TrainingManifest } from '../../manifest.ts'
import { type Batch, newBatch } from '../samples.ts'
import { type LockstepMemory, StageRunner } from './lockstep.ts'
import { sessionOptions } from '../../onnx/session-options.ts'

/** Views of SharedArrayBuffers. */
export interface ShardMemory {
  /** Common to all shards. */
  parameters: Float32Array
  constants: Constants
  base: Uint8Array
  lockstep: LockstepMemory | undefined
  /** Private to this shard. */
  index: number
  gradients: Float32Array
  batch: Batch
  /** Random numbers for each Dropout, in the manifest's order. */
  uniforms: Float32Array[]
}

export function newShardMemories(
  manifest: TrainingManifest,
  base: Uint8Array,
  lockstep?: LockstepMemory,
): ShardMemory[] {
  const { parameterCount, trainableCount, constants: required, shards, uniforms } = manifest
  const parameters = sharedFloats(parameterCount)
  const roles = new Set(required.map(({ role }) => role))
  const constants = Object.fromEntries([...roles].map((role) => [role, sharedFloats(trainableCount)]))
  return Array.from({ length: shards }, (_, index) => ({
    parameters,
    constants,
    base,
    lockstep,
    index,
    gradients: sharedFloats(parameterCount),
    batch: newBatch(manifest, rowsPerShard(manifest), (bytes) => new SharedArrayBuffer(bytes)),
    uniforms: uniforms.map(({ shape }) => sharedFloats(elementCount(shape))),
  }))
}

function sharedFloats(length: number): Float32Array {
  return new Float32Array(new SharedArrayBuffer(length * Float32Array.BYTES_PER_ELEMENT))
}

export class Shard {
  private readonly session: InferenceSession
  private readonly feeds: Tensors
  private readonly fetches: Tensors
  private readonly loss = new Float32Array(1)
  private readonly stages: StageRunner | undefined

  private constructor(session: InferenceSession, manifest: TrainingManifest, memory: ShardMemory) {
    this.session = session
    this.feeds = buildFeeds(manifest, memory)
    this.fetches = {
      ...parameterTensors(manifest, memory.gradients, 'output'),
      [manifest.training.loss]: tensor(this.loss, [1]),
    }
    const { lockstep, index } = memory
    this.stages = lockstep && new StageRunner(session, lockstep, index, { ...this.feeds, ...this.fetches })
  }

  static async load(graph: Uint8Array, manifest: TrainingManifest, memory: ShardMemory): Promise<Shard> {
    // Parallelism comes from the shards, so each session uses one intra-op thread.
    return new Shard(await InferenceSession.create(graph, sessionOptions(1)), manifest, memory)
  }

  /** Computes the gradients and returns the shard's loss. */
  async run(): Promise<number> {
    if (this.stages) await this.stages.run()
    else freeOutputCopies(await this.session.run(this.feeds, this.fetches), this.fetches)
    return this.loss[0] ?? NaN
  }

  async close(): Promise<void> {
    await this.session.release()
  }
}

function buildFeeds(manifest: TrainingManifest, memory: ShardMemory): Tensors {
  const { input, label, rows, sampleWeight, uniforms } = manifest
  const { batch } = memory
  const count = batch.weight.length
  return {
    ...baseTensors(manifest, memory.base),
    ...constantTensors(manifest, memory.constants),
    ...parameterTensors(manifest, memory.parameters, 'name'),
    [input.name]: tensor(batch.x, [count, ...input.shape.slice(1)]),
    [label.name]: tensor(batch.y, [count, ...label.shape.slice(1)]),
    [rows]: tensor(
      Int32Array.from({ length: count }, (_, index) => index),
      [1, count],
    ),
    [sampleWeight]: tensor(batch.weight, [1, count]),
    ...Object.fromEntries(
      uniforms.map(({ name, shape }, index) => [
        name,
        tensor(memory.uniforms[index] ?? new Float32Array(), [1, ...shape]),
      ]),
    ),
  }
}
