/*
 * Estimates the cost of a step from its shapes and derives the steps per call: many if call overhead is comparable to a
 * step, otherwise one. A call blocks its thread, so it must finish within seconds even on a machine ten times slower
 * than a server.
 */
import { type Graph, intOf, type Node } from '../model/graph.ts'
import type { Inferred } from '../model/infer.ts'
import { elementCount } from '../manifest.ts'

/** Fitted on one server core: overhead per operator, multiply-add rate and element write rate. */
const NODE_MICROSECONDS = 2
const PRODUCTS_A_MICROSECOND = 25_000
const ELEMENTS_A_MICROSECOND = 1000

const CALL_MICROSECONDS = 250_000
const STEPS_LIMIT = 64
/**
 * From this parameter count up, a stateful optimizer is faster on the host. The graph makes one memory pass per
 * optimizer operator. The host makes one pass in total, but copies the gradients and needs a call per step.
 */
const PARAMETERS_FOR_HOST = 250_000
/** Maximum number of random values per call. */
const PER_STEP_ELEMENTS = 2 ** 22

type Shapes = ReadonlyMap<string, Inferred>

export function stepMicroseconds(graph: Graph, shapes: Shapes): number {
  return graph.nodes.reduce((total, node) => total + nodeMicroseconds(node, shapes), 0)
}

/** Returns 1, or as many steps as fit in about 0.1 s. (The cost estimates are too high, hence the larger budget.) */
export function stepsPerCall(microseconds: number, elementsPerStep: number): number {
  const byTime = Math.floor(CALL_MICROSECONDS / microseconds)
  const bySize = Math.floor(PER_STEP_ELEMENTS / elementsPerStep)
  const steps = Math.min(STEPS_LIMIT, byTime, bySize)
  return steps >= 8 ? steps : 1
}

/** Whether the host should run the optimizer step even though a call could run several steps. */
export function isFasterOnHost(parameters: number, keepsState: boolean): boolean {
  return keepsState && parameters >= PARAMETERS_FOR_HOST
}

function nodeMicroseconds(node: Node, shapes: Shapes): number {
  const written = node.outputs.reduce((sum, name) => sum + countOf(shapes, name), 0)
  return (
    NODE_MICROSECONDS + written / ELEMENTS_A_MICROSECOND + products(node, shapes) / PRODUCTS_A_MICROSECOND
  )
}

/** Counts the multiply-adds of a matrix product or convolution. */
function products(node: Node, shapes: Shapes): number {
  const [left = '', right = ''] = node.inputs
  const made = countOf(shapes, node.outputs[0] ?? '')
  const shape = shapes.get(left)?.shape ?? []
  const filter = shapes.get(right)?.shape ?? []
  switch (node.op) {
    case 'Gemm':
      return made * (shape[intOf(node, 'transA', 0) === 1 ? 0 : 1] ?? 1)
    case 'MatMul':
      return made * (shape.at(-1) ?? 1)
    case 'Conv':
      return made * elementCount(filter.slice(1))
    case 'ConvTranspose':
      return elementCount(shape) * elementCount(filter.slice(1))
    default:
      return 0
  }
}

function countOf(shapes: Shapes, name: string): number {
  return elementCount(shapes.get(name)?.shape ?? [0])
}
