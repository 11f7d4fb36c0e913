// Finds the end of a JPEG by following its markers (ITU-T T.81, annex B), without decoding it. Segments are skipped by
// their length, so the end marker of an EXIF thumbnail does not end the image.

export const JPEG_START = Buffer.from([0xff, 0xd8, 0xff])

const SOI = 0xd8
const EOI = 0xd9
const SOS = 0xda
const FIRST_RESTART = 0xd0
const LAST_RESTART = 0xd7
/** The lowest marker that has a segment. Lower values after 0xff are stuffing or stray bytes. */
const FIRST_SEGMENT = 0xc0

export type ScanResult = 'complete' | 'incomplete' | 'broken'

/** Scans one image while it arrives. Each byte is visited once. */
export class JpegScanner {
  /** After `complete`, the length of the image. After `broken`, the offset of the unexpected marker. */
  position = 2
  /** Offset of the first scan. All metadata precedes it. */
  scanStart = 0

  /** @param bytes all bytes received so far, beginning with JPEG_START */
  advance(bytes: Buffer): ScanResult {
    for (;;) {
      const at = bytes.indexOf(0xff, this.position)
      this.position = at < 0 ? Math.max(this.position, bytes.length) : at
      const marker = bytes[this.position + 1]
      if (marker === undefined) return 'incomplete'
      const result = this.#readMarker(marker, bytes)
      if (result) return result
    }
  }

  #readMarker(marker: number, bytes: Buffer): ScanResult | undefined {
    if (marker === SOI) return 'broken'
    if (marker === EOI) {
      this.position += 2
      return this.scanStart > 0 ? 'complete' : 'broken'
    }
    if (!hasSegment(marker)) this.position += 1
    else if (this.position + 4 > bytes.length) return 'incomplete'
    else {
      if (marker === SOS) this.scanStart ||= this.position
      this.position += 2 + bytes.readUInt16BE(this.position + 2)
    }
    return undefined
  }
}

function hasSegment(marker: number): boolean {
  return marker >= FIRST_SEGMENT && marker !== 0xff && (marker < FIRST_RESTART || marker > LAST_RESTART)
}

export interface Jpeg {
  /** The image without any bytes that follow it. */
  readonly bytes: Buffer
  /** The compressed pixels, without metadata such as the time of capture. */
  readonly scans: Buffer
}

export function isJpeg(bytes: Uint8Array): boolean {
  return JPEG_START.equals(bytes.subarray(0, JPEG_START.length))
}

/** Returns undefined unless the payload begins with a complete JPEG. */
export function parseJpeg(payload: Uint8Array): Jpeg | undefined {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length)
  const scanner = new JpegScanner()
  if (!isJpeg(bytes) || scanner.advance(bytes) !== 'complete') return undefined
  const { position, scanStart } = scanner
  return { bytes: bytes.subarray(0, position), scans: bytes.subarray(scanStart, position) }
}
