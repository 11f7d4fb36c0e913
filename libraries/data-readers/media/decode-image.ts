/*
 * Decodes an image to the pixels of Pillow's `exif_transpose(open(file)).convert('RGB')`: color profiles and alpha are
 * dropped. Grayscale stays one channel. The decoder's own messages may quote the file, so none is passed on.
 */
import type { Metadata } from 'sharp'

import { MediaError, corrupt } from './errors.ts'
import { isUnfinishedJpeg, readJpegFrame } from './jpeg.ts'
import { MemoryGate } from './memory-gate.ts'
import { applyOrientation, findOverlookedOrientation, mayHaveXmpOrientation } from './orientation.ts'
import { convertCmyk, type Pixels } from './pixels.ts'
import { findChunk } from './png.ts'
import { MAX_PIXELS } from './preprocessor.ts'
import { loadSharp } from './sharp.ts'
import { requireFormat } from './sniff.ts'
import { checkTiff, countThumbnails } from './tiff.ts'
import { decodeBmp, readBmpSize } from './bmp.ts'

/** Bounds the buffer between the two passes of a resize. */
const MAX_SIDE = 32_768
/**
 * The default of `failOn` rejects a JPEG with stray bytes between its segments, which cameras write. With 'truncated',
 * the parts of a TIFF that cannot be decoded become black.
 */
const OPTIONS = { ignoreIcc: true, failOn: 'error', autoOrient: true, limitInputPixels: false } as const
const COLOR_SPACES: Record<string, readonly string[]> = {
  uchar: ['srgb', 'b-w', 'cmyk'],
  ushort: ['rgb16', 'grey16'],
}
const COLOR_CHANNELS: Record<string, number> = { 'b-w': 1, grey16: 1, cmyk: 4 }
/** A rotated progressive JPEG needs the most memory: this many times its pixels. */
const MAX_COPIES = 4

const gate = new MemoryGate()

interface Expected {
  /** Default: 8 or 16. */
  readonly bitDepth?: 8 | 16
}

type Header = Pick<Metadata, 'height' | 'width' | 'space' | 'depth' | 'hasAlpha'> & {
  readonly channels: number
  readonly pages?: number | undefined
  readonly overlookedOrientation?: number | undefined
}

function rejectAs(format: string): (error: unknown) => never {
  return (error) => {
    // eslint-disable-next-line tributary/no-message-parsing -- libtiff's errors have no code
    if (!String(error).includes('compression support is not configured')) throw corrupt(format)
    throw new MediaError('UnsupportedFormat', `${format} with an unsupported compression; use LZW or Deflate`)
  }
}

async function readMetadata(bytes: Uint8Array, format: string): Promise<Partial<Metadata> & Header> {
  if (format === 'BMP')
    return { ...readBmpSize(bytes), channels: 3, space: 'srgb', depth: 'uchar', hasAlpha: false }
  if (format === 'TIFF') checkTiff(bytes)
  const metadata = await (await loadSharp())(bytes, OPTIONS).metadata().catch(rejectAs(format))
  return { ...metadata, overlookedOrientation: findOverlookedOrientation(bytes, format, metadata) }
}

async function readHeader(bytes: Uint8Array, format: string): Promise<Header> {
  const frame = format === 'JPEG' && !mayHaveXmpOrientation(bytes) && readJpegFrame(bytes)
  if (!frame) return await readMetadata(bytes, format)
  return { ...frame, space: frame.channels === 1 ? 'b-w' : 'srgb', depth: 'uchar', hasAlpha: false }
}

function checkHeader(header: Header, bytes: Uint8Array, format: string, expected: Expected): void {
  checkSize(header)
  const { pages = 1 } = header
  const thumbnails = format === 'TIFF' && pages > 1 ? countThumbnails(bytes) : 0
  if (pages - thumbnails > 1 || (format === 'PNG' && isAnimated(bytes)))
    throw new MediaError('MultipleFrames', `${format} with several frames or pages; store one in each file`)
  checkSamples(header, format, expected)
}

/** Estimates the memory for decoding, and for the first pass of a resize to sides of at most `side`. */
export async function measureImage(bytes: Uint8Array, expected: Expected, side: number): Promise<number> {
  const format = requireFormat(bytes, 'image')
  const header = await readMetadata(bytes, format)
  checkHeader(header, bytes, format, expected)
  const { height, width, isProgressive } = header
  const orientation = header.overlookedOrientation ?? header.orientation ?? 1
  // Some decoders hold the whole image beside their output: a progressive JPEG as 16-bit coefficients.
  const held = isProgressive || ['WebP', 'TIFF', 'BMP'].includes(format) ? 2 : 0
  const copies = 1 + held + Number(orientation > 1)
  return height * width * (getPixelBytes(header) * copies + 1) + 4 * Math.max(height, width) * side
}

