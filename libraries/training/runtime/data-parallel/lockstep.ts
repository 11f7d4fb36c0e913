/*
 * Runs one shard's stages in lockstep with the other shards (compiler/lockstep/). A stage writes the values to exchange
 * directly into shared memory. Each exchange has its own memory, so one barrier between stages is enough.
 */
import { type InferenceSession, Tensor } from '../../onnx/onnx-runtime.ts'

import type { LockstepPlan } from '../../compiler/lockstep/format.ts'
import { allocateZeros, type ElementType, TENSOR_ARRAYS, type TensorData } from '../../graph/graph.ts'
import { elementCount, rowsPerShard, type TrainingManifest } from '../../manifest.ts'
import { tensor, type Tensors } from '../feeds.ts'
import { freeOutputCopies } from '../free-copies.ts'
import { arriveAndWait, type BarrierState, newBarrier } from './barrier.ts'

/** Common to all shards. */
export interface LockstepMemory {
  plan: LockstepPlan
  barrier: BarrierState
  /** The gathered values, in the order of `plan.exchanges`. */
  exchanged: Float32Array
}

export function newLockstepMemory(plan: LockstepPlan): LockstepMemory {
  const length = plan.exchanges.reduce((sum, { shape }) => sum + plan.shards * elementCount(shape), 0)
  const exchanged = new Float32Array(new SharedArrayBuffer(length * Float32Array.BYTES_PER_ELEMENT))
  return { plan, barrier: newBarrier(), exchanged }
}

/** Turns the unsharded step's graph descriptor into that of the shards. */
export function describeShards(manifest: TrainingManifest, plan: LockstepPlan): TrainingManifest {
  const { shards, outputs, loss } = plan
  const rows = rowsPerShard({ batchSize: manifest.batchSize, shards })
  return {
    ...manifest,
    shards,
    uniforms: manifest.uniforms.map(({ name, shape }) => ({ name, shape: [rows, ...shape.slice(1)] })),
    parameters: manifest.parameters.map((each, index) => ({ ...each, output: outputs[index] ?? '' })),
    training: { loss },
  }
}

export class StageRunner {
  private readonly session: InferenceSession
  private readonly memory: LockstepMemory
  private readonly calls: readonly { feeds: Tensors; fetches: Tensors }[]

  /** @param external the step's inputs and outputs */
  constructor(session: InferenceSession, memory: LockstepMemory, shard: number, external: Tensors) {
    const { selector, slots, stages } = memory.plan
    const values = { ...external, ...allocateKept(memory.plan), ...viewExchanges(memory, shard) }
    const find = (name: string): Tensor => {
      const value = values[name]
      if (!value) throw new Error(`lockstep plan: the value ${name} is not defined`)
      return value
    }
    const unused = slots.map(({ name, type }) => [name, toTensor(type, allocateZeros(type, 0), [0])] as const)
    this.session = session
    this.memory = memory
    this.calls = stages.map(({ inputs, outputs }, index) => ({
      feeds: Object.fromEntries([
        [selector, tensor(Int32Array.of(index), [])] as const,
        ...unused,
        ...inputs.map(([slot, name]) => [slot, find(name).reshape([find(name).size])] as const),
      ]),
      fetches: Object.fromEntries(outputs.map(([slot, name]) => [slot, find(name)])),
    }))
  }

  /** Returns early if another shard fails. The pool reports that shard's error. */
  async run(): Promise<void> {
    const { barrier, plan } = this.memory
    for (const [index, { feeds, fetches }] of this.calls.entries()) {
      if (index > 0 && !(await arriveAndWait(barrier, index * plan.shards))) return
      freeOutputCopies(await this.session.run(feeds, fetches), fetches)
    }
  }
}

function allocateKept({ kept, workspaceBytes }: LockstepPlan): Tensors {
  const workspace = new ArrayBuffer(workspaceBytes)
  return Object.fromEntries(
    kept.map(({ name, type, shape, offset }) => [
      name,
      toTensor(type, new TENSOR_ARRAYS[type](workspace, offset, elementCount(shape)), shape),
    ]),
  )
}

function viewExchanges({ plan, exchanged }: LockstepMemory, shard: number): Tensors {
  const tensors: Tensors = {}
  let offset = 0
  for (const { sent, gathered, shape } of plan.exchanges) {
    const size = elementCount(shape)
    const all = exchanged.subarray(offset, offset + plan.shards * size)
    tensors[sent] = tensor(all.subarray(shard * size, (shard + 1) * size), shape)
    tensors[gathered] = tensor(all, [all.length])
    offset += all.length
  }
  return tensors
}

function toTensor(type: ElementType, data: TensorData, shape: readonly number[]): Tensor {
  return new Tensor(type, data, shape)
}
