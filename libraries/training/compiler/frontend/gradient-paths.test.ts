/* Compares operators that run forward only with ONNX Runtime running the original file. */
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compile.ts'
import {
  type Attribute,
  type ElementType,
  floatTensor,
  int,
  int64Tensor,
  ints,
  TENSOR_ARRAYS,
  type TensorValue,
} from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import * as ort from '../../onnx/onnx-runtime.ts'
import { EMPTY_METADATA } from '../../onnx/exporter-metadata.ts'
import { loadSession } from '../../onnx/load-session.ts'
import { publishModel } from '../../onnx/publish.ts'
import { readModel } from '../../onnx/read.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { filled, modelBytes, type ModelParts, node, someNumbers, weight } from '../../testdata/models.ts'
import { findProblems } from './prepare.ts'

const ROWS = 3
const text = (value: string): Attribute => ({ kind: 'string', value })
const floats = (...value: number[]): Attribute => ({ kind: 'floats', value })
const scalar = (value: number): TensorValue => floatTensor([value], [])
const int8 = (shape: number[], ...values: number[]): TensorValue => ({
  type: 'int8',
  shape,
  data: Int8Array.from(values),
})

interface Case extends Pick<ModelParts, 'nodes' | 'initializers' | 'opset'> {
  name: string
  /** Of one sample of x. */
  shape: number[]
  type?: ElementType
  /** The number of elements of h per sample. */
  features: number
}

const CASES: Case[] = [
  {
    name: 'STFT',
    shape: [8, 1],
    features: 18,
    nodes: [node('STFT', ['x', 'step', 'window'], 'h', { onesided: int(1) })],
    initializers: { step: int64Tensor([2], []), window: weight(4) },
  },
  { name: 'DFT of opset 17', shape: [4, 2, 1], features: 16, nodes: [node('DFT', ['x'], 'h')] },
  {
    name: 'antialiased Resize',
    shape: [1, 4, 4],
    features: 4,
    opset: 18,
    nodes: [node('Resize', ['x', '', 'scales'], 'h', { mode: text('linear'), antialias: int(1) })],
    initializers: { scales: floatTensor([1, 1, 0.5, 0.5], [4]) },
  },
  {
    name: 'GridSample of opset 16',
    shape: [2, 2, 2],
    features: 8,
    opset: 16,
    nodes: [node('GridSample', ['x', 'x'], 'h', { mode: text('bicubic') })],
  },
  {
    name: "MaxPool's indices",
    shape: [1, 4],
    features: 2,
    nodes: [
      {
        ...node('MaxPool', ['x'], '', { kernel_shape: ints([2]), strides: ints([2]) }),
        outputs: ['top', 'at'],
      },
      node('Mod', ['at', 'four'], 'place'),
      node('Cast', ['place'], 'h', { to: int(1) }),
    ],
    initializers: { four: int64Tensor([4], []) },
  },
  {
    name: 'pooling of a uint8 input',
    shape: [2, 2, 2],
    type: 'uint8',
    features: 2,
    nodes: [
      node('Transpose', ['x'], 'planes', { perm: ints([0, 3, 1, 2]) }),
      node('MaxPool', ['planes'], 'pooled', { kernel_shape: ints([2, 2]), strides: ints([2, 2]) }),
      node('Cast', ['pooled'], 'h', { to: int(1) }),
    ],
  },
  {
    name: 'an int16 input',
    shape: [2],
    type: 'int16',
    features: 2,
    nodes: [node('Cast', ['x'], 'h', { to: int(1) })],
  },
  {
    name: 'int8 weights and activations',
    shape: [2],
    features: 2,
    nodes: [
      node('QuantizeLinear', ['x', 'step', 'zero'], 'q'),
      node('DequantizeLinear', ['q', 'step', 'zero'], 'rounded'),
      node('DequantizeLinear', ['levels', 'steps', 'zeros'], 'matrix', { axis: int(1) }),
      node('MatMul', ['rounded', 'matrix'], 'product'),
      node('QuantizeLinear', ['product', 'steps', 'zeros'], 'r'),
      node('DequantizeLinear', ['r', 'steps', 'zeros'], 'h'),
    ],
    initializers: {
      step: scalar(0.005),
      zero: int8([], -3),
      levels: int8([2, 2], 100, -50, 7, 20),
      steps: floatTensor([0.01, 0.02], [2]),
      zeros: int8([2], 1, -2),
    },
  },
  {
    name: 'an integer product',
    shape: [2],
    type: 'int8',
    features: 2,
    nodes: [node('MatMulInteger', ['x', 'levels'], 'sums'), node('Cast', ['sums'], 'h', { to: int(1) })],
    initializers: { levels: int8([2, 2], 1, -1, 0, 1) },
  },
  {
    name: "scikit-learn's Scaler",
    shape: [2],
    features: 2,
    nodes: [node('ai.onnx.ml.Scaler', ['x'], 'h', { offset: floats(1, 2), scale: floats(3, 4) })],
  },
]

