// Reads the TIFF tags that the decoder misreads or does not expose.
import { MediaError } from './errors.ts'

const TAG = { subfileType: 254, bits: 258, compression: 259, photometric: 262, orientation: 274 }
/** The bit of the subfile type that marks a smaller copy of another page. */
const REDUCED = 1
/** Also ends a chain of directories that loops. */
const MAX_DIRECTORIES = 32
const YCBCR = 6
/** The old and the current JPEG compression. Only their decoder converts YCbCr to RGB. */
const JPEG = [6, 7]
/** By type: BYTE, SHORT and LONG. */
const VALUE_BYTES: Record<number, number> = { 1: 1, 3: 2, 4: 4 }

type Tags = ReadonlyMap<number, number>

/** Rejects the kinds of TIFF that the decoder misreads, or reports only as corrupt. */
export function checkTiff(tiff: Uint8Array): void {
  const [tags = new Map<number, number>()] = readDirectories(tiff)
  if (tags.get(TAG.photometric) === YCBCR && !JPEG.includes(tags.get(TAG.compression) ?? 1))
    throw new MediaError('UnsupportedFormat', 'YCbCr TIFF without JPEG compression; convert it to RGB')
  const bits = tags.get(TAG.bits) ?? 1
  if (bits > 8 && bits < 16) throw new MediaError('BitDepth', 'TIFF with 9 to 15 bits; convert it to 16 bits')
}

/** Counts the pages after the first that are thumbnails or overviews, unless the first is one too. */
export function countThumbnails(tiff: Uint8Array): number {
  const isReduced = [...readDirectories(tiff)].map(
    (tags) => ((tags.get(TAG.subfileType) ?? 0) & REDUCED) !== 0,
  )
  return isReduced[0] ? 0 : isReduced.filter(Boolean).length
}

/** Also takes EXIF data, which has the structure of a TIFF. */
export function readOrientationTag(tiff: Uint8Array): number | undefined {
  const [tags] = readDirectories(tiff)
  return tags?.get(TAG.orientation)
}

/** Yields each directory's tags that have one integer. A truncated file is left to the decoder. */
function* readDirectories(file: Uint8Array): Generator<Tags> {
  const tiff = Buffer.from(file.buffer, file.byteOffset, file.length)
  const isLittle = tiff[0] === 0x49
  const read = (at: number, bytes: number): number => {
    if (at + bytes > tiff.length) return 0
    if (bytes === 8) return Number(isLittle ? tiff.readBigUInt64LE(at) : tiff.readBigUInt64BE(at))
    return isLittle ? tiff.readUIntLE(at, bytes) : tiff.readUIntBE(at, bytes)
  }
  // BigTIFF has wider offsets and counts.
  const [word, countBytes] = read(2, 2) === 43 ? ([8, 8] as const) : ([4, 2] as const)
  const entryBytes = 4 + 2 * word
  for (let directory = read(word, word), count = 0; directory !== 0 && count < MAX_DIRECTORIES; count++) {
    const end = Math.min(tiff.length, directory + countBytes + read(directory, countBytes) * entryBytes)
    const tags = new Map<number, number>()
    for (let at = directory + countBytes; at < end; at += entryBytes) {
      const bytes = VALUE_BYTES[read(at + 2, 2)]
      if (bytes && read(at + 4, word) === 1) tags.set(read(at, 2), read(at + 4 + word, bytes))
    }
    yield tags
    directory = read(end, word)
  }
}
