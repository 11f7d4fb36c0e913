// Retry delays requested by an overloaded server, through a gRPC trailer or the Retry-After header.
import type { IncomingMessage } from 'node:http'

import { readRetryAfterMs } from '#util/retry-after.ts'
import { PUSHBACK_TRAILER } from './protocol.ts'

const MAX_PUSHBACK_MS = 10 * 60_000

/** An HTTP error response with a Retry-After header. */
export class RetryAfterError extends Error {
  override readonly name = 'RetryAfterError'
  readonly waitMs: number

  constructor(message: string, waitMs: number) {
    super(message)
    this.waitMs = waitMs
  }
}

export function toRetryableError(message: string, { headers }: Pick<IncomingMessage, 'headers'>): Error {
  const waitMs = readRetryAfterMs(headers)
  return waitMs === undefined ? new Error(message) : new RetryAfterError(message, waitMs)
}

/** Returns the server-requested delay, or undefined if the error carries none. */
export function pushbackMs(error: Error): number | undefined {
  const requested = error instanceof RetryAfterError ? error.waitMs : trailerMs(error)
  return requested === undefined ? undefined : Math.min(requested, MAX_PUSHBACK_MS)
}

function trailerMs(error: Error): number | undefined {
  const { metadata } = error as Partial<{ metadata: { get: (key: string) => unknown[] } }>
  const value = metadata?.get(PUSHBACK_TRAILER)[0]
  return typeof value === 'string' && /^\d{1,9}$/.test(value) ? Number(value) : undefined
}
