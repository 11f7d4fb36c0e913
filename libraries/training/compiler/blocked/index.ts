/*
 * Rewrites convolutions to use NCHWc kernels. By itself, ONNX Runtime uses these kernels only for constant weights. The
 * rewrite runs at load time, because the block size depends on the CPU. Results match the original graph's up to
 * float32 rounding and are deterministic on one machine.
 */
import { create, fromBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema, OperatorSetIdProtoSchema } from 'onnx-buf'

import { serializeModel } from '../../onnx/proto/serialize.ts'
import { getChannelBlockSize } from './block-size.ts'
import { blockConvolutions } from './convolution.ts'
import { hasLargeImages } from './large-images.ts'
import { BLOCKED_DOMAIN } from './rewriting.ts'

/** Returns the ONNX file specialized for this CPU, or the same array if nothing was rewritten. */
export async function specializeForCpu(file: Uint8Array): Promise<Uint8Array> {
  const model = fromBinary(ModelProtoSchema, file)
  if (!model.graph || !hasConvolution(model.graph)) return file
  const block = await getChannelBlockSize()
  const padsChannels = hasLargeImages(model)
  if (block === undefined || !blockConvolutions(model.graph, { block, padsChannels })) return file
  model.opsetImport.push(create(OperatorSetIdProtoSchema, { domain: BLOCKED_DOMAIN, version: 1n }))
  return serializeModel(model)
}

function hasConvolution({ node }: GraphProto): boolean {
  return node.some(({ opType, attribute }) => {
    return opType === 'Conv' || attribute.some(({ g }) => g !== undefined && hasConvolution(g))
  })
}
