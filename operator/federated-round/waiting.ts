// The situation of a campaign that cannot start its next round yet. Pure.
import { campaignProblem, type Problem } from '#crds/problems/problems.ts'
import { formatTimestamp } from '../runtime/conditions.ts'
import { isPauseReason } from '#crds/federated-round/participants.ts'
import type { Shortage } from './planner/shortage.ts'
import { readStartClock, type StartClock } from './planner/start-clock.ts'
import { findNextOpening } from './planner/windows.ts'
import type { Observation } from './types.ts'

export interface Waiting extends StartClock, Problem {
  kind: 'waiting'
  /** When the wait ends or times out; Infinity if unknown. */
  until: number
  nextStart?: number | undefined
  /** The message without the deadline, if it has one. */
  cause?: string
}

interface TimedOut extends Problem {
  kind: 'ended'
  outcome: 'Failed'
}

export function waitOrTimeOut(observed: Observation, shortage: Shortage): Waiting | TimedOut {
  // Compiling does not count in other campaigns either, where it follows the plan of the first round.
  const isFree = isPauseReason(shortage.reason) || shortage.reason === 'ModelCompiling'
  const clock = readStartClock(observed, isFree)
  const waiting = { kind: 'waiting', ...shortage, ...clock } as const
  if (clock.since === undefined)
    return { ...waiting, until: shortage.nextStart ?? findNextOpening(observed) ?? Infinity }
  const { startDeadlineSeconds } = observed.campaign.spec
  const until = clock.since + (startDeadlineSeconds - clock.waitedSeconds) * 1000
  if (observed.now < until)
    return {
      ...waiting,
      cause: shortage.message,
      message: `${shortage.message}; waiting until ${formatTimestamp(until)}, then failing (startDeadlineSeconds)`,
      until,
    }
  const problem = campaignProblem('StartDeadlineExceeded', startDeadlineSeconds, shortage.message)
  return {
    kind: 'ended',
    outcome: 'Failed',
    ...problem,
    details: { ...shortage.details, cause: shortage.details?.cause ?? shortage.reason },
  }
}
