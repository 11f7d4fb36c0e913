import { readFile } from 'node:fs/promises'
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { expect, it } from 'vitest'
import { decodeModel } from '../read.ts'
import { serializeModel } from './serialize.ts'
import { MLP, modelBytes } from '../../testdata/models.ts'

it.each([
  { name: 'a generated model', bytes: async () => Promise.resolve(modelBytes(MLP)) },
  {
    name: 'a PyTorch export',
    bytes: async () => readFile(new URL('../../../../examples/digits/model.onnx', import.meta.url)),
  },
])('produces the same bytes as the protobuf library: $name', async ({ bytes }) => {
  const model = decodeModel(await bytes())
  expect(Buffer.from(serializeModel(model)).equals(toBinary(ModelProtoSchema, model))).toBe(true)
})
