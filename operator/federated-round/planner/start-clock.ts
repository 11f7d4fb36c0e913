// The clock of startDeadlineSeconds. Pure. It stops outside the windows, and while nodes wait for allowance or charge.
// Its state is in the status, so it survives a restart: waitedSeconds before the last stop, plus the time since
// waitingSince.
import type { Observation } from '../types.ts'
import { findClosing, findNextOpening } from './windows.ts'

export interface StartClock {
  waitedSeconds: number
  /** Undefined while the clock is stopped. */
  since: number | undefined
}

export function readStartClock(observed: Observation, isPaused: boolean): StartClock {
  const { now, campaign } = observed
  const { waitedSeconds = 0, waitingSince } = campaign.status ?? {}
  const isRunning = !isPaused && findNextOpening(observed) === undefined
  const restart = isRunning ? now : undefined
  if (waitingSince === undefined) return { waitedSeconds, since: restart }
  const since = Date.parse(waitingSince)
  // The window may have closed, and opened again, while no operator was running.
  const stoppedAt = findClosing(observed, since, now)
  if (isRunning && stoppedAt === now) return { waitedSeconds, since }
  return {
    waitedSeconds: waitedSeconds + Math.max(0, Math.floor((stoppedAt - since) / 1000)),
    since: restart,
  }
}