function getPixelBytes({ channels, depth }: Header): number {
  return Math.max(channels, 3) * (depth === 'ushort' ? 2 : 1)
}

export async function decodeImage(bytes: Uint8Array, expected: Expected = {}): Promise<Pixels> {
  const format = requireFormat(bytes, 'image')
  const header = await readHeader(bytes, format)
  checkHeader(header, bytes, format, expected)
  if (format === 'JPEG' && isUnfinishedJpeg(bytes)) throw corrupt(format)
  const memory = MAX_COPIES * header.height * header.width * getPixelBytes(header)
  if (format === 'BMP') return await gate.run(memory, () => decodeBmp(bytes))
  // The limit holds even if the decoder reads another size than readJpegFrame.
  const image = (await loadSharp())(bytes, { ...OPTIONS, limitInputPixels: MAX_PIXELS })
  const { space, depth, hasAlpha, overlookedOrientation } = header
  if (overlookedOrientation !== undefined) applyOrientation(image, overlookedOrientation)
  if (hasAlpha) image.removeAlpha()
  // Keeping the file's color space prevents every conversion, including that of 16 bits to 8.
  if (space !== 'srgb') image.pipelineColourspace(space).toColourspace(space)
  const { data, info } = await gate.run(memory, () =>
    image.raw({ depth }).toBuffer({ resolveWithObject: true }).catch(rejectAs(format)),
  )
  return toPixels(data, info, header)
}

function toPixels(
  bytes: Uint8Array,
  { height, width, channels }: { height: number; width: number; channels: number },
  { space, depth }: Header,
): Pixels {
  // A plain Uint8Array, not a Buffer, keeps the loops that read it monomorphic.
  const data = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
  if (space === 'cmyk' && channels === 4) return { height, width, channels: 3, data: convertCmyk(data) }
  if (channels !== 1 && channels !== 3)
    throw new MediaError('UnsupportedFormat', 'image with extra channels; convert it to grayscale or RGB')
  return { height, width, channels, data: depth === 'ushort' ? toWords(data) : data }
}

/** Views the bytes as 16-bit values. Copies them if they are not aligned. */
export function toWords(bytes: Uint8Array): Uint16Array {
  const { buffer, byteOffset } = bytes.byteOffset % 2 === 0 ? bytes : new Uint8Array(bytes)
  return new Uint16Array(buffer, byteOffset, bytes.length / 2)
}

function checkSize({ height, width }: Header): void {
  if (height * width > MAX_PIXELS)
    throw new MediaError('TooLarge', `image of more than ${MAX_PIXELS} pixels; scale it down`)
  if (Math.max(height, width) > MAX_SIDE)
    throw new MediaError('TooLarge', `image with a side of more than ${MAX_SIDE} pixels; scale it down`)
}

function checkSamples(
  { space, depth, channels, hasAlpha }: Header,
  format: string,
  { bitDepth }: Expected,
): void {
  const spaces = COLOR_SPACES[depth]
  if (!spaces)
    throw new MediaError(
      'BitDepth',
      `${format} with signed, 32-bit or float pixels; convert it to 8 or 16 bits`,
    )
  if (!spaces.includes(space) || channels - Number(hasAlpha) > (COLOR_CHANNELS[space] ?? 3))
    throw new MediaError(
      'UnsupportedFormat',
      `${format} that is not grayscale, RGB or 8-bit CMYK; convert it`,
    )
  if (depth === 'ushort' && bitDepth === 8)
    throw new MediaError(
      'BitDepth',
      `16-bit ${format}; convert it, or set the EdgeModel's image.bitDepth to 16`,
    )
  if (depth === 'uchar' && bitDepth === 16)
    throw new MediaError('BitDepth', `8-bit ${format}, but the EdgeModel's image.bitDepth is 16`)
}

/** libvips reads an animated PNG as its first frame and reports one page. */
function isAnimated(png: Uint8Array): boolean {
  const control = findChunk(png, 'acTL')?.data
  return control !== undefined && control.length >= 4 && Buffer.from(control).readUInt32BE() > 1
}
