/** Injectable time source, so that tests control the time. */
export interface Clock {
  /** Milliseconds since the epoch. */
  now(): number
  /** Calls back once after the delay and returns a cancel function. Defaults to `setTimeout`. */
  after?(delayMs: number, callback: () => void): () => void
}

export function wakeAfter(clock: Clock, delayMs: number, callback: () => void): () => void {
  if (clock.after) return clock.after(delayMs, callback)
  const timer = setTimeout(callback, delayMs)
  return () => clearTimeout(timer)
}
