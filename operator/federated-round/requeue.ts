// When a campaign is reconciled again if nothing wakes it. Pure.
import { awaitsPublication } from './publish-anyway.ts'
import type { Situation } from './situation.ts'
import type { Observation } from './types.ts'

/** Maximum interval between reconciles of a running campaign, to catch changes that depend only on time. */
const REQUEUE_MS = 15_000
/** The same for a wait whose end is known. */
const SCHEDULED_REQUEUE_MS = 600_000
const COMPILING_REQUEUE_MS = 1000
const PUBLISHING_REQUEUE_MS = 2000
const RECORD_RETRY_MS = 300_000

export function getRequeueDelay(
  observation: Observation,
  situation: Situation,
  retainUntil: number | undefined,
): number | undefined {
  if (awaitsPublication(observation)) return PUBLISHING_REQUEUE_MS
  // Poll while the hub is unreachable, so that the completion record is eventually stored there.
  if (situation.kind === 'ended' && retainUntil === undefined)
    return observation.hub.kind === 'unreachable' ? RECORD_RETRY_MS : undefined
  const active = situation.kind === 'ended' ? undefined : observation.campaign.spec.activeDeadlineSeconds
  const deadlines = [
    ...(retainUntil === undefined ? [] : [retainUntil - observation.now]),
    ...(active === undefined ? [] : [observation.campaign.createdAt + active * 1000 - observation.now]),
    ...listDelays(situation, observation),
  ]
  return deadlines.length === 0 ? undefined : Math.max(100, Math.min(...deadlines))
}

function listDelays(situation: Situation, { now, campaign }: Observation): number[] {
  if (situation.kind === 'suspended') return []
  if (situation.kind === 'backingOff') return [situation.until - now, REQUEUE_MS]
  if (situation.kind !== 'waiting') return [REQUEUE_MS]
  if (situation.reason === 'ModelCompiling') return [COMPILING_REQUEUE_MS]
  // A change of charge raises no event, and may give a quorum before the allowance does.
  const watchesCharge =
    campaign.spec.participants.minCharge !== undefined && situation.reason !== 'OutsideWindow'
  const isScheduled = situation.nextStart !== undefined && !watchesCharge
  return [situation.until - now, isScheduled ? SCHEDULED_REQUEUE_MS : REQUEUE_MS]
}
