import { create } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema } from 'onnx-buf'

import type { Graph } from '../graph/graph.ts'
import { writeGraph } from './proto/graph-proto.ts'
import { ML_DOMAIN } from './proto/node-proto.ts'
import { serializeModel } from './proto/serialize.ts'

/** The opset of compiled graphs, and the matching IR version. */
export const COMPILED_OPSET = 21
export const IR_VERSION = 10n

/** The last opset of skl2onnx's domain that has all the operators that it writes. */
const ML_OPSET = { domain: ML_DOMAIN, version: 4n }

export function writeModel(graph: Graph, name: string, opset: number): Uint8Array {
  const written = writeGraph(graph, name)
  const model = create(ModelProtoSchema, {
    irVersion: IR_VERSION,
    producerName: 'tributary',
    opsetImport: [{ domain: '', version: BigInt(opset) }, ...(usesMlDomain(written) ? [ML_OPSET] : [])],
    graph: written,
  })
  return serializeModel(model)
}

function usesMlDomain({ node }: GraphProto): boolean {
  return node.some(
    ({ domain, attribute }) => domain === ML_DOMAIN || attribute.some(({ g }) => g && usesMlDomain(g)),
  )
}
