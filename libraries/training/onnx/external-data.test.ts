/* Tests external data handling without opening files. The CLI tests cover real files. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema, StringStringEntryProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { inlineExternalData } from './external-data.ts'
import type { Attribute } from '../graph/graph.ts'
import { DEFAULT_LIMITS, readModel } from './read.ts'
import { modelBytes, node, weight } from '../testdata/models.ts'

const value = weight(3, 2)
const constant: Attribute = { kind: 'tensor', value }
const inside = modelBytes({
  nodes: [node('Constant', [], 'w', { value: constant }), node('MatMul', ['x', 'w'], 'y')],
  initializers: { unused: weight(4) },
})

/** Returns the model with all tensors external. If `elements` is positive, each tensor gets that size. */
function withExternalTensors(elements: number): Uint8Array {
  const model = fromBinary(ModelProtoSchema, inside)
  const tensors = [model.graph?.initializer[0], model.graph?.node[0]?.attribute[0]?.t]
  for (const found of tensors) {
    if (!found) throw new Error('the model has two tensors')
    found.rawData = new Uint8Array()
    found.externalData = [create(StringStringEntryProtoSchema, { key: 'location', value: 'weights' })]
    if (elements > 0) found.dims = [BigInt(elements)]
  }
  return toBinary(ModelProtoSchema, model)
}

describe('external data', () => {
  it('inlines external tensors, including those of Constant nodes', async () => {
    const { buffer } = Float32Array.from(value.data, Number)
    const joined = await inlineExternalData(withExternalTensors(0), ({ length }) =>
      Promise.resolve(new Uint8Array(buffer, 0, length)),
    )
    expect(readModel(joined).nodes[0]?.attributes['value']).toEqual(constant)
  })

  it('leaves a model unchanged if it has no external data', async () => {
    expect(await inlineExternalData(inside, () => Promise.reject(new Error('nothing to read')))).toBe(inside)
  })

  it('rejects an oversized model before reading any external data', async () => {
    const read = (): Promise<never> => Promise.reject(new Error('read too early'))
    await expect(inlineExternalData(withExternalTensors(DEFAULT_LIMITS.bytes / 8), read)).rejects.toThrow(
      /the model has \d+ bytes with its external data; the limit is 268435456/,
    )
  })
})
