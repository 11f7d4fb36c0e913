// Serves resumable blob downloads. Agents may read published models. Training pods may read their campaign's blobs.
import { open, type FileHandle } from 'node:fs/promises'
import type { IncomingHttpHeaders, ServerResponse } from 'node:http'
import { byteCountHeader } from '#federation/wire/transfer/http.ts'
import { TRANSFER_LIMIT_HEADER } from '#federation/wire/protocol.ts'
import { MIN_BYTES_PER_SECOND, Pacer } from '#federation/wire/transfer/pacer.ts'
import { sendFile, type ByteRange } from '#federation/wire/transfer/send-file.ts'
import { writeBlobHeaders } from './blob-headers.ts'
import { RequestError } from '../errors.ts'
import { requireMethod, type Exchange } from './http.ts'
import type { HubMetrics } from './metrics.ts'
import type { ReviewedIdentity } from './identity.ts'
import { SmallBlobCache } from './small-blob-cache.ts'
import type { BlobStore } from '../store/blobs.ts'

interface ByteCounter {
  add(bytes: number): void
}

export interface BlobServerContext {
  readonly blobs: BlobStore
  readonly metrics: HubMetrics
  readonly mayRead: (identity: ReviewedIdentity, digest: string) => boolean
  /** Where to count this caller's downloads, besides the metrics. */
  readonly findCounter?: (identity: ReviewedIdentity) => ByteCounter | undefined
  /** Counts the sent bytes against the node that runs the calling pod. */
  readonly onTransfer?: (identity: ReviewedIdentity, bytes: number) => void
  readonly idleMs: number
}

export class BlobServer {
  readonly #context: BlobServerContext
  readonly #cache: SmallBlobCache

  constructor(context: BlobServerContext) {
    this.#context = context
    this.#cache = new SmallBlobCache(context.blobs)
  }

  async serve(exchange: Exchange, identity: ReviewedIdentity, digest: string): Promise<void> {
    requireMethod(exchange, ['GET', 'HEAD'])
    // A forbidden blob is indistinguishable from a missing one.
    const found = this.#context.mayRead(identity, digest) ? await this.#cache.find(digest) : undefined
    if (!found) throw new RequestError('missing', 'UnknownBlob', `blob ${digest} not found`)
    const { size, bytes } = found
    const pacer = createPacer(exchange.request.headers)
    const start = writeBlobHeaders(exchange, { digest, size })
    if (start === undefined) return
    const counter = this.#context.findCounter?.(identity)
    const count = (sent: number): void => {
      this.#context.metrics.bytesSent.inc(sent)
      counter?.add(sent)
      this.#context.onTransfer?.(identity, sent)
    }
    if (bytes && !pacer) {
      this.#sendBuffer(bytes.subarray(start), exchange.response)
      count(bytes.length - start)
      return
    }
    await using file = await open(this.#context.blobs.path(digest))
    await this.#send(file, { start, end: size }, exchange.response, { pacer, count })
  }

  #sendBuffer(bytes: Buffer, response: ServerResponse): void {
    const idle = new IdleTimer(this.#context.idleMs, () => response.destroy())
    response.once('close', () => idle.stop())
    response.end(bytes)
  }

  async #send(
    file: FileHandle,
    range: ByteRange,
    response: ServerResponse,
    { pacer, count }: { pacer: Pacer | undefined; count: (bytes: number) => void },
  ): Promise<void> {
    const idle = new IdleTimer(this.#context.idleMs, () => response.destroy())
    const onSent = (bytes: number): void => {
      idle.touch()
      count(bytes)
    }
    try {
      await sendFile(file, range, response, { onSent, pacer })
      response.end()
    } catch {
      // The client disconnected or stalled. It will resume with a range request.
      response.destroy()
    } finally {
      idle.stop()
    }
  }
}

/** Invokes the callback if `touch()` has not been called for `ms` milliseconds. */
export class IdleTimer {
  readonly #timer: NodeJS.Timeout

  constructor(ms: number, onIdle: () => void) {
    this.#timer = setTimeout(onIdle, ms)
  }

  touch(): void {
    this.#timer.refresh()
  }

  stop(): void {
    clearTimeout(this.#timer)
  }
}

/** The client sends the download rate limit in a header, because only the client knows its network link. */
function createPacer(headers: IncomingHttpHeaders): Pacer | undefined {
  const given = headers[TRANSFER_LIMIT_HEADER]
  if (given === undefined) return undefined
  const bytesPerSecond = byteCountHeader(headers, TRANSFER_LIMIT_HEADER) ?? 0
  if (bytesPerSecond >= MIN_BYTES_PER_SECOND) return new Pacer(bytesPerSecond)
  throw new RequestError(
    'invalid',
    'InvalidTransferLimit',
    `${TRANSFER_LIMIT_HEADER} is ${String(given).slice(0, 32)}, expected at least ${MIN_BYTES_PER_SECOND} bytes per second`,
  )
}
