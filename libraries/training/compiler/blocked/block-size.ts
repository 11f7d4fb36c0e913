/* Detects the channel block size of ONNX Runtime's NCHWc layout on this CPU: 8, 16, or undefined if unsupported. */
import { create, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema, NodeProtoSchema, OperatorSetIdProtoSchema } from 'onnx-buf'
import * as ort from '../../onnx/onnx-runtime.ts'

import { writeGraph } from '../../onnx/proto/graph-proto.ts'
import { COMPILED_OPSET, IR_VERSION } from '../../onnx/write.ts'
import { QUIET } from '../../onnx/load-session.ts'
import { BLOCKED_DOMAIN } from './rewriting.ts'

/** The smallest channel count that ONNX Runtime accepts. It is less than any block size. */
const CHANNELS = 4

let cached: Promise<number | undefined> | undefined

export function getChannelBlockSize(): Promise<number | undefined> {
  cached ??= probeBlockSize()
  return cached
}

/** ONNX Runtime pads the last block, so the output shape reveals the block size. */
async function probeBlockSize(): Promise<number | undefined> {
  const session = await ort.InferenceSession.create(buildProbeModel(), QUIET).catch(() => undefined)
  if (!session) return undefined
  try {
    const x = new ort.Tensor('float32', new Float32Array(CHANNELS), [1, CHANNELS, 1, 1])
    const block = (await session.run({ x }))['y']?.dims[1] ?? CHANNELS
    return block > CHANNELS ? block : undefined
  } catch {
    // Fall back to the unblocked graph, which is slower but gives the same results.
    return undefined
  } finally {
    await session.release()
  }
}

/** Builds a model that reorders a few channels into the blocked layout. */
function buildProbeModel(): Uint8Array {
  const x = { name: 'x', type: 'float32', shape: [1, CHANNELS, 1, 1] } as const
  const graph = writeGraph(
    { inputs: [x], outputs: [{ name: 'y' }], initializers: new Map(), nodes: [] },
    'block',
  )
  const node = { opType: 'ReorderInput', domain: BLOCKED_DOMAIN, input: ['x'], output: ['y'] }
  graph.node.push(create(NodeProtoSchema, node))
  const opsetImport = [
    { domain: '', version: BigInt(COMPILED_OPSET) },
    { domain: BLOCKED_DOMAIN, version: 1n },
  ].map((opset) => create(OperatorSetIdProtoSchema, opset))
  return toBinary(ModelProtoSchema, create(ModelProtoSchema, { irVersion: IR_VERSION, opsetImport, graph }))
}