/** Appends a trainable product to the case's nodes. */
function withHead(
  { shape, type = 'float32', features, nodes, initializers, opset = 17 }: Case,
  output = 'y',
): Uint8Array {
  return modelBytes({
    opset,
    output,
    inputs: [{ name: 'x', type, shape: ['batch', ...shape] }],
    nodes: [...nodes, node('Flatten', ['h'], 'flat'), node('MatMul', ['flat', 'head'], 'y')],
    initializers: { ...initializers, head: filled(0, features, 1) },
  })
}

async function run(file: Uint8Array, { shape, type = 'float32' }: Case, values: number[]): Promise<number[]> {
  const session = await loadSession(file)
  const data = new TENSOR_ARRAYS[type](values.length)
  Object.assign(data, values)
  const [output] = Object.values(await session.run({ x: new ort.Tensor(type, data, [ROWS, ...shape]) }))
  await session.release()
  return Array.from(output?.data ?? [], Number)
}

const SETTINGS = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 4 } as const

describe('operators that no gradient passes through', () => {
  it.each(CASES)('trains and publishes a layer after $name', async (given) => {
    const x = someNumbers(ROWS * elementCount(given.shape)).map((each) =>
      given.type ? Math.round(4 + 4 * each) : each,
    )
    const features = await run(withHead(given, 'flat'), given, x)
    const rows = Array.from({ length: ROWS }, (_, row) =>
      features.slice(row * given.features, (row + 1) * given.features),
    )
    const file = withHead(given)
    const compiled = await compileTraining(readModel(file), SETTINGS)
    const trainer = await LocalTrainer.load(compiled)
    const samples = { x: Float32Array.from(x), y: new Float32Array(ROWS).fill(1), count: ROWS }
    const request = {
      parameters: new Float32Array(given.features),
      samples,
      epochs: 1,
      learningRate: 0.5,
      seed: 1,
    }
    const { parameters } = await trainer.trainEpochs(request)
    await trainer.close()

    // From 0, with labels of 1, this step makes each weight the mean of its feature.
    const means = Array.from(
      parameters,
      (_, at) => rows.reduce((sum, row) => sum + (row[at] ?? NaN), 0) / ROWS,
    )
    expect([...parameters]).toEqual(means.map((mean): unknown => expect.closeTo(mean, 5)))
    const published = await publishModel(file, compiled.manifest, new Uint8Array(parameters.buffer))
    const predictions = rows.map((row) => row.reduce((sum, value, at) => sum + value * (means[at] ?? NaN), 0))
    expect(await run(published, given, x)).toEqual(
      predictions.map((each): unknown => expect.closeTo(each, 3)),
    )
  })

  it.each([
    { type: 'uint8', minimum: 0, maximum: 255 },
    { type: 'int16', minimum: -32_768, maximum: 32_767 },
  ] as const)('limits the samples of a $type input to its range', async ({ type, ...range }) => {
    const nodes = [node('Cast', ['x'], 'h', { to: int(1) })]
    const file = withHead({ name: '', shape: [2], type, features: 2, nodes })
    const { manifest } = await compileTraining(readModel(file), SETTINGS)
    expect(manifest.input.integers).toEqual([{ first: 0, count: 2, ...range }])
  })

  it.each([
    { op: 'NonZero', want: /its output size depends on the data/ },
    { op: 'Multinomial', want: /operator without a gradient: Multinomial/ },
  ])('rejects $op', ({ op, want }) => {
    const nodes = [node(op, ['x'], 'found'), node('Cast', ['found'], 'h', { to: int(1) })]
    expect(findProblems(readModel(withHead({ name: '', shape: [2], features: 2, nodes })))).toEqual([
      expect.stringMatching(want),
    ])
  })

  it('names the opset to export with if an operator is newer than the compiled graphs', async () => {
    const nodes = [
      node('RotaryEmbedding', ['x', 'turn', 'turn'], 'h'),
      node('Slice', ['x', 'a', 'b', 'c'], 'half'),
      node('Squeeze', ['half', 'b'], 'turn'),
    ]
    const initializers = { a: int64Tensor([0]), b: int64Tensor([1]), c: int64Tensor([3]) }
    const ordered = [...nodes.slice(1), ...nodes.slice(0, 1)]
    const file = withHead({
      name: '',
      shape: [1, 2, 2],
      features: 4,
      opset: 23,
      nodes: ordered,
      initializers,
    })
    await expect(compileTraining(readModel(file), SETTINGS)).rejects.toThrow(
      /export it with opset_version=21 or lower/,
    )
  })
})

