// Patterns match the framework's parameter names, regardless of how the exporter named the initializers.
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import { EMPTY_METADATA } from './exporter-metadata.ts'
import { summarizeNames } from './framework-names.ts'
import { int, type Node } from '../graph/graph.ts'
import { type Model, readModel } from './read.ts'
import { compilePersonalized } from '../compiler/personalization.ts'
import { filled, modelBytes, type ModelParts, node, weight, x } from '../testdata/models.ts'

const CONFIGURATION = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 2,
} as const

const named = (name: string, each: Node): Node => ({ ...each, name })

/** A two-layer body and a head, with exporter-style names. */
function classifier(names: { first: string; second: string; nodes: string[] }): ModelParts {
  const [first = '', second = '', head = ''] = names.nodes
  return {
    inputs: [x('batch', 5, 3)],
    nodes: [
      named(`${first}/MatMul`, node('MatMul', ['x', names.first], 'm')),
      named(`${first}/Add`, node('Add', ['m', 'body.0.bias'], 'h')),
      named(`${second}/MatMul`, node('MatMul', ['h', names.second], 'n')),
      named(`${head}/MatMul`, node('MatMul', ['n', 'head.weight'], 'y')),
    ],
    initializers: {
      [names.first]: weight(3, 4),
      'body.0.bias': weight(4),
      [names.second]: weight(4, 4),
      'head.weight': weight(4, 2),
    },
  }
}

const script = readModel(
  modelBytes(
    classifier({
      first: 'onnx::MatMul_17',
      second: 'onnx::MatMul_18',
      nodes: ['/body/body.0', '/body/body.1', '/head'],
    }),
  ),
)

const dynamo: Model = {
  ...readModel(modelBytes(classifier({ first: 'val_0', second: 'val_2', nodes: ['', '', ''] }))),
  metadata: {
    ...EMPTY_METADATA,
    foldedFrom: new Map([['val_0', ['body.0.weight', 'val_1']]]),
    layers: new Map([
      ['m', 'body.0'],
      ['n', 'body.1'],
    ]),
  },
}

async function listTrainable(model: Model, frozen: string[]): Promise<string[]> {
  const { manifest } = await compileTraining(model, { ...CONFIGURATION, frozen })
  return manifest.parameters.map(({ name }) => name)
}

describe.each([
  { exporter: 'TorchScript', model: script, second: 'onnx::MatMul_18' },
  { exporter: 'dynamo', model: dynamo, second: 'val_2' },
])('parameter patterns with the $exporter exporter', ({ model, second }) => {
  it('freezes a whole layer, including parameters that the exporter renamed', async () => {
    expect(await listTrainable(model, ['body.*'])).toEqual(['head.weight'])
    expect(await listTrainable(model, ['body.0.*'])).toEqual([second, 'head.weight'])
    expect(await listTrainable(model, ['*.weight', second])).toEqual(['body.0.bias'])
  })

  it('lists the valid names when it rejects a pattern that matches nothing', async () => {
    await expect(listTrainable(model, ['trunk.*'])).rejects.toThrow(
      'frozen: "trunk.*" matches no initializer; the model has "body.0.weight", "body.0.bias", "body.1.weight", "head.weight"',
    )
  })

  it('keeps a whole layer local to the node', async () => {
    const { shared } = await compilePersonalized(model, CONFIGURATION, {
      type: 'LocalParameters',
      names: ['body.*'],
    })
    const local = shared.manifest.parameters.filter((parameter) => parameter.local)
    expect(local.map(({ shape }) => shape)).toEqual([[3, 4], [4], [4, 4]])
  })

  it('reports the frozen tensors and warns if a layer is only partly frozen', async () => {
    const { report } = await compileTraining(model, { ...CONFIGURATION, frozen: ['*.bias'] })
    expect(report.frozen).toEqual([{ pattern: '*.bias', tensors: 1, elements: 4 }])
    expect(report.hints).toEqual(['some layers are only partly frozen; still trainable: "body.0.weight"'])
    expect(report.parameters[0]).toMatchObject({ knownAs: 'body.0.weight', kind: 'trained' })
  })
})

