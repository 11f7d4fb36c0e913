export function getErrorMessage(error: unknown): string {
  // A connection that fails on several addresses throws an AggregateError without a message.
  if (error instanceof AggregateError && error.message === '')
    return error.errors.map(getErrorMessage).join('; ')
  return error instanceof Error ? error.message : String(error)
}
