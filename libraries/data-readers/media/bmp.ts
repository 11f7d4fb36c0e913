// Reads BMP files, which libvips does not.
import { corrupt, MediaError } from './errors.ts'
import type { Pixels } from './pixels.ts'
import type { Size } from './preprocessor.ts'

const OFFSET = {
  data: 10,
  headerSize: 14,
  width: 18,
  height: 22,
  bits: 28,
  compression: 30,
  dataSize: 34,
  colors: 46,
  masks: 54,
}
const HEADER_SIZES = [40, 52, 56, 108, 124]
/** The bits per pixel of each compression: none, RLE8, RLE4 and bit fields. */
const DEPTHS = [[1, 4, 8, 16, 24, 32], [8], [4], [16, 32]]
const RUN_LENGTH = [1, 2]
const BIT_FIELDS = 3
const MAX_COLORS = 2 ** 16

export function readBmpSize(bytes: Uint8Array): Size {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (file.length < OFFSET.masks) throw corrupt('BMP')
  const compression = file.readUInt32LE(OFFSET.compression)
  if (
    !HEADER_SIZES.includes(file.readUInt32LE(OFFSET.headerSize)) ||
    !DEPTHS[compression]?.includes(file.readUInt16LE(OFFSET.bits))
  )
    throw new MediaError(
      'UnsupportedFormat',
      'BMP of OS/2, or with an unusual compression; convert it to PNG',
    )
  // The decoder would fill in the rest of a truncated run-length image.
  const end = file.readUInt32LE(OFFSET.data) + file.readUInt32LE(OFFSET.dataSize)
  const isCut = RUN_LENGTH.includes(compression) && end > file.length
  if (isCut || file.readUInt32LE(OFFSET.colors) > MAX_COLORS) throw corrupt('BMP')
  return { width: file.readUInt32LE(OFFSET.width), height: Math.abs(file.readInt32LE(OFFSET.height)) }
}

/** Call `readBmpSize` first. */
export async function decodeBmp(bytes: Uint8Array): Promise<Pixels> {
  const { decode } = await import('bmp-ts')
  const file = Buffer.from(bytes)
  // The decoder would apply the color masks of a long header even where the file does not use them.
  if (file.readUInt32LE(OFFSET.compression) !== BIT_FIELDS && file.readUInt16LE(OFFSET.bits) > 8)
    file.writeUInt32LE(40, OFFSET.headerSize)
  try {
    const { data, width, height } = decode(file, { toRGBA: true })
    const maximums = listMaximums(file)
    const rgb = new Uint8Array(data.buffer, data.byteOffset, 3 * width * height)
    for (let pixel = 0; pixel < width * height; pixel++)
      for (let channel = 0; channel < 3; channel++)
        rgb[3 * pixel + channel] = roundDown(data[4 * pixel + channel] as number, maximums[channel] as number)
    return { data: rgb, width, height, channels: 3 }
  } catch {
    throw corrupt('BMP')
  }
}

/** The decoder rounds to the nearest value when it stretches a channel of 5 bits to 8. Pillow rounds down. */
function roundDown(stretched: number, maximum: number): number {
  return Math.floor((Math.round((stretched * maximum) / 255) * 255) / maximum)
}

function listMaximums(file: Buffer): number[] {
  if (file.readUInt16LE(OFFSET.bits) !== 16) return [255, 255, 255]
  return [0, 4, 8].map((at) => {
    const mask =
      file.readUInt32LE(OFFSET.compression) === BIT_FIELDS ? file.readUInt32LE(OFFSET.masks + at) : 31
    return Math.min(255, mask / (mask & -mask))
  })
}
