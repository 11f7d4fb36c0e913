/*
 * Estimates from above the memory that training adds to a process, beside the samples, ONNX Runtime's code and the
 * interpreter. It holds for the runtime that package.json pins, as LocalTrainer runs it (one thread within an operator,
 * or one a shard). testing/training-process.ts measures it.
 */
import type { Optimizer } from '../configuration.ts'
import type { Graph, ValueInfo } from '../model/graph.ts'
import { hostStep } from '../runtime/host-step.ts'
import { bodiesOf, inferShapes } from '../model/infer.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import { peakBytes } from './peak-memory.ts'

/**
 * The arena takes more than the simulation says, because of fused operators and other places of chunks. Convolutions on
 * blocks of channels also hold images in two layouts.
 */
const ARENA_MARGIN = 1.2
const ARENA_MARGIN_OF_CONVOLUTIONS = 1.5
/** A session, its allocator, and garbage of the interpreter between two collections. */
const FIXED = 4 * 2 ** 20
/** A thread's interpreter and session. */
const OF_A_THREAD = 36 * 2 ** 20
/** A session's own graph, in multiples of the file. */
const BYTES_A_FILE_BYTE = 12

const FLOAT_BYTES = 4

export interface TrainingSize {
  /** Elements of float32 outside the arenas (`heldElements`). */
  held: number
  /** Bytes of the base beside adapters, which all sessions share. */
  base: number
  /** Bytes of both files. */
  files: number
  /** Bytes in the arenas of all sessions. */
  arenas: number
  /** Each but the first has a thread of its own. */
  shards: number
}

export function trainingBytes({ held, base, files, arenas, shards }: TrainingSize): number {
  const threads = (shards - 1) * OF_A_THREAD
  return Math.ceil(FLOAT_BYTES * held + base + arenas + BYTES_A_FILE_BYTE * files + FIXED + threads)
}

/**
 * Parameters and optimiser state before and after a step. If the host updates: parameters and state once, and gradients
 * for each shard. Also the objective's vectors, and the copy that onnxruntime-node makes of each output.
 */
export function heldElements(
  optimizer: Optimizer,
  {
    update,
    parameters,
    state,
    constants,
  }: Pick<TrainingManifest, 'update' | 'parameters' | 'state' | 'constants'>,
  shards: number,
): number {
  const elements = (entries: readonly { shape: readonly number[] }[]): number =>
    entries.reduce((sum, { shape }) => sum + elementCount(shape), 0)
  const learning = elements(parameters.filter(({ trainable }) => trainable))
  const kept = update === 'Host' ? hostStep(optimizer).state.length * learning : 3 * elements(state)
  const vectors = shards === 1 ? 3 : 2 + 2 * shards
  return vectors * elements(parameters) + kept + elements(constants)
}

/**
 * Most bytes in the arena of a session.
 * @param samples rows of a data set, of which nothing is counted but the batch that is cut out
 */
export async function arenaBytes(graph: Graph, samples: number): Promise<number> {
  const sized = (shape: ValueInfo['shape']): ValueInfo['shape'] =>
    shape.map((size) => (size === 'samples' ? samples : size))
  const fixed = { ...graph, inputs: graph.inputs.map((info) => ({ ...info, shape: sized(info.shape) })) }
  const margin = hasConvolution(graph) ? ARENA_MARGIN_OF_CONVOLUTIONS : ARENA_MARGIN
  return Math.ceil(margin * peakBytes(fixed, await inferShapes(fixed)))
}

function hasConvolution({ nodes }: Graph): boolean {
  return nodes.some((node) => node.op === 'Conv' || bodiesOf(node).some(hasConvolution))
}
