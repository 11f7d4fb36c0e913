/*
 * Runs the optimizer step outside the graph, in one in-place pass. The optimizer's graph nodes are compiled into an
 * elementwise program. Results are bit-identical to the in-graph step, unless the graph fuses momentum or weight decay
 * into a matrix product. Then the last bit may differ.
 */
import type { ElementwiseProgram } from '#kernels/elementwise.ts'

import { assemble } from './elementwise-program.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import type { Optimizer } from '../../configuration.ts'
import type { Node } from '../../graph/graph.ts'
import { emitOptimizer, type Update } from './index.ts'

export interface HostStep {
  /** The program's vectors are the parameters, each shard's gradients, and one vector per entry of `state`. */
  program: ElementwiseProgram
  /** Initial value of each optimizer state vector. */
  state: readonly number[]
  /** Returns the program's scalars. `step` starts at 1. `shares` are the shards' gradient weights and sum to 1. */
  scalars: (learningRate: number, step: number, shares?: readonly number[]) => Float32Array
}

/** Adam's bias corrections 1/(1 - beta1^t) and 1/(1 - beta2^t). Both are 1 for optimizers without them. */
export function computeBiasCorrections(
  optimizer: Optimizer,
  step: number,
): { first: number; second: number } {
  if (!('beta1' in optimizer)) return { first: 1, second: 1 }
  return { first: 1 / (1 - optimizer.beta1 ** step), second: 1 / (1 - optimizer.beta2 ** step) }
}

export function buildHostStep(optimizer: Optimizer, shards = 1): HostStep {
  const builder = new GraphBuilder([])
  const name = builder.input('parameter', [])
  const gradients = Array.from({ length: shards }, () => builder.input('gradient', []))
  const shareNames = shards === 1 ? [] : gradients.map(() => builder.input('share', []))
  const gradient = weightedSum(builder, gradients, shareNames)
  const update = emitOptimizer(builder, optimizer, [{ name, gradient, shape: [] }])
  const vectors = [name, ...gradients, ...update.state.map((entry) => entry.name)]
  const { vectorNodes, scalarNodes } = partitionNodes(builder.nodes, vectors)
  const targets = new Map([
    [update.parameters.get(name) ?? '', name],
    ...update.state.map((entry) => [entry.output, entry.name] as const),
  ])
  const { program, scalars } = assemble(vectorNodes, vectors, targets)
  return {
    program,
    state: update.state.map(({ initial }) => initial),
    scalars: (learningRate, step, shares = []) => {
      const values = collectScalars(builder, update, {
        learningRate,
        ...computeBiasCorrections(optimizer, step),
      })
      for (const [index, each] of shareNames.entries()) values.set(each, Math.fround(shares[index] ?? NaN))
      for (const node of scalarNodes) values.set(node.outputs[0] ?? '', evaluateScalarNode(node, values))
      return Float32Array.from(scalars, (each) => values.get(each) ?? NaN)
    },
  }
}

/** Sums the gradients in shard order. A single gradient is returned unchanged. */
function weightedSum(builder: GraphBuilder, gradients: readonly string[], shares: readonly string[]): string {
  const [first = '', ...others] = gradients.map((each, index) => {
    const share = shares[index]
    return share === undefined ? each : builder.add('Mul', [each, share])
  })
  return others.reduce((sum, each) => builder.add('Add', [sum, each]), first)
}

function partitionNodes(
  nodes: readonly Node[],
  vectors: readonly string[],
): { vectorNodes: Node[]; scalarNodes: Node[] } {
  const known = new Set(vectors)
  const vectorNodes: Node[] = []
  const scalarNodes: Node[] = []
  for (const node of nodes) {
    const isVector = node.inputs.some((name) => known.has(name))
    ;(isVector ? vectorNodes : scalarNodes).push(node)
    if (isVector) known.add(node.outputs[0] ?? '')
  }
  return { vectorNodes, scalarNodes }
}

/** Collects the constants and per-step scalars, rounded to float32 as they would be in a graph. */
function collectScalars(
  { initializers }: GraphBuilder,
  { learningRate, corrections }: Update,
  given: { learningRate: number; first: number; second: number },
): Map<string, number> {
  const values = new Map([...initializers].map(([name, { data }]) => [name, Number(data[0])]))
  values.set(learningRate, Math.fround(given.learningRate))
  if (corrections) {
    values.set(corrections.first, Math.fround(given.first))
    values.set(corrections.second, Math.fround(given.second))
  }
  return values
}

/** Evaluates a node in float32. For these operations, rounding the float64 result gives the exact float32 result. */
function evaluateScalarNode({ op, inputs }: Node, values: ReadonlyMap<string, number>): number {
  const [a = NaN, b = NaN] = inputs.map((name) => values.get(name))
  switch (op) {
    case 'Add':
      return Math.fround(a + b)
    case 'Sub':
      return Math.fround(a - b)
    case 'Mul':
      return Math.fround(a * b)
    case 'Div':
      return Math.fround(a / b)
    case 'Sqrt':
      return Math.fround(Math.sqrt(a))
    case 'Neg':
      return -a
    default:
      throw new Error(`unreachable: unsupported scalar operator ${op}`)
  }
}
