/*
 * Gradient accumulation: a Loop sums the gradients of micro-batches, so only one micro-batch's activations are in
 * memory. The sums equal the full-batch gradients up to float32 rounding.
 */
import { addToSums, type NamedShape } from './accumulation.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import type { Forward } from './forward.ts'
import { emitBackward } from './backward.ts'
import { requireGradient } from '../optimizers/gradient.ts'
import { type Graph, int, renameValues, listAllValueNames, operator } from '../../graph/graph.ts'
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

export interface BatchGradients {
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
  { forward, loss, output, trainable }: MicroBatch,
  count: number,
  refine: Refine,
): Promise<BatchGradients> {
  const { builder: inner } = forward
  const inputs = inner.inputs.map(({ name }) => name)
  const parameters = new Set(inputs.filter((name) => forward.weights.has(name)))
  const batch = inputs.filter((name) => !forward.weights.has(name))
  const scale = inner.input('weights_reciprocal', [])
  const coefficient = inner.add('Mul', [forward.sampleWeight, scale])
  const weighted = inner.add('Mul', [loss.perSample, coefficient])
  const total = inner.add('ReduceSum', [weighted], { keepdims: int(0) })
  const trained = trainable.map(({ name }) => name)
  const found = emitBackward(forward, new Map([[output, loss.gradient(coefficient)]]), trained)
  const summands = [...trained.map((name) => requireGradient(found, name)), total]
  const { sums, outputs } = addToSums(inner, trainable, summands)
  const graph = await refine(optimizeGraph(prune(inner, outputs)), batch, total)

  const builder = new GraphBuilder(listAllValueNames(graph), inner.fusions)
  const names = new Map(batch.map((name) => [name, builder.fresh(`${name}.part`)]))
  for (const { name, type, shape } of graph.inputs) {
    const sizes = shape.map(Number)
    if (parameters.has(name)) builder.declareInput({ name, type, shape: sizes })
    if (!batch.includes(name)) continue
    // Random inputs get a leading micro-batch axis. All other inputs are concatenated along their rows.
    const isRandom = forward.uniforms.some((uniform) => uniform.name === name)
    const whole = isRandom ? [count, ...sizes] : [(sizes[0] ?? 1) * count, ...sizes.slice(1)]
    builder.declareInput({ name, type, shape: whole })
  }
  const weights = builder.sumAll(forward.sampleWeight)
  builder.append(operator('Reciprocal', [weights], scale))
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
      operator('Identity', [condition], nextCondition),
      ...parts.map(([part, whole]) => operator('Gather', [whole, iteration], part)),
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
