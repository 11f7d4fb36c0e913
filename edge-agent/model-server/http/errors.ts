import type { Context } from 'hono'

/** A rejected request and its HTTP status. This error never increases a model version's error rate. */
export class HttpError extends Error {
  readonly status: 400 | 401 | 403 | 404 | 405 | 406 | 409 | 413 | 415 | 503
  readonly headers: Record<string, string>

  constructor(status: HttpError['status'], message: string, headers: Record<string, string> = {}) {
    super(message)
    this.status = status
    this.headers = headers
  }
}

/** Adds a Warning header. Invalid input that release 0.1.0 ignored must cause a warning, not an error. */
export function warn(c: Context, text: string): void {
  if (!c.res.headers.get('Warning')?.includes(text)) c.header('Warning', `299 - "${text}"`, { append: true })
}
