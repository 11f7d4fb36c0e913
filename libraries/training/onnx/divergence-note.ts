/*
 * Stores the compiler's advice for diverged training in the training graph's doc_string. The graph descriptor cannot
 * carry it, because released training pods reject unknown keys.
 */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import { ModelProtoSchema } from 'onnx-buf'

const DOC_STRING = ModelProtoSchema.field.docString.number

/** Returns the same bytes if there is no note. */
export function withDivergenceNote(file: Uint8Array, note: string | undefined): Uint8Array {
  if (note === undefined) return file
  return Buffer.concat([
    file,
    new BinaryWriter().tag(DOC_STRING, WireType.LengthDelimited).string(note).finish(),
  ])
}

/** Takes a file that ONNX Runtime has loaded. Skips the graph without decoding it. */
export function readDivergenceNote(file: Uint8Array): string | undefined {
  const reader = new BinaryReader(file)
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag()
    if (field === DOC_STRING && type === WireType.LengthDelimited) return reader.string()
    reader.skip(type, field)
  }
  return undefined
}
