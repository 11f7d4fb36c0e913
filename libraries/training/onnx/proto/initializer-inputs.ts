/* Before IR version 4, `onnx.checker` requires every initializer to be listed as a graph input too. */
import { create } from '@bufbuild/protobuf'
import {
  type GraphProto,
  type ModelProto,
  type TensorProto,
  TensorShapeProto_DimensionSchema,
  TensorShapeProtoSchema,
  TypeProto_TensorSchema,
  type TypeProto,
  TypeProtoSchema,
  ValueInfoProtoSchema,
} from 'onnx-buf'

/** The first IR version in which an initializer need not be a graph input. */
const FREE_INITIALIZERS = 4n

export function addInitializerInputs({ irVersion, graph }: ModelProto): void {
  if (!graph || irVersion >= FREE_INITIALIZERS) return
  const listed = new Set(graph.input.map(({ name }) => name))
  const missing = graph.initializer.filter(({ name }) => !listed.has(name))
  graph.input.push(...missing.map(asInput))
}

export function asInput({ name, dataType, dims }: TensorProto): GraphProto['input'][number] {
  return create(ValueInfoProtoSchema, { name, type: tensorType(dataType, dims.map(Number)) })
}

/** @param shape a string or a negative number marks a dynamic dimension */
export function tensorType(elemType: number, shape: readonly (number | string)[]): TypeProto {
  const dim = shape.map((size) => {
    const isKnown = typeof size === 'number' && size >= 0
    return create(TensorShapeProto_DimensionSchema, {
      value: isKnown ? { case: 'dimValue', value: BigInt(size) } : { case: undefined },
    })
  })
  const value = create(TypeProto_TensorSchema, { elemType, shape: create(TensorShapeProtoSchema, { dim }) })
  return create(TypeProtoSchema, { value: { case: 'tensorType', value } })
}
