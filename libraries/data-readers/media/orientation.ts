// Orientations that Pillow applies but the decoder overlooks: in XMP, and in a PNG's late or textual EXIF data.
import type { Metadata, Sharp } from 'sharp'

import { findChunk } from './png.ts'
import { readOrientationTag } from './tiff.ts'

const XMP_PROPERTY = 'tiff:Orientation'
const XMP_ORIENTATION = new RegExp(`${XMP_PROPERTY}(?:="|>)([1-8])`)
const EXIF_PREFIX = 'Exif\0\0'
/** For orientations 1 to 8: whether to mirror left and right, and the clockwise rotation after that. */
const TRANSFORMS = [
  [false, 0],
  [true, 0],
  [false, 180],
  [true, 180],
  [true, 270],
  [false, 90],
  [true, 90],
  [false, 270],
] as const

/** A quick search, which spares most JPEGs the decoder's slow reading of their metadata. */
export function mayHaveXmpOrientation(file: Uint8Array): boolean {
  return toBuffer(file).includes(XMP_PROPERTY)
}

/** Returns undefined if the file has no orientation, or one that the decoder applies. EXIF has precedence over XMP. */
export function findOverlookedOrientation(
  file: Uint8Array,
  format: string,
  metadata: Metadata,
): number | undefined {
  // For a TIFF, the decoder reports 1 even without the tag.
  if ((format === 'TIFF' ? readOrientationTag(file) : metadata.orientation) !== undefined) return undefined
  const exif = format === 'PNG' ? findPngExif(file, metadata) : undefined
  const digit = XMP_ORIENTATION.exec(metadata.xmp?.toString('latin1') ?? '')?.[1]
  return (exif && readOrientationTag(exif)) ?? (digit === undefined ? undefined : Number(digit))
}

export function applyOrientation(image: Sharp, orientation: number): void {
  const [isMirrored, degrees] = TRANSFORMS[orientation - 1] ?? TRANSFORMS[0]
  image.flop(isMirrored).rotate(degrees)
}

function findPngExif(png: Uint8Array, { comments }: Metadata): Buffer {
  // The text has three lines of header, then hexadecimal digits.
  const { text = '' } = comments?.find(({ keyword }) => keyword === 'Raw profile type exif') ?? {}
  const chunk = findChunk(png, 'eXIf', 'IEND')
  const exif = chunk ? toBuffer(chunk.data) : Buffer.from(text.split('\n').slice(3).join(''), 'hex')
  return exif.subarray(exif.indexOf(EXIF_PREFIX) === 0 ? EXIF_PREFIX.length : 0)
}

const toBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
