// Streams a text file, detecting gzip, zstd and UTF-16. Yields UTF-8 or the file's own ASCII-compatible code page. The
// byte limit applies after decompression.
import { type FileHandle, open } from 'node:fs/promises'
import { type Transform, pipeline } from 'node:stream'
import { type Zlib, createGunzip, createZstdDecompress } from 'node:zlib'

import { UnreadableError } from '../table/errors.ts'
import { adviseByContent, UNSUPPORTED_BYTES } from '../unsupported/formats.ts'

const CHUNK_BYTES = 256 * 1024
/** Bytes needed to detect UTF-16. */
const START_BYTES = 64

const GZIP = '\u001F\u008B'
/** Matches the start of a zstd data frame or skippable frame. Files from `pzstd` begin with a skippable frame. */
const ZSTD = /^(?:\(\u00B5\/\u00FD|[P-_]\*M\cX)/

/** Magic bytes of unsupported compressions. */
const UNSUPPORTED_FORMATS: readonly (readonly [start: RegExp, name: string])[] = [
  // Also matches the first block's magic number or the end-of-stream marker, because a column name may start with BZh.
  // The block's checksum is followed by a flag and a 24-bit offset whose first byte is a control character.
  [/^BZh[1-9](?:1AY&SY[\s\S]{0,8}[^\t\n\r -\u00FF]|\cWrE8P)/, 'compressed with bzip2'],
  [/^\u00FD7zXZ/, 'compressed with xz'],
]

export interface TextChunk {
  /** Valid until the next chunk is requested. */
  readonly chunk: Buffer
  /** Length of the whole text, if known. */
  readonly total: number | undefined
  readonly compression: 'gzip' | 'zstd' | undefined
  /** Undefined if the encoding is unknown and the bytes are passed through. */
  readonly encoding: string | undefined
}

/** @param declared a TextDecoder encoding label; auto-detected if absent */
export async function* readTextChunks(
  path: string,
  maximumBytes: number,
  declared?: string,
): AsyncGenerator<TextChunk> {
  await using file = await open(path)
  let bytes = 0
  let encoding = declared
  let decode: ((chunk: Buffer) => Buffer) | undefined
  const { size } = await file.stat()
  const compression = await detectCompression(file)
  const total = compression ? undefined : size
  for await (const chunk of { gzip: readGzip, zstd: readZstd, plain }[compression ?? 'plain'](file)) {
    bytes += chunk.length
    // The file may also grow while it is read.
    if (Math.max(bytes, total ?? 0) > maximumBytes)
      throw new UnreadableError(`it has more than ${maximumBytes} bytes`)
    if (!decode) encoding ??= detectUtf16(chunk)
    decode ??= createDecoder(encoding)
    yield { chunk: decode(chunk), total, compression, encoding }
  }
  if (bytes < (total ?? 0)) throw new UnreadableError('it was truncated while being read')
}

async function detectCompression(file: FileHandle): Promise<TextChunk['compression']> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(UNSUPPORTED_BYTES), 0, UNSUPPORTED_BYTES, 0)
  const start = buffer.toString('latin1', 0, bytesRead)
  if (start.startsWith(GZIP)) return 'gzip'
  if (ZSTD.test(start)) return 'zstd'
  const advice = adviseByContent(buffer.subarray(0, bytesRead))
  if (advice) throw new UnreadableError(`it is ${advice}`)
  const other = UNSUPPORTED_FORMATS.find(([first]) => first.test(start))
  if (other)
    throw new UnreadableError(`it is ${other[1]}; save it as CSV, plain or compressed with gzip or zstd`)
  return undefined
}

/** Continues past NUL bytes that a power failure left between gzip members. Node.js silently stops at them. */
async function* readGzip(file: FileHandle): AsyncGenerator<Buffer> {
  for (let start: number | undefined = 0; start !== undefined;) {
    // Emit NUL bytes so that readers count the damage. In UTF-16, a NUL character takes two bytes.
    if (start > 0) yield Buffer.alloc(2)
    const unpack = createGunzip({ chunkSize: CHUNK_BYTES })
    yield* decompress(feedChunks(unpack, file, start), unpack, 'it is a truncated or corrupt gzip file')
    start = await findNonZero(file, start + unpack.bytesWritten)
  }
}

async function findNonZero(file: FileHandle, start: number): Promise<number | undefined> {
  let position = start
  for await (const chunk of plain(file, start)) {
    const at = chunk.findIndex(Boolean)
    if (at >= 0) return position + at
    position += chunk.length
  }
  return undefined
}

function readZstd(file: FileHandle): AsyncGenerator<Buffer> {
  // By default, Node.js silently drops bytes after a frame, including the start of a truncated next frame.
  const unpack = createZstdDecompress({ chunkSize: CHUNK_BYTES, rejectGarbageAfterEnd: true })
  return decompress(feedChunks(unpack, file, 0), unpack, 'it is a truncated or corrupt zstd file')
}

/** Stops when the decompressor leaves input unused. The pipeline consumes a chunk before requesting the next. */
async function* feedChunks(unpack: Zlib, file: FileHandle, start: number): AsyncGenerator<Buffer> {
  let written = 0
  for await (const chunk of plain(file, start)) {
    written += chunk.length
    yield Buffer.from(chunk)
    if (unpack.bytesWritten < written) return
  }
}

async function* decompress(
  source: AsyncIterable<Buffer>,
  unpack: Transform,
  fault: string,
): AsyncGenerator<Buffer> {
  // Errors surface in the loop below.
  pipeline(source, unpack, () => undefined)
  try {
    for await (const chunk of unpack) yield chunk as Buffer
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (code === 'ZSTD_error_frameParameter_windowTooLarge')
      throw new UnreadableError('its zstd window is larger than 128 MiB; compress it without --long')
    throw /^(?:Z|ERR_TRAILING_JUNK)/.test(code) ? new UnreadableError(fault) : error
  }
}

/** Reuses one buffer, so a chunk is valid until the next one is requested. */
async function* plain(file: FileHandle, start = 0): AsyncGenerator<Buffer> {
  const chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES)
  let position = start
  for (;;) {
    const { bytesRead } = await file.read(chunk, 0, CHUNK_BYTES, position)
    if (bytesRead === 0) return
    position += bytesRead
    yield chunk.subarray(0, bytesRead)
  }
}

function createDecoder(encoding: string | undefined): (chunk: Buffer) => Buffer {
  if (encoding === undefined || encoding === 'UTF-8') return (chunk) => chunk
  const decoder = new TextDecoder(encoding)
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }))
}

/** Detects UTF-16 by its byte-order mark or, failing that, by a NUL in every other byte of ASCII text. */
function detectUtf16(start: Buffer): 'UTF-16LE' | 'UTF-16BE' | undefined {
  const mark = start.toString('latin1', 0, 2)
  if (mark === '\u00FF\u00FE') return 'UTF-16LE'
  if (mark === '\u00FE\u00FF') return 'UTF-16BE'
  const letters = start.toString('latin1', 0, START_BYTES)
  if (/^(?:[^\0]\0){4,}[^\0]?$/.test(letters)) return 'UTF-16LE'
  if (/^(?:\0[^\0]){4,}\0?$/.test(letters)) return 'UTF-16BE'
  return undefined
}