describe('an operator without a gradient after trainable parameters', () => {
  const parts = (middle: ModelParts['nodes']): ModelParts => ({
    nodes: [
      node('Gemm', ['x', 'net.body.0.weight', 'net.body.0.bias'], 'a'),
      node('MatMul', ['a', 'mix'], 'b'),
      ...middle,
      node('MatMul', ['c', 'net.head.weight'], 'y'),
    ],
    initializers: {
      'net.body.0.weight': weight(3, 3),
      'net.body.0.bias': weight(3),
      mix: weight(3, 3),
      'net.head.weight': weight(3, 1),
      step: scalar(0.1),
    },
  })

  it.each([
    { name: 'LpNormalization', middle: [node('LpNormalization', ['b'], 'c')] },
    {
      name: 'quantization',
      middle: [node('QuantizeLinear', ['b', 'step'], 'q'), node('DequantizeLinear', ['q', 'step'], 'c')],
    },
  ])('names the frozenParameters that make $name trainable', async ({ middle }) => {
    const model = readModel(modelBytes(parts(middle)))
    expect(findProblems(model).at(-1)).toMatch(/by adding \["net\.body\.\*", "mix"\] to frozenParameters$/)
    const { manifest } = await compileTraining(model, { ...SETTINGS, frozen: ['net.body.*', 'mix'] })
    expect(manifest.parameters.map(({ name }) => name)).toEqual(['net.head.weight'])
  })

  it('suggests no freezing that would leave nothing to train', () => {
    const nodes = [node('MatMul', ['x', 'w'], 'a'), node('LpNormalization', ['a'], 'y')]
    const model = readModel(modelBytes({ nodes, initializers: { w: weight(3, 3) } }))
    expect(findProblems(model)).toEqual([expect.not.stringContaining('frozenParameters')])
  })

  it("does not silently fix a parameter that is the operator's own input", () => {
    const model = readModel(withHead(CASES[0] as Case))
    const metadata = { ...EMPTY_METADATA, parameters: new Set(['window', 'head']) }
    expect(findProblems({ ...model, metadata })).toEqual([
      expect.stringMatching(/STFT .*\["window"\] to frozenParameters$/),
    ])
  })
})
