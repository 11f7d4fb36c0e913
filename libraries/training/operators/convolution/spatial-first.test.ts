/*
 * Compares the outputs and gradients of spatial-first operators with those of the native operators. Also tests the
 * passes that remove transposes between spatial-first operators.
 */
import { InferenceSession, Tensor } from '../../onnx/onnx-runtime.ts'
import { describe, expect, it } from 'vitest'

import { GraphBuilder, type Shape } from '../../graph/builder.ts'
import { type Graph, ints, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { optimizeGraph, PASSES } from '../../compiler/passes/index.ts'
import { Random } from '../../random.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import { toSpatialFirst, toBatchFirst } from './spatial-first.ts'
import { Winograd, shouldUseWinograd } from './winograd.ts'

describe('Winograd convolution', () => {
  const table = [
    {
      name: 'on a square image',
      batch: 3,
      inputs: [8, 8],
      before: [2, 2],
      outputs: [8, 8],
      channels: 32,
      made: 33,
    },
    {
      name: 'without padding',
      batch: 2,
      inputs: [12, 14],
      before: [0, 0],
      outputs: [8, 10],
      channels: 32,
      made: 32,
    },
    {
      name: 'with the batch split into chunks',
      batch: 23,
      inputs: [14, 14],
      before: [2, 2],
      outputs: [14, 14],
      channels: 32,
      made: 64,
    },
    {
      name: 'with asymmetric padding',
      batch: 2,
      inputs: [9, 8],
      before: [1, 3],
      outputs: [8, 10],
      channels: 40,
      made: 32,
    },
  ]
  it.each(table)('matches the output and gradients of Conv ($name)', async (shapes) => {
    const { batch, inputs, before, outputs, channels, made } = shapes
    const kernel = [made, channels, 5, 5]
    expect(shouldUseWinograd({ outputs, kernel })).toBe(true)
    const x = [batch, channels, ...inputs]
    const w = kernel
    const dy = [batch, made, ...outputs]
    const values = { x: numbers(x, 1), w: numbers(w, 2), dy: numbers(dy, 3) }
    const fast = await run({ x, w, dy }, values, (builder) => {
      const winograd = new Winograd({ builder, inputs, outputs, before, batch, kernel })
      const forward = winograd.forward(toSpatialFirst(builder, 'x'), 'w')
      const gradients = winograd.backward(toSpatialFirst(builder, 'dy'), forward)
      return [toBatchFirst(builder, forward.y), toBatchFirst(builder, gradients.x()), gradients.w()]
    })
    const plain = await run({ x, w, dy }, values, (builder) => plainConvolution(builder, shapes))
    for (const [index, want] of plain.entries()) expect(distance(fast[index] ?? [], want)).toBeLessThan(5e-6)
  })

  it('is not used for kernels and images where it would be slower', () => {
    expect(shouldUseWinograd({ outputs: [14, 14], kernel: [64, 32, 3, 3] })).toBe(false)
    expect(shouldUseWinograd({ outputs: [13, 14], kernel: [64, 32, 5, 5] })).toBe(false)
    expect(shouldUseWinograd({ outputs: [14, 14], kernel: [64, 8, 5, 5] })).toBe(false)
  })
})

describe('transpose and duplicate elimination', () => {
  it('removes transposes between elementwise operators and keeps results bit-identical', async () => {
    const builder = new GraphBuilder([])
    for (const name of ['a', 'b']) builder.input(name, [2, 3, 4, 5])
    const a = toSpatialFirst(builder, 'a')
    const b = toSpatialFirst(builder, 'b')
    const sum = builder.add('Relu', [
      builder.add('Add', [toBatchFirst(builder, a), toBatchFirst(builder, b)]),
    ])
    const twice = builder.add('Mul', [sum, builder.scalar(2)])
    const again = builder.add('Relu', [
      builder.add('Add', [toBatchFirst(builder, a), toBatchFirst(builder, b)]),
    ])
    const y = builder.add('Sub', [twice, again])
    const outputs = [{ name: y }]
    const graph: Graph = {
      inputs: builder.inputs,
      outputs,
      initializers: builder.initializers,
      nodes: builder.nodes,
    }
    const optimizedGraph = optimizeGraph(graph)
    expect(operators(optimizedGraph)).toEqual(['Add', 'Relu', 'Mul', 'Sub'])
    const values = { a: numbers([2, 3, 4, 5], 1), b: numbers([2, 3, 4, 5], 2) }
    const want = await runGraph(graph, values, { a: [2, 3, 4, 5], b: [2, 3, 4, 5] })
    for (const pass of [...Object.values(PASSES), optimizeGraph]) {
      expect(await runGraph(pass(graph), values, { a: [2, 3, 4, 5], b: [2, 3, 4, 5] })).toEqual(want)
    }
  })

  it('moves a transpose past an elementwise operator', () => {
    const builder = new GraphBuilder([])
    builder.input('a', [2, 3, 4, 5])
    const y = builder.add('MatMul', [builder.add('Exp', [toSpatialFirst(builder, 'a')]), builder.scalar(1)])
    const outputs = [{ name: y }]
    const graph = {
      inputs: builder.inputs,
      outputs,
      initializers: builder.initializers,
      nodes: builder.nodes,
    }
    expect(operators(optimizeGraph(graph))).toEqual(['Exp', 'Transpose', 'MatMul'])
  })

  const mixed = [
    {
      name: 'transposes the other input if the output would be transposed back',
      shape: [2, 3, 4, 5],
      turned: true,
    },
    { name: 'does not transpose an input of a different rank', shape: [4, 5], turned: false },
  ]
  it.each(mixed)('$name', async ({ shape, turned }) => {
    const builder = new GraphBuilder([])
    builder.input('a', [4, 5, 2, 3])
    builder.input('b', [elementCount(shape)])
    const sum = builder.add('Add', [
      toBatchFirst(builder, builder.add('Exp', ['a'])),
      builder.reshape('b', shape),
    ])
    const y = builder.add('Exp', [toSpatialFirst(builder, sum)])
    const outputs = [{ name: y }]
    const graph = {
      inputs: builder.inputs,
      outputs,
      initializers: builder.initializers,
      nodes: builder.nodes,
    }
    const transpositions = operators(optimizeGraph(graph)).filter((op) => op === 'Transpose')
    expect(transpositions.length).toBe(turned ? 1 : 2)
    const shapes = { a: [4, 5, 2, 3], b: [elementCount(shape)] }
    const values = { a: numbers(shapes.a, 1), b: numbers(shapes.b, 2) }
    expect(await runGraph(optimizeGraph(graph), values, shapes)).toEqual(
      await runGraph(graph, values, shapes),
    )
  })

  it('keeps the names of graph outputs', () => {
    const builder = new GraphBuilder([])
    builder.input('a', [2, 3, 4, 5])
    const same = [builder.add('Exp', ['a']), builder.add('Exp', ['a'])]
    const back = toBatchFirst(builder, toSpatialFirst(builder, 'a'))
    const outputs = [...same, back].map((name) => ({ name }))
    const graph = {
      inputs: builder.inputs,
      outputs,
      initializers: builder.initializers,
      nodes: builder.nodes,
    }
    const made = optimizeGraph(graph).nodes.flatMap((node: Node) => node.outputs)
    for (const { name } of outputs) expect(made).toContain(name)
  })
})

const operators = (graph: Graph): string[] => graph.nodes.map(({ op }) => op)

interface Shapes {
  inputs: Shape
  outputs: Shape
  before: Shape
}

/** The reference, using native operators. The weight gradient is the convolution of x with dy. */
function plainConvolution(builder: GraphBuilder, { inputs, outputs, before }: Shapes): string[] {
  const after = inputs.map((size, axis) => (outputs[axis] ?? 0) + 4 - size - (before[axis] ?? 0))
  const pads = { pads: ints([...before, ...after]) }
  const swap = { perm: ints([1, 0, 2, 3]) }
  const data = builder.add('Transpose', ['x'], swap)
  const w = builder.add('Conv', [data, builder.add('Transpose', ['dy'], swap)], pads)
  return [
    builder.add('Conv', ['x', 'w'], pads),
    builder.add('ConvTranspose', ['dy', 'w'], pads),
    builder.add('Transpose', [w], swap),
  ]
}

async function run(
  shapes: Record<string, Shape>,
  values: Record<string, Float32Array>,
  build: (builder: GraphBuilder) => string[],
): Promise<number[][]> {
  const builder = new GraphBuilder([])
  for (const [name, shape] of Object.entries(shapes)) builder.input(name, shape)
  const outputs = build(builder).map((name) => ({ name }))
  const { inputs, initializers, nodes } = builder
  return runGraph({ inputs, outputs, initializers, nodes }, values, shapes)
}

async function runGraph(
  graph: Graph,
  values: Record<string, Float32Array>,
  shapes: Record<string, Shape>,
): Promise<number[][]> {
  const session = await InferenceSession.create(writeModel(graph, 'test', COMPILED_OPSET), {
    intraOpNumThreads: 1,
  })
  const feeds = Object.entries(values).map(
    ([name, data]) => [name, new Tensor(data, shapes[name] ?? [])] as const,
  )
  const results = await session.run(Object.fromEntries(feeds))
  await session.release()
  return graph.outputs.map(({ name }) => Array.from(results[name]?.data ?? [], Number))
}

function numbers(shape: Shape, seed: number): Float32Array {
  const values = new Float32Array(elementCount(shape))
  new Random(seed).fillUniform(values)
  return values.map((value) => value - 0.5)
}

/** Returns the largest difference divided by the largest element. */
function distance(got: readonly number[], want: readonly number[]): number {
  expect(got.length).toBe(want.length)
  const [worst, largest] = want.reduce(
    ([a, b], value, index) => [
      Math.max(a, Math.abs((got[index] ?? NaN) - value)),
      Math.max(b, Math.abs(value)),
    ],
    [0, 0],
  )
  return worst / largest
}
