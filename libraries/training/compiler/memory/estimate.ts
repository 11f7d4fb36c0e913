/*
 * Estimates an upper bound on training memory, excluding samples, ONNX Runtime's code and Node.js. The bound holds for
 * the pinned ONNX Runtime with one intra-op thread per shard. See testing/training-process.ts.
 */
import type { Optimizer } from '../../configuration.ts'
import type { Graph, ValueInfo } from '../../graph/graph.ts'
import { buildHostStep } from '../optimizers/host-step.ts'
import { getSubgraphs, inferShapes } from '../../onnx/shape-inference.ts'
import { elementCount, type TrainingManifest } from '../../manifest.ts'
import { estimatePeakBytes } from './peak-memory.ts'

/**
 * Safety factors: the real arena exceeds the simulation because of fused operators and different chunk placement.
 * Blocked convolutions also hold feature maps in two layouts.
 */
const ARENA_MARGIN = 1.2
const CONV_ARENA_MARGIN = 1.5
/** Overhead of a session, its allocator, and JavaScript garbage between collections. */
const FIXED_OVERHEAD = 4 * 2 ** 20
/** Overhead of one worker thread: its V8 isolate and its session. */
const THREAD_OVERHEAD = 36 * 2 ** 20
/** Size of a session's in-memory graph, as a multiple of the file size. */
export const GRAPH_SIZE_FACTOR = 12
/** Beyond this size, graph files consist of weights, of which a session holds fewer copies while it loads. */
const MAX_NODE_BYTES = 4 * 2 ** 20
const WEIGHT_SIZE_FACTOR = 4

const FLOAT_BYTES = 4

export interface TrainingSize {
  /** Number of float32 elements outside the arenas (see `countHeldElements`). */
  held: number
  /** Bytes of frozen base weights when training adapters. Shared by all sessions. */
  base: number
  /** Combined size of the training and evaluation graph files, in bytes. */
  files: number
  /** Bytes in the arenas of all sessions. */
  arenas: number
  /** Every shard except the first runs on a worker thread. */
  shards: number
}

export function estimateTrainingBytes({ held, base, files, arenas, shards }: TrainingSize): number {
  const threads = (shards - 1) * THREAD_OVERHEAD
  return Math.ceil(FLOAT_BYTES * held + base + arenas + GRAPH_SIZE_FACTOR * files + FIXED_OVERHEAD + threads)
}

/** Estimates the memory of the sessions of graph files that may contain weights. */
export function estimateFileBytes(files: number): number {
  const nodes = Math.min(files, MAX_NODE_BYTES)
  return GRAPH_SIZE_FACTOR * nodes + WEIGHT_SIZE_FACTOR * (files - nodes)
}

/**
 * Counts parameters and optimizer state twice (before and after a step), or once with host updates, which add each
 * shard's gradients. Also counts the objective's vectors and onnxruntime-node's output copies.
 */
export function countHeldElements(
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
  const trainableCount = elements(parameters.filter(({ trainable }) => trainable))
  const stateCount =
    update === 'Host' ? buildHostStep(optimizer).state.length * trainableCount : 3 * elements(state)
  const vectors = shards === 1 ? 3 : 2 + 2 * shards
  return vectors * elements(parameters) + stateCount + elements(constants)
}

/** Estimates the peak arena size of one session. The estimate counts one batch rather than the whole data set. */
export async function estimateArenaBytes(graph: Graph, samples: number): Promise<number> {
  const sized = (shape: ValueInfo['shape']): ValueInfo['shape'] =>
    shape.map((size) => (size === 'samples' ? samples : size))
  const fixed = { ...graph, inputs: graph.inputs.map((info) => ({ ...info, shape: sized(info.shape) })) }
  const margin = hasConvolution(graph) ? CONV_ARENA_MARGIN : ARENA_MARGIN
  return Math.ceil(margin * estimatePeakBytes(fixed, await inferShapes(fixed)))
}

function hasConvolution({ nodes }: Graph): boolean {
  return nodes.some((node) => node.op === 'Conv' || getSubgraphs(node).some(hasConvolution))
}
