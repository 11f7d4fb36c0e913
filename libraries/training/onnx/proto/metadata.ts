/* Reads and replaces an ONNX file's metadata entries. Decodes nothing else, as weights may be large. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { BinaryReader } from '@bufbuild/protobuf/wire'
import { ModelProtoSchema, StringStringEntryProtoSchema } from 'onnx-buf'

/** The key of a model's data description. */
export const DATA_KEY = 'tributary.data'

/** Marks the trees that a campaign has grown. They take raw values, whatever scales their EdgeModel declares. */
export const TREES_KEY = 'tributary.trees'

/** Free text for people. No program reads it. */
export const NOTICE_KEY = 'tributary.notice'
const METADATA = ModelProtoSchema.field.metadataProps.number

export function readMetadata(model: Uint8Array, key: string): string | undefined {
  return decodeMetadata(splitMetadata(model).metadata).find((entry) => entry.key === key)?.value
}

/** Returns a copy of the model in which this entry is the last. */
export function withMetadata(model: Uint8Array, key: string, value: string): Uint8Array {
  const { metadata, others } = splitMetadata(model)
  const entry = create(StringStringEntryProtoSchema, { key, value })
  const metadataProps = [...decodeMetadata(metadata).filter((each) => each.key !== key), entry]
  return Buffer.concat([...others, toBinary(ModelProtoSchema, create(ModelProtoSchema, { metadataProps }))])
}

const decodeMetadata = (metadata: readonly Uint8Array[]) =>
  fromBinary(ModelProtoSchema, Buffer.concat(metadata)).metadataProps

function splitMetadata(model: Uint8Array): { metadata: Uint8Array[]; others: Uint8Array[] } {
  const parts = { metadata: [] as Uint8Array[], others: [] as Uint8Array[] }
  const reader = new BinaryReader(model)
  while (reader.pos < reader.len) {
    const start = reader.pos
    const [field, type] = reader.tag()
    reader.skip(type, field)
    parts[field === METADATA ? 'metadata' : 'others'].push(model.subarray(start, reader.pos))
  }
  return parts
}
