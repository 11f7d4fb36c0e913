// Polling with a timeout. The timeout error names the awaited condition and the last error.
import { setTimeout as sleep } from 'node:timers/promises'
import { getErrorMessage } from '#util/errors.ts'

export interface WaitOptions {
  readonly what: string
  readonly timeoutMs: number
  /** By default 200 ms, and up to a second after a slow attempt, such as one that starts kubectl. */
  readonly intervalMs?: number
}

/** Polls until `attempt` returns a value other than undefined. Retries if `attempt` throws. */
export async function waitFor<T>(options: WaitOptions, attempt: () => Promise<T | undefined>): Promise<T> {
  const deadline = AbortSignal.timeout(options.timeoutMs)
  let lastError = ''
  for (;;) {
    const startMs = performance.now()
    try {
      const answer = await attempt()
      if (answer !== undefined) return answer
    } catch (error) {
      lastError = getErrorMessage(error)
    }
    if (deadline.aborted) {
      const seconds = String(Math.round(options.timeoutMs / 1000))
      throw new Error(
        `timed out after ${seconds} s waiting for ${options.what}${lastError === '' ? '' : `; last error: ${lastError}`}`,
      )
    }
    await sleep(options.intervalMs ?? Math.min(1000, Math.max(200, 4 * (performance.now() - startMs))))
  }
}
