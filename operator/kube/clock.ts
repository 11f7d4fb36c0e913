// Injectable clock. `now` is the wall clock and may jump; `monotonic` never goes back. main.ts creates the real clock,
// and tests use a manual one.

export interface Clock {
  /** Milliseconds since the epoch. */
  now(): number
  /** Milliseconds since an arbitrary origin. */
  monotonic(): number
  /** Calls back once after the delay. Returns a function that cancels the timer. */
  after(delayMs: number, callback: () => void): () => void
}

const MAX_TIMER_MS = 2 ** 31 - 1

export function createClock(sources: { now: () => number; monotonic: () => number }): Clock {
  return {
    now: sources.now,
    monotonic: sources.monotonic,
    after(delayMs, callback) {
      const timer = setTimeout(callback, Math.min(Math.max(delayMs, 0), MAX_TIMER_MS))
      return () => {
        clearTimeout(timer)
      }
    },
  }
}

/** Resolves after the delay, or early if the signal aborts. Never rejects, so the caller must check the signal. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) {
      resolve()
      return
    }
    const finish = (): void => {
      cancel()
      signal?.removeEventListener('abort', finish)
      resolve()
    }
    const cancel = clock.after(delayMs, finish)
    signal?.addEventListener('abort', finish, { once: true })
  })
}
