/* Fills in output types and shapes that an exporter omitted, because `onnx.checker` requires them. */
import { create, toBinary } from '@bufbuild/protobuf'
import {
  GraphProtoSchema,
  type ModelProto,
  ModelProtoSchema,
  type TensorProto,
  TensorProto_DataType as DataType,
  type TypeProto,
} from 'onnx-buf'

import { asInput, tensorType } from './proto/initializer-inputs.ts'
import { decodeModel } from './read.ts'
import { serializeModel } from './proto/serialize.ts'
import { loadSession } from './load-session.ts'

/** Initializers up to this many bytes may affect shapes. Larger ones are weights, which never do. */
const MAX_SHAPE_TENSOR_BYTES = 1024

/** Returns the bytes unchanged if all outputs already have a type and shape. */
export async function withOutputTypes(bytes: Uint8Array): Promise<Uint8Array> {
  const model = decodeModel(bytes)
  return (await inferOutputTypes(model)) ? serializeModel(model) : bytes
}

/** Sets missing output types and shapes using ONNX Runtime's inference. Returns whether any were missing. */
export async function inferOutputTypes(model: ModelProto): Promise<boolean> {
  const untyped = (model.graph?.output ?? []).filter(({ type }) => !hasTypeAndShape(type))
  if (untyped.length === 0) return false
  const session = await loadSession(toBinary(ModelProtoSchema, withoutWeights(model)))
  try {
    const inferred = new Map(session.outputMetadata.map((output) => [output.name, output]))
    for (const output of untyped) {
      const found = inferred.get(output.name)
      if (found?.isTensor) output.type = tensorType(toDataType(found.type), found.shape)
    }
  } finally {
    await session.release()
  }
  return true
}

/** Turns large initializers into inputs, because ONNX Runtime would otherwise hold several copies of them. */
function withoutWeights(model: ModelProto): ModelProto {
  const { graph } = model
  if (!graph) return model
  const isLarge = ({ rawData }: TensorProto): boolean => rawData.length > MAX_SHAPE_TENSOR_BYTES
  const large = graph.initializer.filter(isLarge)
  const listed = new Set(graph.input.map(({ name }) => name))
  const input = [...graph.input, ...large.filter(({ name }) => !listed.has(name)).map(asInput)]
  const initializer = graph.initializer.filter((tensor) => !isLarge(tensor))
  return create(ModelProtoSchema, {
    ...model,
    graph: create(GraphProtoSchema, { ...graph, input, initializer }),
  })
}

function hasTypeAndShape(type: TypeProto | undefined): boolean {
  if (type?.value.case === undefined) return false
  return type.value.case !== 'tensorType' || type.value.value.shape !== undefined
}

/** ONNX Runtime's type names are the ONNX names in lower case, except for float32 and float64. */
function toDataType(type: string): number {
  const name = { float32: 'FLOAT', float64: 'DOUBLE' }[type] ?? type.toUpperCase()
  return DataType[name as keyof typeof DataType]
}
