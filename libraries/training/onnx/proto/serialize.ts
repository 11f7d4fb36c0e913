/* Serializes a ModelProto with only one copy of the weights. The protobuf library would copy them three times. */
import {
  create,
  type DescMessage,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf'
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import {
  type GraphProto,
  GraphProtoSchema,
  type ModelProto,
  ModelProtoSchema,
  type TensorProto,
  TensorProtoSchema,
} from 'onnx-buf'

const GRAPH = ModelProtoSchema.field.graph.number
const INITIALIZER = GraphProtoSchema.field.initializer.number
const RAW_DATA = TensorProtoSchema.field.rawData.number

export function serializeModel(model: ModelProto): Uint8Array {
  return Buffer.concat(serializePieces(model))
}

/** The pieces share memory with the initializers. */
export function serializePieces(model: ModelProto): Uint8Array[] {
  const graph = model.graph ? encodeDelimited(GRAPH, encodeGraph(model.graph)) : []
  return encodeWithField(ModelProtoSchema, model, GRAPH, graph)
}

function encodeGraph(graph: GraphProto): Uint8Array[] {
  const initializers = graph.initializer.flatMap((tensor) =>
    encodeDelimited(INITIALIZER, encodeTensor(tensor)),
  )
  return encodeWithField(GraphProtoSchema, graph, INITIALIZER, initializers)
}

function encodeTensor(tensor: TensorProto): Uint8Array[] {
  const rawData = tensor.rawData.length > 0 ? encodeDelimited(RAW_DATA, [tensor.rawData]) : []
  return encodeWithField(TensorProtoSchema, tensor, RAW_DATA, rawData)
}

/** Serializes a message around one pre-encoded field, keeping the fields in field-number order. */
function encodeWithField<Schema extends DescMessage>(
  schema: Schema,
  message: MessageShape<Schema>,
  number: number,
  written: readonly Uint8Array[],
): Uint8Array[] {
  const withFields = (isIn: (field: number) => boolean): Uint8Array => {
    const fields = schema.fields.filter((field) => isIn(field.number)).map(({ localName }) => localName)
    const names = new Set([...fields, ...schema.oneofs.map(({ localName }) => localName)])
    const part = Object.fromEntries(Object.entries(message).filter(([name]) => names.has(name)))
    return toBinary(schema, create(schema, part as MessageInitShape<Schema>))
  }
  return [withFields((field) => field < number), ...written, withFields((field) => field > number)]
}

function encodeDelimited(number: number, pieces: readonly Uint8Array[]): Uint8Array[] {
  const length = pieces.reduce((sum, piece) => sum + piece.length, 0)
  return [new BinaryWriter().tag(number, WireType.LengthDelimited).uint32(length).finish(), ...pieces]
}
