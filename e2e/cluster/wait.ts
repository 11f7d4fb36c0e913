// Polling with a timeout. The timeout error names the awaited condition and the last error.
import { setTimeout as sleep } from 'node:timers/promises'
import { getErrorMessage } from '#lib/errors.ts'

export interface WaitOptions {
  readonly what: string
  readonly timeoutMs: number
  readonly intervalMs?: number
}

/** Polls until `attempt` returns a value other than undefined. Retries if `attempt` throws. */
export async function waitFor<T>(options: WaitOptions, attempt: () => Promise<T | undefined>): Promise<T> {
  const deadline = AbortSignal.timeout(options.timeoutMs)
  let lastError = ''
  for (;;) {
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
    await sleep(options.intervalMs ?? 200)
  }
}
