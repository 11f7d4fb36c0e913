// Keeps a gRPC stream to the hub open until the signal aborts. Reconnects after an error, a timeout or a clean close.
// `onOpen` sends the initial messages of each new stream. Messages are delivered in order.
import type { ClientDuplexStream } from '@grpc/grpc-js'

import { Backoff, type BackoffOptions } from '#util/backoff.ts'
import { sleep } from '#util/sleep.ts'
import { addTlsHint } from './tls-hint.ts'
import { pushbackMs } from './pushback.ts'

export interface OpenCall<Request, Response> {
  readonly call: ClientDuplexStream<Request, Response>
  readonly close: () => void
}

/** Calls `onSent` once the message has left the stream's buffer, or the stream has closed. */
export type Send<Request> = (message: Request, onSent?: () => void) => void

export interface StreamOptions<Request, Response> {
  readonly open: () => OpenCall<Request, Response>
  /** Called first on every new stream. `send` is a no-op once that stream has closed. */
  readonly onOpen: (send: Send<Request>) => void
  readonly onMessage: (message: Response) => void
  readonly onRetry: (error: Error, waitMs: number) => void
  readonly signal: AbortSignal
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Timeout for the hub's first message. */
  readonly firstMessageMs?: number
  readonly backoff?: BackoffOptions | undefined
}

export const FIRST_MESSAGE_MS = 30_000
/** A stream that stays open this long resets the backoff. */
export const STABLE_STREAM_MS = 10_000

/** Rejects only on abort, with the signal's reason. */
export async function keepStreamOpen<Request, Response>(
  options: StreamOptions<Request, Response>,
): Promise<never> {
  const backoff = new Backoff(options.random, options.backoff)
  for (;;) {
    options.signal.throwIfAborted()
    const stableTimer = setTimeout(() => {
      backoff.reset()
    }, STABLE_STREAM_MS)
    const error = await runStream(options)
    clearTimeout(stableTimer)
    options.signal.throwIfAborted()
    const waitMs = backoff.next(pushbackMs(error))
    options.onRetry(error, waitMs)
    await sleep(waitMs, options.signal)
  }
}

/** Runs one stream and resolves with the error that ended it. */
async function runStream<Request, Response>(options: StreamOptions<Request, Response>): Promise<Error> {
  const { call, close } = options.open()
  let closed = false
  const unsent = new Set<() => void>()
  const abort = () => {
    call.cancel()
  }
  options.signal.addEventListener('abort', abort, { once: true })
  try {
    return await new Promise<Error>((resolve) => {
      const firstMessageTimer = setTimeout(() => {
        resolve(new Error('the hub sent nothing after the stream was opened'))
        call.cancel()
      }, options.firstMessageMs ?? FIRST_MESSAGE_MS)
      call.on('data', (message: Response) => {
        clearTimeout(firstMessageTimer)
        if (!closed) options.onMessage(message)
      })
      const end = (error: Error) => {
        clearTimeout(firstMessageTimer)
        resolve(addTlsHint(error))
      }
      call.on('error', end)
      call.on('end', () => {
        end(new Error('the hub ended the stream'))
      })
      options.onOpen((message, onSent) => {
        const settle = (): void => {
          if (unsent.delete(settle)) onSent?.()
        }
        unsent.add(settle)
        if (closed) settle()
        else call.write(message, settle)
      })
    })
  } finally {
    closed = true
    options.signal.removeEventListener('abort', abort)
    call.cancel()
    close()
    for (const settle of unsent) settle()
  }
}
