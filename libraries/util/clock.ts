// Injectable time source. Entry points create the real clock, and tests use a manual one.

export interface Clock {
  /** Milliseconds since the epoch. May jump. */
  now(): number
  /** Milliseconds since an arbitrary origin. Never decreases. */
  monotonic(): number
  /** Calls back once after the delay. Returns a function that cancels the timer. */
  after(delayMs: number, callback: () => void): () => void
}

/** A clock for code that needs no monotonic time. Without `after`, timers use `setTimeout`. */
export type WallClock = Pick<Clock, 'now'> & Partial<Pick<Clock, 'after'>>

const MAX_TIMER_MS = 2 ** 31 - 1

export function createClock({ now, monotonic }: Record<'now' | 'monotonic', () => number>): Clock {
  return {
    now,
    monotonic,
    after: (delayMs, callback) =>
      wakeAfter(undefined, Math.min(Math.max(delayMs, 0), MAX_TIMER_MS), callback),
  }
}

export function wakeAfter(clock: WallClock | undefined, delayMs: number, callback: () => void): () => void {
  if (clock?.after) return clock.after(delayMs, callback)
  const timer = setTimeout(callback, delayMs)
  return () => clearTimeout(timer)
}
