// The PNG container, for what sharp does not expose.
import { crc32 } from 'node:zlib'

export const PNG_SIGNATURE = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a)
/** A chunk's length, type and checksum. */
const FRAME_BYTES = 12

interface Chunk {
  readonly start: number
  readonly end: number
  readonly data: Uint8Array
}

/** Searches the chunks before the first of type `until`: by default, before the pixel data. */
export function findChunk(png: Uint8Array, type: string, until = 'IDAT'): Chunk | undefined {
  const view = new DataView(png.buffer, png.byteOffset, png.length)
  const [wanted, last] = [type, until].map((name) => Buffer.from(name).readUInt32BE())
  for (let start = PNG_SIGNATURE.length; start + FRAME_BYTES <= png.length;) {
    const end = start + FRAME_BYTES + view.getUint32(start)
    const found = view.getUint32(start + 4)
    if (found === last || end > png.length) return undefined
    if (found === wanted) return { start, end, data: png.subarray(start + 8, end - 4) }
    start = end
  }
  return undefined
}

export function writeChunk(type: string, data: Uint8Array): Uint8Array {
  const chunk = Buffer.alloc(FRAME_BYTES + data.length)
  chunk.writeUInt32BE(data.length)
  chunk.write(type, 4)
  chunk.set(data, 8)
  chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4)
  return chunk
}

/** Gives palette entry i the gray value i, so that a decoder returns the indices. */
export function withIndexPalette(png: Uint8Array): Uint8Array {
  const palette = findChunk(png, 'PLTE')
  if (!palette || palette.data.length > 3 * 256) return png
  const grays = Uint8Array.from(palette.data, (_, index) => Math.floor(index / 3))
  return Buffer.concat([png.subarray(0, palette.start), writeChunk('PLTE', grays), png.subarray(palette.end)])
}
