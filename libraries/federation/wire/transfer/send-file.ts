// Streams a file range with backpressure. Double buffering overlaps reading and sending without allocating.
import type { FileHandle } from 'node:fs/promises'
import type { Writable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'

import type { Pacer } from './pacer.ts'

const CHUNK_BYTES = 256 * 1024

/** The half-open range [start, end). */
export interface ByteRange {
  readonly start: number
  readonly end: number
}

export interface SendOptions {
  /** Called with the length of each chunk once it is written to the socket. */
  readonly onSent?: (bytes: number) => void
  /** Limits the rate. Unlimited by default. */
  readonly pacer?: Pacer | undefined
}

/** Leaves the stream open. Rejects if the file is too short or the connection closes. */
export async function sendFile(
  file: FileHandle,
  { start, end }: ByteRange,
  outgoing: Writable,
  { onSent, pacer }: SendOptions = {},
): Promise<void> {
  const chunkBytes = Math.min(CHUNK_BYTES, end - start, pacer?.chunkBytes ?? Infinity)
  let current = Buffer.allocUnsafeSlow(chunkBytes)
  let other = Buffer.allocUnsafeSlow(chunkBytes)
  let sent: Promise<void> = Promise.resolve()
  for (let at = start; at < end;) {
    const chunk = current.subarray(0, Math.min(chunkBytes, end - at))
    const { bytesRead } = await file.read(chunk, 0, chunk.length, at)
    if (bytesRead === 0) throw new Error(`the file ends at byte ${at}, not at ${end}`)
    await sent
    sent = write(outgoing, chunk.subarray(0, bytesRead)).then(() => onSent?.(bytesRead))
    // Avoids an unhandled rejection while the loop is still reading the next chunk.
    sent.catch(() => undefined)
    at += bytesRead
    if (pacer) await delay(pacer.waitMs(bytesRead, performance.now()))
    ;[current, other] = [other, current]
  }
  await sent
}

/** Resolves when the buffer can be reused. Also watches 'close', because the write callback may never fire. */
async function write(outgoing: Writable, bytes: Uint8Array): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const onClose = (): void => reject(new Error('the connection ended before everything was sent'))
    outgoing.once('close', onClose)
    outgoing.write(bytes, (error) => {
      outgoing.off('close', onClose)
      if (error) reject(error)
      else resolve()
    })
  })
}
