// Errors and warnings that the inference API sends to its clients.
import type { Context } from 'hono'

/** A rejected request and its HTTP status. It never counts against a model version. */
export class HttpError extends Error {
  readonly status: 400 | 401 | 404 | 405 | 413 | 415 | 503
  readonly headers: Record<string, string>

  constructor(status: HttpError['status'], message: string, headers: Record<string, string> = {}) {
    super(message)
    this.status = status
    this.headers = headers
  }
}

/** Adds a Warning header, as the Kubernetes API does. Input that release 0.1.0 ignored must warn, not fail. */
export function warn(c: Context, text: string): void {
  if (!c.res.headers.get('Warning')?.includes(text)) c.header('Warning', `299 - "${text}"`, { append: true })
}
