/* An IR version 3 model, in which initializers are also inputs. It has a shared zero bias and an active Dropout. */
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

import { decodeModel } from '../onnx/read.ts'
import { addInitializerInputs } from '../onnx/proto/initializer-inputs.ts'
import { filled, modelBytes, node, weight } from './models.ts'

export function buildIrVersion3Model(): Uint8Array {
  const nodes = [
    node('Gemm', ['x', 'w1', 'zeros'], 'h'),
    node('Dropout', ['h', 'ratio', 'on'], 'd'),
    node('Gemm', ['d', 'w2', 'zeros'], 'y'),
  ]
  const on = { type: 'bool', shape: [], data: Uint8Array.of(1) } as const
  const initializers = { w1: weight(3, 4), w2: weight(4, 4), zeros: filled(0, 4), ratio: filled(0.5), on }
  const model = decodeModel(modelBytes({ nodes, initializers }))
  model.irVersion = 3n
  addInitializerInputs(model)
  return toBinary(ModelProtoSchema, model)
}
