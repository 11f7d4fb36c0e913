// The retry loop. The caller decides which errors are transient, and how long to wait (see backoff.ts).

/**
 * Repeats `work` until it succeeds.
 * @param onFailure throws to stop, and otherwise waits for as long as needed. The first attempt is number 1.
 */
export async function retry<Result>(
  work: () => Promise<Result>,
  onFailure: (error: unknown, attempt: number) => Promise<void> | void,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work()
    } catch (error) {
      await onFailure(error, attempt)
    }
  }
}

/** Retries at once, for work that has lost a race. Throws the last error. */
export async function retryIf<Result>(
  isTransient: (error: unknown) => boolean,
  maxAttempts: number,
  work: () => Promise<Result>,
): Promise<Result> {
  return await retry(work, (error, attempt) => {
    if (attempt >= maxAttempts || !isTransient(error)) throw error
  })
}
