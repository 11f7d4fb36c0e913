// Exporters deduplicate equal values. Layers that merely start as copies must be trained separately, and a parameter
// that is really used twice must stay tied.
import { describe, expect, it } from 'vitest'

import { type ExporterMetadata, EMPTY_METADATA } from '../../onnx/exporter-metadata.ts'
import { floatTensor, int64Tensor, type Node, type TensorValue } from '../../graph/graph.ts'
import { type Model, readModel } from '../../onnx/read.ts'
import { prepareModel } from './prepare.ts'
import { filled, modelBytes, node, weight, x } from '../../testdata/models.ts'

function model(
  nodes: Node[],
  initializers: Record<string, TensorValue>,
  notes: Partial<ExporterMetadata>,
): Model {
  const bytes = modelBytes({ inputs: [x('batch', 2, 3)], nodes, initializers })
  const read = readModel(bytes)
  return { ...read, metadata: { ...EMPTY_METADATA, layers: read.metadata.layers, ...notes } }
}

/** Lists, for each parameter, the nodes that use it. */
function listConsumers(subject: Model): string[][] {
  const { parameters, nodes } = prepareModel(subject)
  return parameters.map(({ name }) =>
    nodes
      .filter(({ op, inputs }) => op !== 'Identity' && inputs.includes(name))
      .flatMap(({ outputs }) => outputs),
  )
}

/** A linear layer (MatMul and Add) with node names in the style of PyTorch's older exporter. */
function linear(layer: string, input: string, [matrix, bias]: [string, string]): Node[] {
  const product = { ...node('MatMul', [input, matrix], `${layer}*`), name: `/${layer}/MatMul` }
  return [product, { ...node('Add', [product.outputs[0] ?? '', bias], layer), name: `/${layer}/Add` }]
}

const identity = (from: string, to: string): Node => node('Identity', [from], to)
const last = (from: string): Node => node('Relu', [from], 'y')

describe("tied parameters from PyTorch's older exporter", () => {
  const notes = { keepsNames: true }

  it('unties a layer that starts as a copy of another', () => {
    const subject = model(
      [
        identity('a.bias', 'b.bias'),
        identity('onnx::MatMul_1', 'onnx::MatMul_2'),
        ...linear('a', 'x', ['onnx::MatMul_1', 'a.bias']),
        ...linear('b', 'a', ['onnx::MatMul_2', 'b.bias']),
        last('b'),
      ],
      { 'onnx::MatMul_1': weight(3, 3), 'a.bias': weight(3) },
      notes,
    )
    expect(listConsumers(subject)).toEqual([['a*'], ['b*'], ['a'], ['b']])
  })

  it('keeps a weight tied between two layers whose biases differ', () => {
    const subject = model(
      [
        identity('onnx::MatMul_1', 'onnx::MatMul_2'),
        ...linear('a', 'x', ['onnx::MatMul_1', 'a.bias']),
        ...linear('b', 'a', ['onnx::MatMul_2', 'b.bias']),
        last('b'),
      ],
      { 'onnx::MatMul_1': weight(3, 3), 'a.bias': weight(3), 'b.bias': filled(0.5, 3) },
      notes,
    )
    expect(listConsumers(subject)).toEqual([['a*', 'b*'], ['a'], ['b']])
  })

  it('ties a shared weight within each copy of a block, but not across the copies', () => {
    const subject = model(
      [
        identity('0.a.bias', '1.a.bias'),
        identity('0.b.bias', '1.b.bias'),
        ...['2', '3', '4'].map((end) => identity('onnx::MatMul_1', `onnx::MatMul_${end}`)),
        ...linear('0.a', 'x', ['onnx::MatMul_1', '0.a.bias']),
        ...linear('0.b', '0.a', ['onnx::MatMul_2', '0.b.bias']),
        ...linear('1.a', '0.b', ['onnx::MatMul_3', '1.a.bias']),
        ...linear('1.b', '1.a', ['onnx::MatMul_4', '1.b.bias']),
        last('1.b'),
      ],
      { 'onnx::MatMul_1': weight(3, 3), '0.a.bias': weight(3), '0.b.bias': floatTensor([3, 2, 1], [3]) },
      notes,
    )
    expect(listConsumers(subject).slice(0, 2)).toEqual([
      ['0.a*', '0.b*'],
      ['1.a*', '1.b*'],
    ])
  })

  it('keeps one weight and one bias for a layer that is called twice, even if the bias is zero', () => {
    const subject = model(
      [
        identity('onnx::MatMul_1', 'onnx::MatMul_2'),
        ...linear('a', 'x', ['onnx::MatMul_1', 'a.bias']),
        ...linear('a_1', 'a', ['onnx::MatMul_2', 'a.bias']),
        last('a_1'),
      ],
      { 'onnx::MatMul_1': weight(3, 3), 'a.bias': filled(0, 3) },
      notes,
    )
    expect(listConsumers(subject)).toEqual([
      ['a*', 'a_1*'],
      ['a', 'a_1'],
    ])
  })
})

