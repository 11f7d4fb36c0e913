// The fields of the status that say what a campaign is waiting for, and for how long it has. Pure.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import { listExclusions } from '../planner/exclusions.ts'
import { countByReason } from '../planner/shortage.ts'
import type { Situation } from '../situation.ts'
import type { Observation } from '../types.ts'

type WaitingStatus = Pick<FederatedRoundStatus, 'waitingSince' | 'waitedSeconds' | 'nextStart' | 'excluded'>

const formatTime = (unixMs: number | undefined) =>
  unixMs === undefined ? undefined : formatTimestamp(unixMs)

/** Keeps the fields while the hub is unreachable, so that the start deadline neither restarts nor stops. */
export function buildWaitingStatus(observed: Observation, situation: Situation): WaitingStatus {
  if (situation.kind === 'hubUnreachable') {
    const { waitingSince, waitedSeconds, nextStart, excluded } = observed.campaign.status ?? {}
    return { waitingSince, waitedSeconds, nextStart, excluded }
  }
  const exclusions = listExclusions(observed)
  const waiting = situation.kind === 'waiting' ? situation : undefined
  return {
    waitingSince: formatTime(waiting?.since),
    waitedSeconds: waiting?.waitedSeconds === 0 ? undefined : waiting?.waitedSeconds,
    nextStart: formatTime(waiting?.nextStart),
    excluded: exclusions.size > 0 ? countByReason(exclusions) : undefined,
  }
}
