/*
 * Gradient accumulation: a Loop sums the gradients of micro-batches, so only one micro-batch's activations are in
 * memory. The sums equal the full-batch gradients up to float32 rounding.
 */
import { addToSums, type Accumulated, type NamedShape } from './accumulation.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import type { Forward } from './forward.ts'
import { emitBackward } from './backward.ts'
import { requireGradient } from '../optimizers/gradient.ts'
import { type Graph, int, type Node, renameValues, listAllValueNames } from '../../graph/graph.ts'
import type { LossGraph } from './losses.ts'
import { optimizeGraph } from '../passes/index.ts'
import { prune } from '../../graph/prune.ts'

/** The forward pass and loss of one micro-batch. */
export interface MicroBatch {
  forward: Forward
  loss: LossGraph
  output: string
  trainable: readonly NamedShape[]
}

interface BatchGradients {
  builder: GraphBuilder
  /** Mean loss of the batch. */
  loss: string
  gradients: Map<string, string>
  /** Graph inputs to fill with uniform random numbers in [0, 1), one micro-batch after another. */
  uniforms: NamedShape[]
}

/** Optimizes the micro-batch graph, given the names of its batch inputs and its loss. */
export type Refine = (graph: Graph, batch: readonly string[], loss: string) => Promise<Graph>

export async function emitMicroBatches(
  part: MicroBatch,
  count: number,
  refine: Refine,
): Promise<BatchGradients> {
  const { trainable, forward } = part
  const { builder: inner } = forward
  const parameters = new Set(inner.inputs.map(({ name }) => name))
  const batch = batchInputs(part)
  for (const name of batch) parameters.delete(name)
  const scale = inner.input('weights_reciprocal', [])
  const { sums, outputs, loss } = addSums(part, scale)
  const graph = await refine(optimizeGraph(prune(inner, outputs)), batch, loss)

  const builder = new GraphBuilder(listAllValueNames(graph), inner.fusions)
  const names = new Map(batch.map((name) => [name, builder.fresh(`${name}.part`)]))
  for (const { name, type, shape } of graph.inputs) {
    const sizes = shape.map(Number)
    if (parameters.has(name)) builder.declareInput({ name, type, shape: sizes })
    if (batch.includes(name))
      builder.declareInput({ name, type, shape: fullBatchShape(part, name, { sizes, count }) })
  }
  const weights = builder.sumAll(forward.sampleWeight)
  builder.append(node('Reciprocal', [weights], scale))
  const parts = batch.map((name) => {
    const sizes = inner.shape(name)
    return [names.get(name) ?? '', builder.reshape(name, [count, ...sizes])] as const
  })
  const totals = addLoop(builder, { graph: renameValues(graph, names), sums, parts }, count)
  return {
    builder,
    loss: builder.add('Identity', [totals.at(-1) ?? ''], {}, 'loss'),
    gradients: new Map(trainable.map(({ name }, index) => [name, totals[index] ?? ''])),
    uniforms: forward.uniforms.map(({ name, shape }) => ({ name, shape: [count, ...shape] })),
  }
}

/** Random inputs get a leading micro-batch axis. All other inputs are concatenated along their rows. */
function fullBatchShape(
  { forward }: MicroBatch,
  name: string,
  { sizes, count }: { sizes: readonly number[]; count: number },
): number[] {
  const isRandom = forward.uniforms.some((uniform) => uniform.name === name)
  return isRandom ? [count, ...sizes] : [(sizes[0] ?? 1) * count, ...sizes.slice(1)]
}

function batchInputs({ forward }: MicroBatch): string[] {
  return forward.builder.inputs.map(({ name }) => name).filter((name) => !forward.weights.has(name))
}

function addSums(
  { forward, loss, output, trainable }: MicroBatch,
  scale: string,
): Accumulated & { loss: string } {
  const { builder, sampleWeight } = forward
  const coefficient = builder.add('Mul', [sampleWeight, scale])
  const total = builder.add('ReduceSum', [builder.add('Mul', [loss.perSample, coefficient])], {
    keepdims: int(0),
  })
  const names = trainable.map(({ name }) => name)
  const found = emitBackward(forward, new Map([[output, loss.gradient(coefficient)]]), names)
  const summands = [...names.map((name) => requireGradient(found, name)), total]
  const { sums, outputs } = addToSums(builder, trainable, summands)
  return { sums, outputs, loss: total }
}

interface Body {
  graph: Graph
  sums: readonly NamedShape[]
  /** Pairs each micro-batch input with the value that contains its data for all micro-batches. */
  parts: readonly (readonly [string, string])[]
}

/** Returns the sums over all micro-batches. */
function addLoop(builder: GraphBuilder, { graph, sums, parts }: Body, count: number): string[] {
  const zeros = sums.map(({ shape }) => builder.add('ConstantOfShape', [builder.int64(shape)]))
  const times = builder.constant({ type: 'int64', shape: [], data: BigInt64Array.of(BigInt(count)) })
  const outputs = sums.map(({ name }) => builder.fresh(`${name}.total`))
  const [iteration, condition, nextCondition] = ['part', 'part_goes_on', 'part_goes_on.next'].map((base) =>
    builder.fresh(base),
  ) as [string, string, string]
  const body: Graph = {
    inputs: [
      { name: iteration, type: 'int64', shape: [] },
      { name: condition, type: 'bool', shape: [] },
      ...sums.map(({ name, shape }) => ({ name, type: 'float32' as const, shape })),
    ],
    outputs: [{ name: nextCondition, type: 'bool', shape: [] }, ...graph.outputs],
    initializers: graph.initializers,
    nodes: [
      node('Identity', [condition], nextCondition),
      ...parts.map(([part, whole]) => node('Gather', [whole, iteration], part)),
      ...graph.nodes,
    ],
    ...(graph.values && { values: graph.values }),
  }
  builder.append({
    op: 'Loop',
    name: 'parts',
    inputs: [times, '', ...zeros],
    outputs,
    attributes: { body: { kind: 'graph', value: body } },
  })
  return outputs
}

function node(op: string, inputs: readonly string[], output: string): Node {
  return { op, name: output, inputs, outputs: [output], attributes: {} }
}
