import { create } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

import type { Graph } from '../graph/graph.ts'
import { writeGraph } from './proto/graph-proto.ts'
import { serializeModel } from './proto/serialize.ts'

/** The opset of compiled graphs, and the matching IR version. */
export const COMPILED_OPSET = 21
export const IR_VERSION = 10n

export function writeModel(graph: Graph, name: string, opset: number): Uint8Array {
  const model = create(ModelProtoSchema, {
    irVersion: IR_VERSION,
    producerName: 'tributary',
    opsetImport: [{ domain: '', version: BigInt(opset) }],
    graph: writeGraph(graph, name),
  })
  return serializeModel(model)
}
