// A clock with sped-up timers, so that backoffs and polling intervals take milliseconds. Wall-clock time stays real,
// because it is compared with the API server's timestamps.
import { createClock, type Clock } from '#lib/clock.ts'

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
