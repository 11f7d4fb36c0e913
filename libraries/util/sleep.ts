import { type WallClock, wakeAfter } from './clock.ts'

/** Resolves after the delay, or early if the signal aborts. Never rejects, so the caller must check the signal. */
export async function sleepUnlessAborted(ms: number, signal: AbortSignal, clock?: WallClock): Promise<void> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => {
    const finish = (): void => {
      cancel()
      signal.removeEventListener('abort', finish)
      resolve()
    }
    const cancel = wakeAfter(clock, ms, finish)
    signal.addEventListener('abort', finish)
  })
}

/** Resolves after the delay, or rejects with the signal's reason on abort. */
export async function sleep(ms: number, signal: AbortSignal): Promise<void> {
  await sleepUnlessAborted(ms, signal)
  signal.throwIfAborted()
}

/** Awaits work that cannot be canceled, but rejects as soon as the signal aborts. */
export async function raceAbort<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  // Prevents an unhandled rejection if the work fails after the abort.
  work.catch(() => undefined)
  signal.throwIfAborted()
  let stop = (): void => undefined
  const aborted = new Promise<never>((_resolve, reject) => {
    stop = () => reject(new Error('the wait was aborted'))
    signal.addEventListener('abort', stop)
  })
  try {
    return await Promise.race([work, aborted])
  } finally {
    signal.removeEventListener('abort', stop)
  }
}
