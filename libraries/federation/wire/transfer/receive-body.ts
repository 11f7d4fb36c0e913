// Streams an HTTP body to disk in large batches and validates it on the way, so the file is never re-read. Receiving,
// writing and validation overlap, and a slow disk applies backpressure. Bytes received before a disconnect are written
// too, so the transfer can resume.
import type { FileHandle } from 'node:fs/promises'
import { finished, type Readable } from 'node:stream'

/** Batch size. About two batches per body are in memory at once. */
const BATCH_BYTES = 1024 * 1024
const BATCH_CHUNKS = 256
/** A background fsync starts each time this many bytes have been written. */
const FLUSH_BYTES = 4 * BATCH_BYTES
/** A partial batch is written after this delay, so that progress on a slow link is not lost. */
const MAX_WAIT_MS = 100

/** A streaming validator that sees the file's bytes in order from the start. */
export interface BodyCheck {
  /** Bytes seen so far. */
  readonly size: number
  push(bytes: Uint8Array): void
}

export interface BodyTarget {
  readonly file: FileHandle
  /** The check must already have seen the file's existing bytes. It receives the new bytes as they arrive. */
  readonly check: BodyCheck
  /** Maximum number of bytes to accept. */
  readonly room: number
  readonly onBytes?: (count: number) => void
}

export type BodyEnd = 'whole' | 'interrupted' | 'tooLong'

/** Never destroys `body`. After a disk error, `check` no longer matches the file. A failed fsync empties the file. */
export async function receiveBody(body: Readable, target: BodyTarget): Promise<BodyEnd> {
  const batches = new BatchReader(body, target)
  const flushes = new BackgroundFlusher(target.file)
  try {
    for (let batch = await batches.next(); batch.length > 0; batch = await batches.next()) {
      const written = writeFully(target.file, batch, target.check.size)
      // Avoids an unhandled rejection if the check throws before the write is awaited.
      written.catch(() => undefined)
      for (const chunk of batch) target.check.push(chunk)
      await written
      for (const chunk of batch) release(chunk)
      flushes.wrote(target.check.size)
    }
  } finally {
    batches.release()
    await flushes.end()
  }
  flushes.throwIfFailed()
  return batches.end ?? 'interrupted'
}

/** Feeds the file's bytes [check.size, end) into the check, to resume an earlier transfer. */
export async function replayIntoCheck(check: BodyCheck, file: FileHandle, end: number): Promise<void> {
  const buffer = Buffer.allocUnsafe(Math.min(BATCH_BYTES, Math.max(0, end - check.size)))
  while (check.size < end) {
    const wanted = Math.min(buffer.length, end - check.size)
    const { bytesRead } = await file.read(buffer, 0, wanted, check.size)
    if (bytesRead === 0) throw new Error(`the file ends at byte ${check.size}, not at ${end}`)
    check.push(buffer.subarray(0, bytesRead))
  }
}

/** Fsyncs early to shorten the final fsync. Empties the file on error, since the kernel reports errors once. */
class BackgroundFlusher {
  readonly #file: FileHandle
  #running: Promise<void> | undefined
  #next = FLUSH_BYTES
  #failure: Error | undefined

  constructor(file: FileHandle) {
    this.#file = file
  }

  wrote(size: number): void {
    if (this.#running || size < this.#next) return
    this.#next = size + FLUSH_BYTES
    this.#running = this.#flush()
  }

  /** Waits for any running fsync, after which the file may be closed. */
  async end(): Promise<void> {
    await this.#running
    if (this.#failure) await this.#file.truncate(0)
  }

  throwIfFailed(): void {
    if (this.#failure) throw this.#failure
  }

  async #flush(): Promise<void> {
    try {
      await this.#file.datasync()
    } catch (error) {
      this.#failure ??= error instanceof Error ? error : new Error(String(error))
    } finally {
      this.#running = undefined
    }
  }
}

class BatchReader {
  readonly #body: Readable
  readonly #target: BodyTarget
  readonly #onData = (chunk: Buffer): void => this.#take(chunk)
  readonly #unsubscribe: () => void
  #chunks: Buffer[] = []
  #bytes = 0
  #received = 0
  #wake: (() => void) | undefined
  #due: NodeJS.Timeout | undefined
  /** Undefined until the body has ended. */
  end: BodyEnd | undefined

  constructor(body: Readable, target: BodyTarget) {
    this.#body = body
    this.#target = target
    this.#unsubscribe = finished(body, { writable: false }, (error) =>
      this.#finish(error ? 'interrupted' : 'whole'),
    )
    body.on('data', this.#onData)
  }

  /** Returns the next batch, which may be partial, or an empty array once the body is exhausted. */
  async next(): Promise<Buffer[]> {
    if (!this.#isFull() && this.end === undefined) {
      if (this.#bytes > 0) this.#wakeSoon()
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    clearTimeout(this.#due)
    const batch = this.#chunks
    this.#chunks = []
    this.#bytes = 0
    if (this.end === undefined) this.#body.resume()
    return batch
  }

  /** Detaches from the body stream. */
  release(): void {
    clearTimeout(this.#due)
    this.#body.off('data', this.#onData)
    this.#unsubscribe()
  }

  #take(chunk: Buffer): void {
    if (this.end !== undefined) return
    this.#received += chunk.byteLength
    if (this.#received > this.#target.room) {
      this.#finish('tooLong')
      return
    }
    this.#target.onBytes?.(chunk.byteLength)
    this.#chunks.push(chunk)
    this.#bytes += chunk.byteLength
    if (this.#isFull()) {
      this.#body.pause()
      this.#wake?.()
    } else if (this.#bytes === chunk.byteLength) this.#wakeSoon()
  }

  #wakeSoon(): void {
    clearTimeout(this.#due)
    this.#due = setTimeout(() => this.#wake?.(), MAX_WAIT_MS)
  }

  #finish(end: BodyEnd): void {
    this.end ??= end
    this.#wake?.()
  }

  #isFull(): boolean {
    return this.#bytes >= BATCH_BYTES || this.#chunks.length >= BATCH_CHUNKS
  }
}

/** Frees an unshared chunk now. Unfreed chunks trigger full GCs, which cost more than the transfer itself. */
function release({ buffer, byteLength }: Buffer): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}

/** Writes all chunks at `position`, retrying short writes. */
export async function writeFully(
  file: FileHandle,
  chunks: readonly Uint8Array[],
  position: number,
): Promise<void> {
  let rest = [...chunks]
  let at = position
  while (rest.length > 0) {
    const { bytesWritten } = await file.writev(rest, at)
    at += bytesWritten
    rest = dropBytes(rest, bytesWritten)
  }
}

function dropBytes(chunks: readonly Uint8Array[], count: number): Uint8Array[] {
  let left = count
  return chunks.flatMap((chunk) => {
    const skipped = Math.min(left, chunk.byteLength)
    left -= skipped
    return skipped === chunk.byteLength ? [] : [chunk.subarray(skipped)]
  })
}
