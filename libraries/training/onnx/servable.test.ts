import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema, OperatorSetIdProtoSchema, TensorProto_DataLocation } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { assertTrainable } from '../compiler/trainability.ts'
import { int, ints, type Node } from '../graph/graph.ts'
import { readModel } from './read.ts'
import { assertLoadable, assertServable, countParameters } from './servable.ts'
import { MLP, modelBytes, node, weight } from '../testdata/models.ts'

/** Adds a second output to the MLP. The output y remains trainable. */
function withSecondOutput(second: Node): Uint8Array {
  return modelBytes({ ...MLP, nodes: [...MLP.nodes, second], outputs: ['y', 'second'] })
}

/** Adds the ZipMap that skl2onnx appends to a classifier by default. */
function withZipMap(): Uint8Array {
  const names = { classlabels_int64s: ints([0, 1]) }
  const model = fromBinary(ModelProtoSchema, withSecondOutput(node('ZipMap', ['y'], 'second', names)))
  model.opsetImport.push(create(OperatorSetIdProtoSchema, { domain: 'ai.onnx.ml', version: 3n }))
  for (const made of model.graph?.node ?? []) if (made.opType === 'ZipMap') made.domain = 'ai.onnx.ml'
  return toBinary(ModelProtoSchema, model)
}

describe('assertServable', () => {
  it.each([
    {
      name: 'is not a tensor',
      bytes: withZipMap(),
      want: /output "second" is not a tensor; .*zipmap=False/,
    },
    {
      name: 'has an unsupported element type',
      bytes: withSecondOutput(node('Cast', ['y'], 'second', { to: int(10) })),
      want: /output "second" has elements of type float16; nodes serve float32, /,
    },
    {
      name: 'needs an operator unknown to ONNX Runtime',
      bytes: withSecondOutput(node('Nonsense', ['y'], 'second')),
      want: /ONNX Runtime does not accept the model: .*No Op registered for Nonsense/,
    },
  ])('rejects a trainable model because of its second output: $name', async ({ bytes, want }) => {
    await assertTrainable(readModel(bytes))
    await expect(assertServable(bytes)).rejects.toThrow(want)
  })

  it('accepts a second output that ONNX Runtime supports, even if that output has no gradient', async () => {
    await expect(assertServable(withSecondOutput(node('Sinh', ['y'], 'second')))).resolves.toBeUndefined()
  })
})

it('serves a model that the compiler cannot read', async () => {
  const parts = { nodes: [node('MatMul', ['x', 'w'], 'y')], initializers: { w: weight(3, 2) }, opset: 9 }
  const bytes = modelBytes(parts)
  expect(() => readModel(bytes)).toThrow(/opset is 9/)
  assertLoadable(bytes)
  await assertServable(bytes)
  expect(countParameters(bytes)).toBe(6)
})

it('rejects external data in a Constant node before ONNX Runtime loads the model', () => {
  const constant = node('Constant', [], 'second', { value: { kind: 'tensor', value: weight(2) } })
  const model = fromBinary(ModelProtoSchema, withSecondOutput(constant))
  const tensor = model.graph?.node.at(-1)?.attribute[0]?.t
  if (tensor) tensor.dataLocation = TensorProto_DataLocation.EXTERNAL
  expect(() => {
    assertLoadable(toBinary(ModelProtoSchema, model))
  }).toThrow(/is external data/)
})
