/*
 * The graph's part of DP-SGD: the sum of the clipped per-example gradients. A Loop differentiates one example at a time,
 * so norms are exact for every operator and no example can affect another. The host adds the noise (runtime/privacy/).
 */
import { emitBackward } from './backward.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import { emitClippedSums, factorGradient, type Factors, type Vector } from './clipped-sums.ts'
import { requireGradient } from '../optimizers/gradient.ts'
import {
  type Graph,
  int,
  int64Tensor,
  renameValues,
  listAllValueNames,
  operator,
  floatValue,
} from '../../graph/graph.ts'
import { prune } from '../../graph/prune.ts'
import { inferShapes } from '../../onnx/shape-inference.ts'
import { MAX_STACKED_VALUES } from '../privacy.ts'
import type { MicroBatch, BatchGradients } from './micro-batches.ts'

/** `gradients` are the sums of the clipped gradients. `loss` is always 0, because the true loss has no noise. */
export interface PrivateGradients extends BatchGradients {
  /** The most examples that one call takes. */
  rows: number
}

/** `example` is a batch of size 1. Examples with a weight above 0 must come first, and the Loop skips the others. */
export async function emitPrivateGradients(
  example: MicroBatch,
  clippingNorm: number,
  maxRows: number,
): Promise<PrivateGradients> {
  const { trainable, forward } = example
  const body = await exampleBody(example)
  const rows = Math.max(1, Math.min(maxRows, Math.floor(MAX_STACKED_VALUES / body.size)))
  const builder = batchBuilder(body, forward.builder, rows)
  const signs = builder.add('Sign', [forward.sampleWeight])
  const count = builder.sumAll(signs)
  // Padding repeats the first example, which gives the result a fixed shape.
  const positions = builder.int64(Array.from({ length: rows }, (_, row) => row))
  const indices = builder.add('Mul', [positions, builder.cast(signs, 'int64')])
  const stacked = builder.add('Gather', [emitLoop(builder, body, builder.cast(count, 'int64')), indices])
  const counts = builder.add('Greater', [builder.reshape(signs, [rows, 1]), builder.scalar(0)])
  const gradients = splitColumns(builder, builder.reshape(stacked, [rows, body.size]), body.gradients)
  const sums = emitClippedSums(builder, gradients, counts, clippingNorm)
  return {
    builder,
    rows,
    loss: builder.add('Mul', [count, builder.scalar(0)], {}, 'loss'),
    gradients: new Map(
      trainable.map(({ name, shape }, index) => [name, builder.reshape(sums[index] ?? '', shape)]),
    ),
    uniforms: forward.uniforms.map(({ name, shape }) => ({ name, shape: [rows, ...shape.slice(1)] })),
  }
}

interface Body {
  /** Its only output is one row of `size` values: the vectors of `gradients`, in order. */
  graph: Graph
  size: number
  gradients: Factors[]
  /** Inputs with a value for each example. */
  perExample: string[]
}

async function exampleBody({ forward, loss, output, trainable }: MicroBatch): Promise<Body> {
  const { builder, sampleWeight } = forward
  const perExample = builder.inputs.map(({ name }) => name).filter((name) => !forward.weights.has(name))
  // The weight comes before the clipping, or a weight above 1 would exceed the norm.
  const seeds = new Map([[output, loss.gradient(sampleWeight)]])
  const found = emitBackward(
    forward,
    seeds,
    trainable.map(({ name }) => name),
  )
  const whole = trainable.map(({ name, shape }) => floatValue(requireGradient(found, name), shape))
  const shapes = await inferShapes(prune(builder, whole))
  const gradients = whole.map(({ name, shape }) => factorGradient(builder, name, shape, shapes))
  const size = gradients.flat().reduce((sum, vector) => sum + vector.size, 0)
  const row = builder.add(
    'Concat',
    gradients.flat().map(({ name }) => name),
    { axis: int(1) },
  )
  return { graph: prune(builder, [floatValue(row, [1, size])]), size, gradients, perExample }
}

/** Undoes the body's Concat, for all examples. */
function splitColumns(builder: GraphBuilder, matrix: string, gradients: readonly Factors[]): Factors[] {
  const sizes = gradients.flat().map(({ size }) => size)
  const names = builder.addMultiOutput('Split', [matrix, builder.int64(sizes)], sizes.length, {
    axis: int(1),
  })
  let taken = 0
  const next = ({ size }: Vector): Vector => ({ name: names[taken++] ?? '', size })
  return gradients.map(([first, second]) => (second ? [next(first), next(second)] : [next(first)]))
}

/** Creates a builder that declares the per-example graph's inputs for `rows` examples. */
function batchBuilder({ graph, perExample }: Body, { fusions }: GraphBuilder, rows: number): GraphBuilder {
  const builder = new GraphBuilder(listAllValueNames(graph), fusions)
  for (const { name, type, shape } of graph.inputs) {
    const sizes = perExample.includes(name) ? [rows, ...shape.slice(1)] : shape
    builder.declareInput({ name, type, shape: sizes.map(Number) })
  }
  return builder
}

/** Returns the body's rows, stacked. */
function emitLoop(builder: GraphBuilder, body: Body, count: string): string {
  const stacked = builder.fresh('examples.gradients')
  builder.append({
    op: 'Loop',
    name: 'examples',
    inputs: [count, ''],
    outputs: [stacked],
    attributes: { body: { kind: 'graph', value: loopBody(builder, body) } },
  })
  return stacked
}

function loopBody(builder: GraphBuilder, { graph, perExample }: Body): Graph {
  const [iteration, condition, nextCondition, one, index] = [
    'example',
    'example_goes_on',
    'example_goes_on.next',
    'one',
    'example.index',
  ].map((base) => builder.fresh(base)) as [string, string, string, string, string]
  const names = new Map(perExample.map((name) => [name, builder.fresh(`${name}.example`)]))
  const inner = renameValues(graph, names)
  return {
    inputs: [
      { name: iteration, type: 'int64', shape: [] },
      { name: condition, type: 'bool', shape: [] },
    ],
    outputs: [{ name: nextCondition, type: 'bool', shape: [] }, ...inner.outputs],
    initializers: new Map([...inner.initializers, [one, int64Tensor([1])]]),
    nodes: [
      operator('Identity', [condition], nextCondition),
      operator('Reshape', [iteration, one], index),
      ...[...names].map(([name, example]) => operator('Gather', [name, index], example)),
      ...inner.nodes,
    ],
  }
}
