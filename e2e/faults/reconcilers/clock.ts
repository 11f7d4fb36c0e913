// A clock with sped-up timers. Wall-clock time stays real, because it is compared with API server timestamps.
import { createClock, type Clock } from '#util/clock.ts'

export function fastClock(times: number): Clock {
  const real = createClock({
    now: () => Date.now(),
    monotonic: () => performance.now(),
  })
  return {
    now: () => real.now(),
    monotonic: () => real.monotonic() * times,
    after: (delayMs, callback) => real.after(delayMs / times, callback),
  }
}
