/*
 * Specializes a compiled graph for the local CPU. Convolutions are rewritten to ONNX Runtime's direct NCHWc kernels,
 * which the runtime itself uses only for constant weights. The block size depends on the CPU, so this happens at load
 * time and the distributed file has only standard operators. Results match up to float32 rounding and are deterministic
 * on one machine.
 */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema, OperatorSetIdProtoSchema } from 'onnx-buf'

import { getChannelBlockSize } from './block-size.ts'
import { blockConvolutions } from './convolution.ts'
import { BLOCKED_DOMAIN } from './rewriting.ts'

/** Returns the ONNX file specialized for this CPU, or the same array if nothing was rewritten. */
export async function specializeForCpu(file: Uint8Array): Promise<Uint8Array> {
  const model = fromBinary(ModelProtoSchema, file)
  if (!model.graph || !hasConvolution(model.graph)) return file
  const block = await getChannelBlockSize()
  if (block === undefined || !blockConvolutions(model.graph, block)) return file
  model.opsetImport.push(create(OperatorSetIdProtoSchema, { domain: BLOCKED_DOMAIN, version: 1n }))
  return toBinary(ModelProtoSchema, model)
}

function hasConvolution({ node }: GraphProto): boolean {
  return node.some(({ opType, attribute }) => {
    return opType === 'Conv' || attribute.some(({ g }) => g !== undefined && hasConvolution(g))
  })
}