describe("tied parameters from PyTorch's newer exporter", () => {
  const nodes = [
    ...linear('a', 'x', ['val_0', 'a.bias']),
    ...linear('b', 'a', ['val_0', 'a.bias']),
    last('b'),
  ]
  const initializers = { val_0: weight(3, 3), 'a.bias': filled(0, 3) }
  const first = ['a.weight', 'a.bias']
  const operands = (second: string[]): Partial<ExporterMetadata> => ({
    parameters: new Set([...first, ...second]),
    foldedFrom: new Map([['val_0', ['a.weight']]]),
    operands: new Map(Object.entries({ 'a*': first, a: first, 'b*': second, b: second })),
  })

  it('unties layers that have separate parameters in the framework', () => {
    expect(listConsumers(model(nodes, initializers, operands(['b.weight', 'b.bias'])))).toEqual([
      ['a*'],
      ['b*'],
      ['a'],
      ['b'],
    ])
  })

  it('keeps layers tied if they share parameters in the framework', () => {
    expect(listConsumers(model(nodes, initializers, operands(first)))).toEqual([
      ['a*', 'b*'],
      ['a', 'b'],
    ])
  })

  it('separates a learned scalar from a formula constant that has the same value', () => {
    const formula = [node('Mul', ['x', 'scale'], 'h'), node('Add', ['h', 'scale'], 'y')]
    const notes = {
      parameters: new Set(['scale']),
      operands: new Map(Object.entries({ h: [], y: ['scale'] })),
    }
    const subject = model(formula, { scale: floatTensor([0.5], []) }, notes)
    expect(listConsumers(subject)).toEqual([['y']])
    expect(prepareModel(subject).constants).toEqual(new Set(['scale']))
  })

  it('unties only uniformly filled initializers if the file has no operand metadata', () => {
    expect(listConsumers(model(nodes, initializers, {}))).toEqual([['a*', 'b*'], ['a'], ['b']])
  })

  it('unties biases that contain only 0 and 1, like those of an untrained TensorFlow LSTM', () => {
    const parts = { ...initializers, 'a.bias': floatTensor([0, 1, 0], [3]) }
    expect(listConsumers(model(nodes, parts, {}))).toEqual([['a*', 'b*'], ['a'], ['b']])
  })
})

describe('a zero bias that is read through Slices', () => {
  const half = (name: string, layer: string): Node => ({
    ...node('Slice', ['bias', 'zero', 'three', 'zero'], name),
    name: `/${layer}/${name}`,
  })
  const nodes = (other: string): Node[] => [
    half('one', 'a'),
    half('two', other),
    node('Add', ['x', 'one'], 'h'),
    node('Add', ['h', 'two'], 'y'),
  ]
  const initializers = { bias: filled(0, 6), zero: int64Tensor([0]), three: int64Tensor([3]) }

  it('stays one parameter if the Slices are in one layer', () => {
    expect(listConsumers(model(nodes('a'), initializers, {}))).toEqual([['one', 'two']])
  })

  it('becomes two parameters if the Slices are in two layers', () => {
    expect(listConsumers(model(nodes('b'), initializers, {}))).toEqual([['one'], ['two']])
  })
})
