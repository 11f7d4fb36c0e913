// Cuts an MJPEG stream (multipart/x-mixed-replace) into frames. Cameras omit or miscount Content-Length, and use another
// boundary than they declare, so neither is trusted. A frame starts after a part's headers and ends where its own JPEG
// structure ends. It is therefore delivered without waiting for the next part.
import { JPEG_START, JpegScanner } from '../../frames/jpeg.ts'

export interface FrameHandlers {
  /** The bytes are valid only during the call. */
  readonly onFrame: (frame: Buffer) => void
  readonly onSkip: (reason: 'brokenFrame' | 'tooLarge') => void
}

/** How many bytes before an image are searched for its part's boundary or headers. */
const HEADER_BYTES = 2048
const HEADER_TEXT = /--|content-/i
const LINE_FEED = 0x0a

export class MjpegParser {
  readonly #maxFrameBytes: number
  readonly #handlers: FrameHandlers
  #buffer = Buffer.alloc(0)
  #length = 0
  /** Offset of the current frame. Between frames, the offset at which the search resumes. */
  #start = 0
  /** Undefined between frames. */
  #scanner: JpegScanner | undefined

  constructor(maxFrameBytes: number, handlers: FrameHandlers) {
    this.#maxFrameBytes = maxFrameBytes
    this.#handlers = handlers
  }

  push(chunk: Uint8Array): void {
    this.#append(chunk)
    const bytes = this.#buffer.subarray(0, this.#length)
    for (;;) {
      this.#scanner ??= this.#findFrame(bytes)
      if (!this.#scanner || !this.#scanFrame(bytes.subarray(this.#start), this.#scanner)) return
    }
  }

  #findFrame(bytes: Buffer): JpegScanner | undefined {
    const start = findPart(bytes, this.#start)
    this.#start = start < 0 ? Math.max(this.#start, bytes.length - JPEG_START.length + 1) : start
    return start < 0 ? undefined : new JpegScanner()
  }

  /** Returns whether the frame has ended. */
  #scanFrame(bytes: Buffer, scanner: JpegScanner): boolean {
    const result = scanner.advance(bytes)
    const length = Math.min(scanner.position, bytes.length)
    const frame = bytes.subarray(0, length)
    if (length > this.#maxFrameBytes) this.#handlers.onSkip('tooLarge')
    else if (result === 'incomplete') return false
    // If the camera cut a frame off inside a segment, the scanner has run into the next part.
    else if (result === 'broken' || findPart(frame, 1) >= 0) this.#handlers.onSkip('brokenFrame')
    else this.#handlers.onFrame(frame)
    this.#start += length
    this.#scanner = undefined
    return true
  }

  /** Drops consumed bytes only when the buffer is full, and then doubles it, so that the cost stays linear. */
  #append(chunk: Uint8Array): void {
    if (this.#length + chunk.length > this.#buffer.length) {
      const dropped = Math.max(0, this.#start - HEADER_BYTES)
      const kept = this.#buffer.subarray(dropped, this.#length)
      this.#buffer = Buffer.concat([kept], 2 * (kept.length + chunk.length))
      this.#length = kept.length
      this.#start -= dropped
    }
    this.#buffer.set(chunk, this.#length)
    this.#length += chunk.length
  }
}

/** Returns the offset of the first image that follows a part's headers, unlike a thumbnail, or else -1. */
function findPart(bytes: Buffer, from: number): number {
  for (let at = bytes.indexOf(JPEG_START, from); at >= 0; at = bytes.indexOf(JPEG_START, at + 1)) {
    if (bytes[at - 1] !== LINE_FEED) continue
    const before = bytes.subarray(Math.max(0, at - HEADER_BYTES), at)
    const textStart = before.findLastIndex((byte) => byte === 0 || byte === 0xff) + 1
    if (HEADER_TEXT.test(before.toString('latin1', textStart))) return at
  }
  return -1
}
