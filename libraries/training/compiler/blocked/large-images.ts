/* Marks a graph file that uses the forms for large images. Pods load all other files as earlier releases did. */
import { create, toBinary } from '@bufbuild/protobuf'
import { type ModelProto, ModelProtoSchema } from 'onnx-buf'

const METADATA_KEY = 'tributary.large_images'

export function markLargeImages(file: Uint8Array): Uint8Array {
  const metadataProps = [{ key: METADATA_KEY, value: '1' }]
  return Buffer.concat([file, toBinary(ModelProtoSchema, create(ModelProtoSchema, { metadataProps }))])
}

export function hasLargeImages({ metadataProps }: ModelProto): boolean {
  return metadataProps.some(({ key }) => key === METADATA_KEY)
}