it("finds a TensorFlow weight's layer from the other inputs of its node", async () => {
  const conv = (inputs: string[], name: string) => named(name, node('Conv', inputs, `${name}:0`))
  const model = readModel(
    modelBytes({
      inputs: [x('batch', 1, 4)],
      nodes: [
        conv(['x', 'const_fold_opt__171', 'net/depthwise/Squeeze:0'], 'Conv__126'),
        conv(['Conv__126:0', 'net/conv/ReadVariableOp:0'], 'net/conv/Conv2D'),
      ],
      initializers: {
        const_fold_opt__171: weight(2, 1, 3),
        'net/depthwise/Squeeze:0': weight(2),
        'net/conv/ReadVariableOp:0': weight(1, 2, 1),
      },
      output: 'net/conv/Conv2D:0',
    }),
  )
  expect(await listTrainable(model, ['net/depthwise/*'])).toEqual(['net/conv/ReadVariableOp:0'])
})

it('matches a bias that PaddlePaddle exported as a separate Add', async () => {
  const nodes = [
    node('Conv', ['x', 'conv2d_0.w_0'], 'c'),
    node('Add', ['c', 'p2o.pd_op.reshape.0.0'], 'h'),
    node('Conv', ['h', 'conv2d_1.w_0'], 'y'),
  ]
  const initializers = {
    'conv2d_0.w_0': weight(2, 1, 3),
    'p2o.pd_op.reshape.0.0': weight(1, 2, 1),
    'conv2d_1.w_0': weight(1, 2, 1),
  }
  const model = readModel(modelBytes({ inputs: [x('batch', 1, 4)], nodes, initializers }))
  expect(await listTrainable(model, ['conv2d_0.*'])).toEqual(['conv2d_1.w_0'])
})

it('freezes only the matching layer when the exporter deduplicated equal weights', async () => {
  const parts: ModelParts = {
    nodes: [
      node('Identity', ['body.bias'], 'head.bias'),
      named('/body/Gemm', node('Gemm', ['x', 'body.weight', 'body.bias'], 'h', { transB: int(1) })),
      named('/head/Gemm', node('Gemm', ['h', 'head.weight', 'head.bias'], 'y', { transB: int(1) })),
    ],
    initializers: { 'body.weight': weight(3, 3), 'head.weight': weight(3, 3), 'body.bias': filled(0, 3) },
  }
  const model = readModel(modelBytes(parts))
  expect(await listTrainable(model, ['body.*'])).toEqual(['head.weight', 'body.bias.2.2'])
  // An initializer's exact name matches every parameter stored in it.
  expect(await listTrainable(model, ['body.bias'])).toEqual(['body.weight', 'head.weight'])
})

it('matches a tied weight by the name of either layer', async () => {
  const nodes = [
    node('MatMul', ['x', 'head.weight'], 'h'),
    node('MatMul', ['h', 'w'], 'g'),
    node('MatMul', ['g', 'head.weight'], 'y'),
  ]
  const initializers = { 'head.weight': weight(3, 3), w: weight(3, 3) }
  const model: Model = {
    ...readModel(modelBytes({ nodes, initializers })),
    metadata: {
      ...EMPTY_METADATA,
      parameters: new Set(['body.weight', 'head.weight']),
      operands: new Map(['h', 'y'].map((value) => [value, ['head.weight']])),
      layers: new Map([
        ['h', 'body'],
        ['y', 'head'],
      ]),
    },
  }
  expect(await listTrainable(model, ['body.*'])).toEqual(['w'])
  expect(await listTrainable(model, ['head.*'])).toEqual(['w'])
})

it('collapses a long list of names into layer patterns', () => {
  const names = Array.from({ length: 30 }, (_, index) => `encoder.layer.${index}.weight`)
  expect(summarizeNames([...names, 'head.bias'])).toBe('"encoder.layer.*", "head.bias"')
})
