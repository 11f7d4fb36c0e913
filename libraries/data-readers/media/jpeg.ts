// Reads the header of an ordinary JPEG. Asking the decoder for it takes a quarter of the time that a small image needs.
import type { Size } from './preprocessor.ts'

/** Baseline, extended and progressive frames. */
const FRAMES = new Set([0xc0, 0xc1, 0xc2])
/** Huffman tables, quantization tables, the restart interval and comments. */
const TABLES = new Set([0xc4, 0xdb, 0xdd, 0xfe])
const APPLICATION = 0xe0
/** A frame's marker, length, precision, height, width and number of components. */
const FRAME_BYTES = 10
const END_OF_IMAGE = Uint8Array.of(0xff, 0xd9)

export interface JpegFrame extends Size {
  readonly channels: 1 | 3
}

/** Returns undefined unless the file is 8-bit gray or color, with nothing unusual before its frame. */
export function readJpegFrame(jpeg: Uint8Array): JpegFrame | undefined {
  const view = new DataView(jpeg.buffer, jpeg.byteOffset, jpeg.length)
  const at = findFrame(jpeg)
  return at === undefined ? undefined : parseFrame(view, at + 4)
}

/** After a power cut, a file may have its full size but end in zeros. The decoder takes those for pixels. */
export function isUnfinishedJpeg(jpeg: Uint8Array): boolean {
  // An end marker before the frame belongs to a thumbnail.
  const end = Buffer.from(jpeg.buffer, jpeg.byteOffset, jpeg.length).lastIndexOf(END_OF_IMAGE)
  return end < (findFrame(jpeg) ?? 0)
}

function findFrame(jpeg: Uint8Array): number | undefined {
  const view = new DataView(jpeg.buffer, jpeg.byteOffset, jpeg.length)
  for (let at = 2; at + FRAME_BYTES <= jpeg.length && jpeg[at] === 0xff; at += 2 + view.getUint16(at + 2)) {
    const marker = view.getUint8(at + 1)
    if (FRAMES.has(marker)) return at
    if (!TABLES.has(marker) && (marker & 0xf0) !== APPLICATION) break
  }
  return undefined
}

function parseFrame(view: DataView, at: number): JpegFrame | undefined {
  const bits = view.getUint8(at)
  const channels = view.getUint8(at + 5)
  if (bits !== 8 || (channels !== 1 && channels !== 3)) return undefined
  return { height: view.getUint16(at + 1), width: view.getUint16(at + 3), channels }
}
