import { fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema, TensorProto_DataType } from 'onnx-buf'
import { expect, it } from 'vitest'

import { int, ints } from '#training/graph/graph.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { findUnknownCategory } from './input-checks.ts'
import { Session } from './session.ts'

it.each([
  ['string', { cats_strings: { kind: 'strings', value: ['F', 'M'] } }, ['M'], ['X']],
  ['float32', { cats_int64s: ints([1, 2]) }, Float32Array.of(2), Float32Array.of(3)],
] as const)(
  'serves an encoder of %s values that still rejects unknown ones',
  async (type, categories, known, unknown) => {
    const nodes = [node('ai.onnx.ml.OneHotEncoder', ['x'], 'y', { ...categories, zeros: int(0) })]
    const model = fromBinary(ModelProtoSchema, modelBytes({ inputs: [x('batch')], nodes }))
    const input = model.graph?.input[0]?.type?.value
    if (type === 'string' && input?.case === 'tensorType') input.value.elemType = TensorProto_DataType.STRING
    const session = await Session.load(toBinary(ModelProtoSchema, model))
    const run = (data: readonly string[] | Float32Array) =>
      session.run([{ name: 'x', type, shape: [1], data: data.slice() }], [])
    try {
      expect((await run(known))[0]?.data).toEqual(Float32Array.of(0, 1))
      expect(await run(unknown).catch(findUnknownCategory)).toContain('does not know')
    } finally {
      await session.release()
    }
  },
)
