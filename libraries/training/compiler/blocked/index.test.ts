/* Compares graphs specialized for this CPU with the portable originals. */
import { fromBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { InferenceSession, Tensor } from '../../onnx/onnx-runtime.ts'
import { describe, expect, it } from 'vitest'

import { GraphBuilder, type Shape } from '../../graph/builder.ts'
import { type Attributes, type Graph, int, ints, type Node, type ValueInfo } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { Random } from '../../random.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import { getChannelBlockSize } from './block-size.ts'
import { specializeForCpu } from './index.ts'

interface Case {
  name: string
  x: Shape
  w: Shape
  bias?: boolean
  attributes?: Attributes
}

const pads = ints([1, 1, 1, 1])
const CASES: Case[] = [
  { name: 'blocks of channels', x: [2, 16, 7, 5], w: [32, 16, 3, 3], attributes: { pads } },
  { name: 'a bias', x: [3, 32, 6, 6], w: [16, 32, 3, 3], bias: true },
  {
    name: 'stride and dilation',
    x: [2, 16, 9, 9],
    w: [16, 16, 3, 3],
    attributes: { strides: ints([2, 1]), dilations: ints([1, 2]) },
  },
  {
    name: 'padding on one side',
    x: [2, 16, 6, 6],
    w: [16, 16, 2, 3],
    attributes: { pads: ints([0, 2, 1, 0]) },
  },
  {
    name: 'automatic padding',
    x: [2, 16, 7, 7],
    w: [16, 16, 3, 3],
    attributes: { auto_pad: { kind: 'string', value: 'SAME_UPPER' } },
  },
  { name: 'three channels', x: [2, 3, 8, 8], w: [16, 3, 3, 3], attributes: { pads } },
  {
    name: 'depthwise groups',
    x: [2, 32, 6, 6],
    w: [32, 1, 3, 3],
    bias: true,
    attributes: { group: int(32), pads },
  },
]
const UNCHANGED: Case[] = [
  { name: 'a 1×1 kernel', x: [2, 16, 4, 4], w: [16, 16, 1, 1] },
  { name: 'output channels that are not a multiple of the block size', x: [2, 16, 4, 4], w: [20, 16, 3, 3] },
  {
    name: 'input channels above the block size but not a multiple of it',
    x: [2, 20, 4, 4],
    w: [16, 20, 3, 3],
  },
  { name: 'groups of several channels', x: [2, 32, 4, 4], w: [32, 16, 3, 3], attributes: { group: int(2) } },
  { name: 'one spatial dimension', x: [2, 16, 9], w: [16, 16, 3] },
]

describe('specializeForCpu', () => {
  it.each(CASES)('preserves the result of a convolution: $name', async (given) => {
    const graph = convolutionGraph(given)
    expect(await listOperators(graph)).toContain((await hasBlocks()) ? 'com.microsoft.nchwc Conv' : ' Conv')
    expect(await difference(graph)).toBeLessThan(2e-6)
  })

  it.each(UNCHANGED)('leaves the convolution unchanged: $name', async (given) => {
    const file = write(convolutionGraph(given))
    expect(await specializeForCpu(file)).toBe(file)
  })

  it('rewrites a computed weight only if the file declares its shape', async () => {
    const described = doubledWeight()
    const { values: _, ...undeclared } = described
    expect(await listOperators(undeclared)).toContain(' Conv')
    expect(await listOperators(described)).not.toContain((await hasBlocks()) ? ' Conv' : 'none')
    expect(await difference(described)).toBeLessThan(2e-6)
  })

  it('reorders a value only once, even if it has several consumers', async () => {
    const first = convolutionGraph({ name: '', x: [2, 16, 5, 5], w: [16, 16, 3, 3] })
    const again = first.nodes.map((node) => ({ ...node, outputs: ['again'] }))
    const graph = { ...first, nodes: [...first.nodes, ...again], outputs: [{ name: 'y' }, { name: 'again' }] }
    const operators = await listOperators(graph)
    expect(operators.filter((name) => name.endsWith('ReorderInput'))).toHaveLength(
      (await hasBlocks()) ? 1 : 0,
    )
    expect(await difference(graph)).toBeLessThan(2e-6)
  })

  it('rewrites convolutions inside a Loop', async () => {
    const graph = wrapInLoop(
      convolutionGraph({ name: '', x: [2, 16, 5, 5], w: [16, 16, 3, 3], attributes: { pads } }),
    )
    expect(await specializeForCpu(write(graph))).not.toEqual((await hasBlocks()) ? write(graph) : undefined)
    expect(await difference(graph)).toBeLessThan(1e-5)
  })
})

async function hasBlocks(): Promise<boolean> {
  return (await getChannelBlockSize()) !== undefined
}

function convolutionGraph({ x, w, bias = false, attributes = {} }: Case): Graph {
  const inputs = [info('x', x), info('w', w), ...(bias ? [info('b', [w[0] ?? 1])] : [])]
  const names = inputs.map(({ name }) => name)
  const node: Node = { op: 'Conv', name: 'convolution', inputs: names, outputs: ['y'], attributes }
  return { inputs, outputs: [{ name: 'y' }], initializers: new Map(), nodes: [node] }
}

function doubledWeight(): Graph {
  const graph = convolutionGraph({ name: '', x: [2, 16, 5, 5], w: [16, 16, 3, 3] })
  const double: Node = { op: 'Add', name: '', inputs: ['w', 'w'], outputs: ['w2'], attributes: {} }
  const nodes = graph.nodes.map((node) => ({ ...node, inputs: ['x', 'w2'] }))
  return { ...graph, nodes: [double, ...nodes], values: [info('w2', [16, 16, 3, 3])] }
}

/** Wraps the convolution in a Loop that applies it three times. */
function wrapInLoop(graph: Graph): Graph {
  const builder = new GraphBuilder(['x', 'w', 'y'])
  const count = builder.constant({ type: 'int64', shape: [], data: BigInt64Array.of(3n) })
  const body: Graph = {
    inputs: [
      { name: 'i', type: 'int64', shape: [] },
      { name: 'on', type: 'bool', shape: [] },
      info('x1', [2, 16, 5, 5]),
      info('w1', [16, 16, 3, 3]),
    ],
    outputs: [{ name: 'on1' }, { name: 'y1' }, { name: 'w2' }],
    initializers: new Map(),
    nodes: [
      ...graph.nodes.map((node) => ({ ...node, inputs: ['x1', 'w1'], outputs: ['y1'] })),
      { op: 'Identity', name: '', inputs: ['on'], outputs: ['on1'], attributes: {} },
      { op: 'Identity', name: '', inputs: ['w1'], outputs: ['w2'], attributes: {} },
    ],
  }
  const loop: Node = {
    op: 'Loop',
    name: '',
    inputs: [count, '', 'x', 'w'],
    outputs: ['y', 'w3'],
    attributes: { body: { kind: 'graph', value: body } },
  }
  return { ...graph, initializers: builder.initializers, nodes: [loop] }
}

function info(name: string, shape: Shape): ValueInfo {
  return { name, type: 'float32', shape }
}

function write(graph: Graph): Uint8Array {
  return writeModel(graph, 'test', COMPILED_OPSET)
}

/** Lists the domain and operator of each node in the specialized graph. */
async function listOperators(graph: Graph): Promise<string[]> {
  const model = fromBinary(ModelProtoSchema, await specializeForCpu(write(graph)))
  return (model.graph?.node ?? []).map(({ domain, opType }) => `${domain} ${opType}`)
}

/** Returns the largest difference between the two graphs' outputs, divided by the largest output value. */
async function difference(graph: Graph): Promise<number> {
  const random = new Random(1, 0)
  const feeds = Object.fromEntries(
    graph.inputs.map(({ name, shape }) => {
      const sizes = shape.map(Number)
      const data = Float32Array.from({ length: elementCount(sizes) }, () => random.below(2001) / 1000 - 1)
      return [name, new Tensor('float32', data, sizes)]
    }),
  )
  const file = write(graph)
  const plain = await run(file, feeds)
  const fitted = await run(await specializeForCpu(file), feeds)
  const differences = plain.map((value, index) => Math.abs(value - (fitted[index] ?? NaN)))
  return Math.max(...differences) / Math.max(...plain.map(Math.abs))
}

async function run(file: Uint8Array, feeds: Record<string, Tensor>): Promise<number[]> {
  const session = await InferenceSession.create(file, { intraOpNumThreads: 1, logSeverityLevel: 3 })
  const outputs = await session.run(feeds)
  await session.release()
  return Object.values(outputs).flatMap(({ data }) => Array.from(data, Number))
}
