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
