/** Returns the message of a caught value, which may or may not be an `Error`. */
export function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
