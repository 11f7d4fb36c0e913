/* An unrolled loop must give the same output as ONNX Runtime running the original Loop. */
import { toBinary } from '@bufbuild/protobuf'
import { InferenceSession, Tensor } from './onnx-runtime.ts'
import { ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import {
  type Graph,
  int,
  int64Tensor,
  ints,
  type Node,
  type TensorValue,
  type ValueInfo,
} from '../graph/graph.ts'
import { decodeAndUnroll, readModel } from './read.ts'
import { findProblems } from '../compiler/frontend/prepare.ts'
import { filled, modelBytes, type ModelParts, node, someNumbers, weight } from '../testdata/models.ts'

const TRUE: TensorValue = { type: 'bool', shape: [], data: Uint8Array.of(1) }
const number = (value: number): TensorValue => int64Tensor([value], [])
const scalar = (name: string, type: ValueInfo['type']): ValueInfo => ({ name, type, shape: [] })

/** Loop body h ← tanh(h · w + b), with h as a scan output. `conditionNodes` compute the condition `next`. */
function recurrence(conditionNodes: Node[]): Graph {
  return {
    inputs: [scalar('i', 'int64'), scalar('c', 'bool'), { name: 'h', type: 'float32', shape: ['batch', 3] }],
    outputs: [{ name: 'next' }, { name: 'new' }, { name: 'row' }],
    initializers: new Map([['two', number(2)]]),
    nodes: [
      ...conditionNodes,
      node('MatMul', ['h', 'w'], 'product'),
      node('Add', ['product', 'b'], 'sum'),
      node('Tanh', ['sum'], 'new'),
      node('Identity', ['new'], 'row'),
    ],
  }
}

function buildLoopModel(
  count: string,
  body: Graph,
  initializers: Record<string, TensorValue> = {},
): ModelParts {
  const loop: Node = {
    ...node('Loop', [count, 'start', 'x'], ''),
    outputs: ['last', 'rows'],
    attributes: { body: { kind: 'graph', value: body } },
  }
  const axes = int64Tensor([0])
  return {
    nodes: [
      loop,
      node('ReduceSum', ['rows', 'axes'], 'total', { keepdims: int(0) }),
      node('Add', ['last', 'total'], 'y'),
    ],
    initializers: { start: TRUE, axes, w: weight(3, 3), b: filled(0, 3), four: number(4), ...initializers },
    opset: 18,
  }
}

const ALWAYS = [node('Identity', ['c'], 'next')]
const WHILE_BELOW_TWO = [node('Less', ['i', 'two'], 'next')]
const WHILE_POSITIVE = [
  node('ReduceMax', ['h'], 'largest', { keepdims: int(0) }),
  node('Cast', ['largest'], 'next', { to: int(9) }),
]

/** 0.1 + 0.1 + 0.1 is more than 0.3 in float64 and less in float32. */
const WHILE_SHORT = [
  node('Cast', ['i'], 'steps', { to: int(1) }),
  node('Mul', ['steps', 'tenth'], 'time'),
  node('Less', ['time', 'end'], 'next'),
]
const seconds = (value: number): TensorValue => ({ ...filled(value, 1), shape: [] })

/** Chains two loops whose bodies use the same names. */
function twice(parts: ModelParts): ModelParts {
  const [loop, ...others] = parts.nodes
  const second = { ...loop!, inputs: ['four', 'start', 'first'] }
  return { ...parts, nodes: [{ ...loop!, outputs: ['first', 'unread'] }, second, ...others] }
}

/** Before opset 13, ReduceSum takes its axes as an attribute. */
function oldForm(parts: ModelParts): ModelParts {
  const nodes = parts.nodes.map((each) =>
    each.op === 'ReduceSum'
      ? { ...each, inputs: ['rows'], attributes: { ...each.attributes, axes: ints([0]) } }
      : each,
  )
  return { ...parts, nodes }
}

const counted = buildLoopModel('four', recurrence(ALWAYS))
const countedByData: ModelParts = {
  ...counted,
  nodes: [node('Size', ['x'], 'size'), ...buildLoopModel('size', recurrence(ALWAYS)).nodes],
}
const constantCount = node('Constant', [], 'five', { value: { kind: 'tensor', value: number(5) } })
const loops = [
  { name: 'with a trip count', parts: counted, products: 4 },
  { name: 'with an exit condition', parts: buildLoopModel('', recurrence(WHILE_BELOW_TWO)), products: 3 },
  { name: 'that follows another loop', parts: twice(counted), products: 8 },
  { name: 'in an old opset', parts: { ...oldForm(counted), opset: 12 }, products: 4 },
  {
    name: 'whose trip count is a Constant node',
    parts: { ...counted, nodes: [constantCount, ...buildLoopModel('five', recurrence(ALWAYS)).nodes] },
    products: 5,
  },
  {
    name: 'with constants in its body',
    parts: buildLoopModel(
      'four',
      recurrence([node('Constant', [], 'unused', { value_int: int(1) }), ...ALWAYS]),
    ),
    products: 4,
  },
]

async function run(bytes: Uint8Array): Promise<number[]> {
  const session = await InferenceSession.create(bytes, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  const { y } = await session.run({ x: new Tensor('float32', Float32Array.from(someNumbers(6)), [2, 3]) })
  await session.release()
  return Array.from(y?.data as Float32Array)
}

describe('loop unrolling', () => {
  it.each(loops)('preserves the output of a loop ($name)', async ({ parts, products }) => {
    const bytes = modelBytes(parts)
    const plain = decodeAndUnroll(bytes)
    const operators = plain.graph?.node.map(({ opType }) => opType) ?? []

    expect(operators).not.toContain('Loop')
    expect(operators.filter((op) => op === 'MatMul')).toHaveLength(products)
    expect(await run(toBinary(ModelProtoSchema, plain))).toEqual(await run(bytes))
  })

  it.each([
    { name: 'in the outer graph', parts: counted },
    { name: 'with one element', parts: buildLoopModel('four', recurrence(ALWAYS), { b: filled(0, 1) }) },
    {
      name: 'in the loop body',
      parts: buildLoopModel('four', {
        ...recurrence(ALWAYS),
        initializers: new Map([
          ['two', number(2)],
          ['b', filled(0, 3)],
        ]),
      }),
    },
  ])('shares an all-zero weight across iterations ($name)', async ({ parts }) => {
    const { manifest } = await compileTraining(readModel(modelBytes(parts)), {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 2,
    })
    expect(manifest.parameters.map(({ name }) => name[0]).sort()).toEqual(['b', 'w'])
  })

  it.each([
    {
      name: 'whose exit condition depends on the data',
      parts: buildLoopModel('four', recurrence(WHILE_POSITIVE)),
    },
    { name: 'whose trip count is not a constant', parts: countedByData },
    {
      name: 'whose exit condition depends on floating-point rounding',
      parts: buildLoopModel('', recurrence(WHILE_SHORT), { tenth: seconds(0.1), end: seconds(0.3) }),
    },
  ])('rejects an unsupported loop ($name)', ({ parts }) => {
    const [first, ...others] = findProblems(readModel(modelBytes(parts)))
    expect(first).toMatch(/^Loop .*"body" is a subgraph; only loops with a static iteration count/)
    expect(others).toEqual([
      'the model has no parameter to train: no float32 initializer is used as a weight',
    ])
  })

  it.each([
    { name: 'an infinite loop', body: recurrence(ALWAYS) },
    {
      name: 'an infinite loop with an empty body',
      body: {
        ...recurrence([]),
        nodes: [],
        outputs: [{ name: 'c' }, ...Array.from({ length: 99 }, () => ({ name: 'h' }))],
      },
    },
  ])('rejects $name', ({ body }) => {
    expect(() => readModel(modelBytes(buildLoopModel('', body)))).toThrow(/loops have more than 20000 nodes/)
  })
})
