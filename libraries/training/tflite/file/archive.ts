/* TensorFlow Lite's metadata writers append associated files, such as labels.txt, to the model as a ZIP archive. */

const END = { signature: 'PK\x05\x06', bytes: 22, entries: 10, directorySize: 12, directory: 16 }
const ENTRY = { signature: 0x02014b50, bytes: 46, lengths: [28, 30, 32], offset: 42 }

/** Returns a copy of the archive with offsets from its own start, or undefined if the file does not end with one. */
export function findArchive(file: Uint8Array): Uint8Array | undefined {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.byteLength)
  const found = locateOffsets(bytes)
  if (!found) return undefined
  const first = found.fields.reduce((least, at) => Math.min(least, bytes.readUInt32LE(at)), Infinity)
  const start = first + found.shift
  return start < 0 ? undefined : moveArchive(bytes.subarray(start), -first)
}

/** Returns a copy in which `by` is added to every offset. */
export function moveArchive(archive: Uint8Array, by: number): Uint8Array {
  const copy = Buffer.from(archive)
  for (const at of locateOffsets(copy)?.fields ?? [])
    copy.writeUInt32LE((copy.readUInt32LE(at) + by) >>> 0, at)
  return copy
}

/** `shift` turns a stored offset into a position in `bytes`. */
function locateOffsets(bytes: Buffer): { fields: number[]; shift: number } | undefined {
  const end = bytes.length - END.bytes
  if (end < 0 || bytes.toString('latin1', end, end + 4) !== END.signature) return undefined
  const directory = end - bytes.readUInt32LE(end + END.directorySize)
  const fields = [end + END.directory]
  for (let at = directory, left = bytes.readUInt16LE(end + END.entries); left > 0; left--) {
    if (at < 0 || at + ENTRY.bytes > end || bytes.readUInt32LE(at) !== ENTRY.signature) return undefined
    fields.push(at + ENTRY.offset)
    const entry = at
    at += ENTRY.lengths.reduce((sum, field) => sum + bytes.readUInt16LE(entry + field), ENTRY.bytes)
  }
  return { fields, shift: directory - bytes.readUInt32LE(end + END.directory) }
}
