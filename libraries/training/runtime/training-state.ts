/*
 * Stores parameters and optimizer state between steps, and allocates nothing per step. In-graph updates alternate
 * between two buffers. Host updates apply the gradients in place.
 */
import type { Tensor } from 'onnxruntime-node'

import type { Kernels } from '#kernels/kernels.ts'

import { parameterTensors, tensor, type Tensors } from './feeds.ts'
import { buildHostStep } from '../compiler/optimizers/host-step.ts'
import { elementCount, type StateTensor, type TrainingManifest } from '../manifest.ts'
import type { BufferPool } from './buffer-pool.ts'

export interface TrainingState {
  /** The current parameters, updated by `advance`. */
  parameters: Float32Array<ArrayBuffer>
  /** Inputs of the next call, excluding samples and per-step inputs. */
  feeds: Tensors
  fetches: Record<string, Tensor | null>
  /** @param step the last step of the completed call, counted from 1 */
  advance: (step: number) => void
}

export interface StateOptions {
  manifest: TrainingManifest
  /** Initial parameters; copied, not modified. */
  parameters: Float32Array
  learningRate: number
  memory: BufferPool
}

/** Resources for host-side optimizer steps. */
export interface Host {
  kernels: Pick<Kernels, 'runElementwise' | 'addSquares' | 'accumulate' | 'takeNoisyMean'>
  threads: number
}

export function newTrainingState(start: StateOptions, host: Host): TrainingState {
  start.memory.begin()
  return start.manifest.update === 'Host' ? createHostState(start, host) : createGraphState(start)
}

function createGraphState({ manifest, parameters: given, memory }: StateOptions): TrainingState {
  const vectors = [memory.take(given.length), memory.take(given.length)]
  vectors[0]?.set(given)
  const [first, second] = vectors.map((parameters) => {
    const state = manifest.state.map((entry) => ({ ...entry, value: createStateTensor(entry, memory) }))
    const named = (key: 'name' | 'output'): Tensors => ({
      ...parameterTensors(manifest, parameters, key),
      ...Object.fromEntries(state.map((entry) => [entry[key], entry.value])),
    })
    return { parameters, feeds: named('name'), outputs: named('output') }
  })
  if (!first || !second) throw new Error('unreachable: expected two buffers')
  let source = first
  let target = second
  const state: TrainingState = {
    parameters: source.parameters,
    feeds: source.feeds,
    fetches: { ...target.outputs },
    advance: () => {
      ;[source, target] = [target, source]
      Object.assign(state, { parameters: source.parameters, feeds: source.feeds, fetches: target.outputs })
    },
  }
  return state
}

function createHostState(
  { manifest, parameters: given, learningRate, memory }: StateOptions,
  { kernels, threads }: Host,
): TrainingState {
  const { program, state, scalars } = buildHostStep(manifest.optimizer)
  const parameters = memory.take(given.length)
  parameters.set(given)
  const outputs = memory.take(given.length)
  const trainableCount = manifest.trainableCount
  const vectors = [
    parameters.subarray(0, trainableCount),
    outputs.subarray(0, trainableCount),
    ...state.map((initial) => memory.take(trainableCount).fill(initial)),
  ]
  return {
    parameters,
    feeds: parameterTensors(manifest, parameters, 'name'),
    fetches: parameterTensors(manifest, outputs, 'output'),
    advance: (step) => {
      kernels.runElementwise(program, scalars(learningRate, step), vectors, threads)
      parameters.set(outputs.subarray(trainableCount), trainableCount)
    },
  }
}

function createStateTensor({ shape, initial }: StateTensor, memory: BufferPool): Tensor {
  return tensor(memory.take(elementCount(shape)).fill(initial), shape)
}
