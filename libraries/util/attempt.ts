/** Returns undefined if the call throws. Use it only where the cause does not matter. */
export function tryCall<Result>(call: () => Result): Result | undefined {
  try {
    return call()
  } catch {
    return undefined
  }
}

/** Returns undefined if the text is not JSON. */
export function tryParseJson(text: string | Buffer): unknown {
  return tryCall<unknown>(() => JSON.parse(text.toString()))
}
