// Repeats a request that a storage server rejected as overloaded or failing. Every request of the storage clients can
// be repeated: writes store the same bytes again, and the caller of a conditional write reads back what it finds.
import type { IncomingHttpHeaders } from 'node:http'
import { Readable } from 'node:stream'
import { sleep } from '#lib/sleep.ts'
import { StorageError } from '../storage-error.ts'
import type { HttpRequest, HttpResponse, HttpStream } from './client.ts'

type Request<Response> = (url: string, outgoing: HttpRequest) => Promise<Response>

const BACKOFF_MS = [1000, 2000, 4000]
/** A longer wait fails the request, so that the user sees why nothing happens. */
const MAX_TOTAL_WAIT_MS = 30_000
/** The user may have removed the cause, for example with credentials that raise a rate limit. */
const MAX_PAUSE_MS = 10 * 60_000
/** Not Implemented, HTTP Version Not Supported and Insufficient Storage. */
const LASTING_STATUSES = [501, 505, 507]

/**
 * Returns the last response if all attempts fail. If Retry-After names a long wait, the request fails, and fails again
 * without contacting the server until that time. So the callers' own retry loops honor the header too.
 */
export function withRetries<Response extends HttpResponse | HttpStream>(
  request: Request<Response>,
  time = { sleep, monotonic: () => performance.now() },
): Request<Response> {
  const pauses = new Map<string, { untilMs: number; error: StorageError }>()
  return async (url, outgoing) => {
    const { origin, pathname } = new URL(url)
    const key = `${outgoing.method} ${origin}${pathname}`
    for (const [each, { untilMs }] of pauses) if (untilMs <= time.monotonic()) pauses.delete(each)
    const pause = pauses.get(key)
    if (pause) throw pause.error
    for (let attempt = 0, totalMs = 0; ; attempt++) {
      const response = await request(url, outgoing)
      const { status, headers, body } = response
      if (!isTransient(status)) return response
      const [requestedMs, backoffMs] = [readRetryAfterMs(headers), BACKOFF_MS[attempt]]
      const isTooLong = requestedMs > 0 && totalMs + requestedMs > MAX_TOTAL_WAIT_MS
      if (backoffMs === undefined && !isTooLong) return response
      if (body instanceof Readable) body.destroy()
      if (isTooLong) {
        const message = `${origin} responded with status ${status}, and asks to wait ${requestedMs / 1000} s`
        const error = new StorageError('Failed', message, { status })
        pauses.set(key, { untilMs: time.monotonic() + Math.min(requestedMs, MAX_PAUSE_MS), error })
        throw error
      }
      const waitMs = Math.max(requestedMs, backoffMs ?? 0)
      totalMs += waitMs
      await time.sleep(waitMs, outgoing.signal)
    }
  }
}

function isTransient(status: number): boolean {
  return status === 429 || (status >= 500 && !LASTING_STATUSES.includes(status))
}

/** The header holds seconds or a date. A date is compared with the server's own, because a device's clock may be wrong. */
function readRetryAfterMs({ 'retry-after': value = '', date = '' }: IncomingHttpHeaders): number {
  const waitMs = /^\d{1,9}$/.test(value) ? Number(value) * 1000 : Date.parse(value) - Date.parse(date)
  return waitMs > 0 ? waitMs : 0
}
