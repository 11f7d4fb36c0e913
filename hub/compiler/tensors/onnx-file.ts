// Finds a trainer's tensors among the initializers of an ONNX model, and writes new values into them.
import { create } from '@bufbuild/protobuf'
import { type TensorProto, TensorProtoSchema } from 'onnx-buf'
import { ModelError } from '#training/errors.ts'
import { findLossGraph } from '#training/onnx/loss-graph.ts'
import { serializePieces } from '#training/onnx/proto/serialize.ts'
import { putInInferenceMode } from '#training/onnx/publish.ts'
import { decodeModel } from '#training/onnx/read.ts'
import { findTensorRecord } from '#training/onnx/tensor-record.ts'
import { guessTensorNames } from './onnx-names.ts'
import { toTensor } from './onnx-tensor.ts'
import { assertNames, guessOrder, type TensorFile } from './tensor-file.ts'

/** Throws ModelError. */
export function readOnnxFile(bytes: Uint8Array): TensorFile {
  const model = decodeModel(bytes)
  const { graph } = model
  if (!graph) throw new ModelError('the model has no graph; expected an ONNX inference model')
  const graphs = [graph, findLossGraph(model) ?? []].flat()
  const initializers = new Map(
    graphs.flatMap(({ initializer }) => initializer).map((each) => [each.name, each]),
  )
  const record = findTensorRecord(model)
  const guessed = record ? undefined : guessTensorNames(model, graphs)
  const naming = record
    ? { ...record, ordered: true }
    : {
        ...guessOrder(guessed?.names ?? []),
        tied: new Map<string, string>(),
        buffers: new Set(guessed?.buffers),
      }
  assertNames(naming.names)
  const stored = naming.names.flatMap((name) => initializers.get(name) ?? [])
  return {
    source: 'onnx',
    ...naming,
    tensors: new Map(stored.map((proto) => [proto.name, toTensor(proto)])),
    warnings: guessed?.warnings ?? [],
    replace: (trained) => {
      const data = new Map(trained.map((tensor) => [tensor.name, tensor.data]))
      for (const each of graphs)
        each.initializer = each.initializer.map((proto) => withData(proto, data.get(proto.name)))
      putInInferenceMode(graph)
      return serializePieces(model)
    },
  }
}

function withData(proto: TensorProto, data: Uint8Array | undefined): TensorProto {
  if (!data) return proto
  const rawData = data as Uint8Array<ArrayBuffer>
  return create(TensorProtoSchema, { ...proto, rawData, floatData: [], doubleData: [], int32Data: [] })
}
