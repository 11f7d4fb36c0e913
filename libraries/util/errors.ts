export function getErrorMessage(error: unknown): string {
  // A connection that fails on several addresses throws an AggregateError without a message.
  if (error instanceof AggregateError && error.message === '')
    return error.errors.map(getErrorMessage).join('; ')
  return error instanceof Error ? error.message : String(error)
}

/** An error whose machine-readable reason tells the caller what to do. */
export class ReasonedError<Reason extends string = string> extends Error {
  readonly reason: Reason

  constructor(reason: Reason, message: string, options?: ErrorOptions) {
    super(message, options)
    this.reason = reason
  }
}
