// Repeats a request that a storage server rejected as overloaded or failing. Writes can be repeated too: they store the
// same bytes again, and the caller of a conditional write reads back what it finds.
import { Readable } from 'node:stream'
import { readRetryAfterMs } from '#util/retry-after.ts'
import { sleep } from '#util/sleep.ts'
import { StorageError } from '../storage-error.ts'
import type { HttpRequest, HttpResponse, HttpStream } from './client.ts'

type Request<Response> = (url: string, outgoing: HttpRequest) => Promise<Response>

const BACKOFF_MS = [1000, 2000, 4000]
/** A longer wait fails the request, so that the user sees why nothing happens. */
const MAX_TOTAL_WAIT_MS = 30_000
/** The user may have removed the cause, for example by buying a higher rate limit. */
const MAX_PAUSE_MS = 10 * 60_000
/** Not Implemented, HTTP Version Not Supported and Insufficient Storage. */
const LASTING_STATUSES = [501, 505, 507]

/**
 * Returns the last response if all attempts fail. If Retry-After names a long wait, the request fails, and fails again
 * without contacting the server until that time. So the callers' own retry loops honor the header too.
 */
export function withRetries<Response extends HttpResponse | HttpStream>(
  request: Request<Response>,
  time = { sleep, now: () => performance.timeOrigin + performance.now() },
): Request<Response> {
  const pauses = new Map<string, { untilMs: number; error: StorageError }>()
  return async (url, outgoing) => {
    const key = identify(url, outgoing)
    for (const [each, { untilMs }] of pauses) if (untilMs <= time.now()) pauses.delete(each)
    const pause = pauses.get(key)
    if (pause) throw pause.error
    for (let attempt = 0, totalMs = 0; ; attempt++) {
      const response = await request(url, outgoing)
      const { status, headers, body } = response
      if (!isTransient(url, status)) return response
      const requestedMs = readRetryAfterMs(headers, time.now()) ?? 0
      const backoffMs = BACKOFF_MS[attempt]
      const isTooLong = requestedMs > 0 && totalMs + requestedMs > MAX_TOTAL_WAIT_MS
      if (backoffMs === undefined && !isTooLong) return response
      if (body instanceof Readable) body.destroy()
      if (isTooLong) {
        const wait = `asks to wait ${Math.ceil(requestedMs / 1000)} s`
        const message = `${new URL(url).origin} responded with status ${status}, and ${wait}`
        const error = new StorageError('Failed', message, { status })
        pauses.set(key, { untilMs: time.now() + Math.min(requestedMs, MAX_PAUSE_MS), error })
        throw error
      }
      const waitMs = Math.max(requestedMs, backoffMs ?? 0)
      totalMs += waitMs
      await time.sleep(waitMs, outgoing.signal)
    }
  }
}

/** Rate limits apply to an account, so one caller's pause must not stop another. An S3 signature changes every time. */
function identify(url: string, { method, headers }: HttpRequest): string {
  const authorization = headers?.['authorization'] ?? ''
  const [account = authorization] = /Credential=[^/]*/.exec(authorization) ?? []
  return `${method} ${url} ${account}`
}

function isTransient(url: string, status: number): boolean {
  // A registry cancels an upload that it fails to store, so a repetition would only report an unknown upload.
  if (url.includes('/blobs/uploads/') && new URL(url).searchParams.has('digest')) return status === 429
  return status === 429 || (status >= 500 && !LASTING_STATUSES.includes(status))
}
