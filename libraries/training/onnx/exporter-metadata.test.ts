import { create } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { readExporterMetadata } from './exporter-metadata.ts'

describe('layer names', () => {
  it.each([
    { what: 'a node from the TorchScript exporter', name: '/head/Gemm', want: 'head' },
    {
      what: 'a node in a Sequential inside a ModuleList',
      name: '/0/layers.1/self_attn/MatMul',
      want: '0.layers.1.self_attn',
    },
    { what: 'a node in a Sequential', name: '/layer1/layer1.0/conv1/Conv', want: 'layer1.0.conv1' },
    { what: 'a node of the root module', name: '/MatMul', want: '' },
    { what: 'a node from tf2onnx', name: 'model/dense/MatMul', want: 'model/dense' },
    { what: 'a node with a generated name', name: 'Conv__126', want: undefined },
    {
      what: 'a node from the dynamo exporter',
      name: 'node_linear',
      scopes: "['', 'body', 'body.0', 'linear']",
      want: 'body.0',
    },
    {
      what: 'a repeated call of a layer',
      name: 'node_linear_1',
      scopes: "['', 'body@1', 'linear_1']",
      want: 'body',
    },
    { what: 'a node outside any module', name: 'node_mean', scopes: "['', 'mean']", want: '' },
  ])('parses the node name ($what) as layer $want', ({ name, scopes, want }) => {
    const metadataProps = scopes === undefined ? [] : [{ key: 'pkg.torch.onnx.name_scopes', value: scopes }]
    const model = create(ModelProtoSchema, { graph: { node: [{ name, output: ['y'], metadataProps }] } })
    expect(readExporterMetadata(model).layers.get('y')).toBe(want)
  })
})

describe("metadata of PyTorch's dynamo exporter", () => {
  const kind = (value: string) => [{ key: 'pkg.torch.export.graph_signature.InputSpec.kind', value }]
  const sources = (value: string) => [{ key: 'pkg.onnxscript.optimizer.folded_from', value }]
  const signature = [
    '# inputs',
    "p_body_0_weight: PARAMETER target='body.0.weight'",
    "b_positions: BUFFER target='body.positions' persistent=True",
    'x: USER_INPUT',
  ].join('\n')
  const operation = '%linear : call_function[target=aten.linear](args = (%x, %p_body_0_weight), kwargs = {})'
  const notes = readExporterMetadata(
    create(ModelProtoSchema, {
      producerName: 'pytorch',
      graph: {
        metadataProps: [{ key: 'pkg.torch.export.ExportedProgram.graph_signature', value: signature }],
        valueInfo: [
          { name: 'scale', metadataProps: kind('PARAMETER') },
          { name: 'mean', metadataProps: kind('BUFFER') },
          { name: 'val_0', metadataProps: sources("['body.0.weight', 'val_3']") },
          { name: 'cat', metadataProps: sources("['arange', 'body.positions']") },
          { name: 'h' },
        ],
        node: [{ output: ['h'], metadataProps: [{ key: 'pkg.torch.onnx.fx_node', value: operation }] }],
      },
    }),
  )

  it('distinguishes parameters from non-trainable initializers', () => {
    expect(notes.parameters).toEqual(new Set(['scale', 'body.0.weight']))
    expect(notes.fixed).toEqual(new Set(['mean', 'cat']))
  })

  it('records the sources of folded constants and the parameters of operations', () => {
    expect(notes.foldedFrom.get('val_0')).toEqual(['body.0.weight', 'val_3'])
    expect(notes.operands).toEqual(new Map([['h', ['body.0.weight']]]))
  })
})

it.each([
  { producerVersion: '2.6.0', keepsNames: true },
  { producerVersion: '1.9', keepsNames: false },
])('reads parameter names from a TorchScript export of PyTorch $producerVersion', (version) => {
  const initializer = ['logit_scale', 'onnx::Mul_17', '23'].map((name) => ({ name }))
  const model = create(ModelProtoSchema, {
    producerName: 'pytorch',
    producerVersion: version.producerVersion,
    graph: { initializer },
  })
  expect(readExporterMetadata(model)).toMatchObject({
    parameters: new Set(['logit_scale']),
    keepsNames: version.keepsNames,
  })
})
