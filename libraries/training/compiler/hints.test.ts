import { create } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { type ExporterMetadata, EMPTY_METADATA, readExporterMetadata } from '../onnx/exporter-metadata.ts'
import { floatTensor, int, type Node, type TensorValue } from '../graph/graph.ts'
import { collectHints, collectWarnings } from './hints.ts'
import { readModel } from '../onnx/read.ts'
import { listParameters } from './frontend/prepare.ts'
import { filled, MLP, modelBytes, node, weight, x } from '../testdata/models.ts'

const named = (name: string, each: Node): Node => ({ ...each, name })

function hints(
  nodes: readonly Node[],
  initializers: Record<string, TensorValue> = {},
  notes: Partial<ExporterMetadata> = {},
): string[] {
  const read = readModel(modelBytes({ inputs: [x('batch', 3, 3)], nodes, initializers }))
  const model = { ...read, metadata: { ...EMPTY_METADATA, layers: read.metadata.layers, ...notes } }
  return collectHints(model, listParameters(model))
}

describe('collectHints', () => {
  it('returns no hints for a plain model', () => {
    expect(hints(MLP.nodes.slice(1, 2).map((each) => ({ ...each, inputs: ['x'], outputs: ['y'] })))).toEqual(
      [],
    )
    const model = readModel(modelBytes(MLP))
    expect(collectHints(model, listParameters(model))).toEqual([])
  })

  it("lists parameters that may be buffers if the model comes from PyTorch's older exporter", () => {
    const nodes = [node('MatMul', ['x', 'links'], 'h'), node('MatMul', ['h', 'one.weight'], 'y')]
    const initializers = { links: weight(3, 3), 'one.weight': weight(3, 3) }
    const notes = { parameters: new Set(Object.keys(initializers)), keepsNames: true }
    expect(hints(nodes, initializers, notes)).toEqual([
      'treated as trainable: "links"; add any that are buffers in PyTorch to frozenParameters, or export with ' +
        'dynamo=True, optimize=False, which marks buffers',
    ])
  })

  it.each([
    { name: 'norm.running_var', want: ['"norm.*"'] },
    { name: 'onnx::Mul_63', want: ['"onnx::Mul_63"'] },
    { name: 'norm.weight', want: [] },
    { name: 'norm.weight.4.1', want: [] },
  ])('suggests freezing $want for a factor named $name', ({ name, want }) => {
    const found = hints([node('Mul', ['x', name], 'y')], { [name]: weight(3) }, { keepsNames: true })
    expect(found.map((hint) => /^treated as trainable: (.*?);/.exec(hint)?.[1])).toEqual(want)
  })

  it.each([
    { name: 'pretrained', scale: weight(3), mode: 1, hinted: 1, warned: 1 },
    { name: 'fresh', scale: filled(1, 3), mode: 1, hinted: 1, warned: 0 },
    { name: 'exported for inference', scale: weight(3), mode: 0, hinted: 0, warned: 0 },
  ])('reports moved statistics of a BatchNormalization that is $name', ({ scale, mode, hinted, warned }) => {
    const initializers = {
      'n.weight': scale,
      'n.bias': weight(3),
      'n.running_mean': weight(3),
      'n.running_var': weight(3),
    }
    const nodes = [
      node('BatchNormalization', ['x', ...Object.keys(initializers)], 'y', { training_mode: int(mode) }),
    ]
    const model = {
      ...readModel(modelBytes({ nodes, initializers })),
      metadata: { ...EMPTY_METADATA, keepsNames: true },
    }
    const message: unknown = expect.stringMatching(/^exporting with training=TRAINING .*"n\.running_mean"/)
    expect(collectHints(model, listParameters(model))).toEqual(Array<unknown>(hinted).fill(message))
    expect(collectWarnings(model, listParameters(model))).toEqual(Array<unknown>(warned).fill(message))
  })

  it.each([
    {
      op: 'Identity',
      key: 'class_hierarchy',
      value: "['torch.nn.modules.dropout.Dropout', 'aten.clone.default']",
      want: [/^the exporter removed Dropout \("drop"\)/],
    },
    { op: 'Identity', key: 'class_hierarchy', value: "['__main__.Net', 'aten.clone.default']", want: [] },
    {
      op: 'SoftmaxCrossEntropyLoss',
      key: 'fx_node',
      value: '(args = (%z, %label, None, 0, -100, 0.1), kwargs = {})',
      want: [/^the exporter ignored label_smoothing/],
    },
    {
      op: 'SoftmaxCrossEntropyLoss',
      key: 'fx_node',
      value: '(args = (%z, %label, None, 0), kwargs = {})',
      want: [],
    },
  ])('reports a setting that the newer exporter lost in $value', ({ op, key, value, want }) => {
    const metadataProps = [
      { key: `pkg.torch.onnx.${key}`, value },
      { key: 'pkg.torch.onnx.name_scopes', value: "['', 'drop', 'clone']" },
    ]
    const proto = create(ModelProtoSchema, {
      graph: { node: [{ opType: op, output: ['y'], metadataProps }] },
    })
    expect(hints([node('Identity', ['x'], 'y')], {}, readExporterMetadata(proto))).toEqual(
      want.map((pattern): unknown => expect.stringMatching(pattern)),
    )
  })

  it('warns that the published model also draws random numbers', () => {
    const nodes = [
      node('MatMul', ['x', 'w'], 'h'),
      node('RandomUniformLike', ['h'], 'noise'),
      node('Mul', ['h', 'noise'], 'y'),
    ]
    expect(hints(nodes, { w: weight(3, 3) })).toEqual([
      expect.stringMatching(
        /^the published model also draws random numbers, .*: "noise"; export stochastic depth/,
      ),
    ])
  })

  const sharing = [
    named('/a/MatMul', node('MatMul', ['x', 'a.weight'], 'h')),
    named('/b/MatMul', node('MatMul', ['h', 'a.weight'], 'y')),
  ]
  it('lists layers that share a weight', () => {
    const initializers = { 'a.weight': weight(3, 3) }
    expect(hints(sharing, initializers, { keepsNames: true })).toEqual([
      'the layers "a", "b" share one weight, "a.weight"',
    ])
    expect(hints(sharing, initializers)).toEqual([
      expect.stringMatching(
        /^the layers "a", "b" share one weight, "a\.weight"; if each has its own .* optimize=False$/,
      ),
    ])
  })

  it('reports a weight that the exporter transposed for one of its uses', () => {
    const table = weight(3, 3)
    const transposed = [0, 3, 6, 1, 4, 7, 2, 5, 8].map((at) => Number(table.data[at]))
    const nodes = [node('MatMul', ['x', 'embed.weight'], 'h'), node('MatMul', ['h', 'onnx::MatMul_9'], 'y')]
    expect(
      hints(nodes, { 'embed.weight': table, 'onnx::MatMul_9': floatTensor(transposed, [3, 3]) }),
    ).toEqual([
      expect.stringMatching(
        /^"onnx::MatMul_9" starts as the transpose of "embed\.weight" but is trained separately/,
      ),
    ])
    expect(hints(nodes, { 'embed.weight': table, 'onnx::MatMul_9': weight(3, 3) })).toEqual([])
  })

  it('reports BatchNormalization that the older exporter folded into convolutions', () => {
    expect(hints([node('Conv', ['x', 'onnx::Conv_25'], 'y')], { 'onnx::Conv_25': weight(2, 3, 1) })).toEqual([
      expect.stringMatching(
        /^BatchNormalization was folded into convolutions \("onnx::Conv_25"\).*export with dynamo=True/,
      ),
    ])
  })

  it('reports BatchNormalization that TensorFlow converted to a scale', () => {
    const name = 'net/batch_normalization/batchnorm/mul:0'
    expect(hints([node('Mul', ['x', name], 'y')], { [name]: weight(3) })).toEqual([
      expect.stringMatching(/^TensorFlow made .* of BatchNormalization \("net\/batch_normalization"\)/),
    ])
  })

  it('lists parameters that the newer exporter dropped or constant-folded', () => {
    const notes = {
      parameters: new Set(['conv.weight', 'norm.weight', 'norm.bias', 'scale']),
      foldedFrom: new Map([['exp', ['scale']]]),
      operands: new Map([['c', ['norm.weight', 'norm.bias']]]),
      layers: new Map([['c', 'norm']]),
    }
    const nodes = [node('Conv', ['x', 'conv.weight'], 'c'), node('Mul', ['c', 'exp'], 'y')]
    expect(hints(nodes, { 'conv.weight': weight(2, 3, 1), exp: floatTensor([2], []) }, notes)).toEqual([
      '"exp" was computed from "scale" and is trained in its place; export with dynamo=True, optimize=False',
      expect.stringMatching(/^the exporter dropped "norm\.weight", "norm\.bias": .*optimize=False$/),
    ])
  })
})
