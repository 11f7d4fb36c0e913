// By default, scikit-learn's OneHotEncoder fails on a value that is none of its categories.
import { fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

const ENCODER = 'OneHotEncoder'

/** Returns a copy of the model that encodes unknown values as zeros, or undefined if the model does so itself. */
export function acceptUnknownCategories(bytes: Uint8Array): Uint8Array | undefined {
  // The search spares other models the memory of being decoded.
  if (!Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).includes(ENCODER)) return undefined
  const model = fromBinary(ModelProtoSchema, bytes)
  const strict = (model.graph?.node ?? [])
    .filter(({ opType }) => opType === ENCODER)
    .flatMap(({ attribute }) => attribute.filter(({ name, i }) => name === 'zeros' && i === 0n))
  for (const attribute of strict) attribute.i = 1n
  return strict.length > 0 ? toBinary(ModelProtoSchema, model) : undefined
}
