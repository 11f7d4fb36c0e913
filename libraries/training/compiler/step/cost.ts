/*
 * Estimates a step's cost from its shapes and derives the steps per call. A call blocks its thread, so it must finish
 * within seconds even on a machine ten times slower than a server.
 */
import { sumBy } from '#util/sum.ts'
import { type Graph, getInt, type Node } from '../../graph/graph.ts'
import type { InferredType } from '../../onnx/shape-inference.ts'
import { elementCount } from '../../manifest.ts'

/** Fitted on one server core: overhead per operator, multiply-add rate and element write rate. */
const NODE_MICROSECONDS = 2
const MACS_PER_MICROSECOND = 25_000
const ELEMENTS_PER_MICROSECOND = 1000

const CALL_MICROSECONDS = 250_000
const MAX_STEPS = 64
/**
 * A stateful optimizer is faster on the host if the model has at least this many parameters. The host reads memory once
 * instead of once per operator, which outweighs the cost of copying gradients and of extra calls.
 */
const PARAMETERS_FOR_HOST = 250_000
/** Maximum number of random values per call. */
const PER_STEP_ELEMENTS = 2 ** 22

type Shapes = ReadonlyMap<string, InferredType>

export function stepMicroseconds(graph: Graph, shapes: Shapes): number {
  return sumBy(graph.nodes, (node) => nodeMicroseconds(node, shapes))
}

/** Returns the number of steps that take about 0.1 s, at least 1. CALL_MICROSECONDS allows for overestimates. */
export function stepsPerCall(microseconds: number, elementsPerStep: number): number {
  const byTime = Math.floor(CALL_MICROSECONDS / microseconds)
  const bySize = Math.floor(PER_STEP_ELEMENTS / elementsPerStep)
  const steps = Math.min(MAX_STEPS, byTime, bySize)
  return steps >= 8 ? steps : 1
}

/** Whether the host should run the optimizer step even though a call could run several steps. */
export function isFasterOnHost(parameters: number, keepsState: boolean): boolean {
  return keepsState && parameters >= PARAMETERS_FOR_HOST
}

function nodeMicroseconds(node: Node, shapes: Shapes): number {
  const written = sumBy(node.outputs, (name) => countElements(shapes, name))
  return (
    NODE_MICROSECONDS + written / ELEMENTS_PER_MICROSECOND + countMacs(node, shapes) / MACS_PER_MICROSECOND
  )
}

/** Counts the multiply-adds of a matrix product or convolution. */
function countMacs(node: Node, shapes: Shapes): number {
  const [left = '', right = ''] = node.inputs
  const outputCount = countElements(shapes, node.outputs[0] ?? '')
  const shape = shapes.get(left)?.shape ?? []
  const filter = shapes.get(right)?.shape ?? []
  switch (node.op) {
    case 'Gemm':
      return outputCount * (shape[getInt(node, 'transA', 0) === 1 ? 0 : 1] ?? 1)
    case 'MatMul':
      return outputCount * (shape.at(-1) ?? 1)
    case 'Conv':
      return outputCount * elementCount(filter.slice(1))
    case 'ConvTranspose':
      return elementCount(shape) * elementCount(filter.slice(1))
    default:
      return 0
  }
}

function countElements(shapes: Shapes, name: string): number {
  return elementCount(shapes.get(name)?.shape ?? [0])
}
