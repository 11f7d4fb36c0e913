// Tells whether an ONNX file descends from a .tflite source. It reads only the starts of the top-level fields, so its
// cost does not depend on the weights, and other models need no compiler job.
import { open } from 'node:fs/promises'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'
import { FORM_KEY } from '#training/tflite/recipe.ts'

/** The field number of ModelProto.metadata_props. */
const METADATA_FIELD = 14
/** An entry starts with its key: field 1, length-delimited. */
const ENTRY_START = Buffer.from([0x0a, FORM_KEY.length, ...Buffer.from(FORM_KEY)])
const HEAD_BYTES = 64
/** A file with more fields is left to the compiler. */
const MAX_FIELDS = 1_000

export async function mayHaveTfliteForm(path: string): Promise<boolean> {
  await using file = await open(path)
  for (let position = 0, fields = 0; fields < MAX_FIELDS; fields++) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES), { position })
    const field = readField(buffer.subarray(0, bytesRead))
    if (!field) return false
    if (field.isMarker) return true
    position += field.bytes
  }
  return true
}

/** Returns undefined at the end of the file, and if the bytes are not protobuf. */
function readField(head: Buffer): { bytes: number; isMarker: boolean } | undefined {
  const reader = new BinaryReader(head)
  try {
    const [number, type] = reader.tag()
    if (type !== WireType.LengthDelimited) {
      reader.skip(type, number)
      return { bytes: reader.pos, isMarker: false }
    }
    const length = reader.uint32()
    const start = head.subarray(reader.pos, reader.pos + ENTRY_START.length)
    return { bytes: reader.pos + length, isMarker: number === METADATA_FIELD && start.equals(ENTRY_START) }
  } catch {
    return undefined
  }
}
