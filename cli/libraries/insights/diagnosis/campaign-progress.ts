// Finds the problems of a running campaign that its status conditions do not report.
import { findCondition } from '#crds/common/find-condition.ts'
import { isPauseReason } from '#crds/federated-round/participants.ts'
import { critical } from '#crds/problems/advice.ts'
import { isRepeatingRound } from '#crds/problems/campaign/causes.ts'
import { adviseOnDisconnected } from '#crds/problems/campaign/disconnected.ts'
import { OPERATOR_LOG } from '#crds/problems/commands.ts'
import { REASONS } from '#crds/problems/problems.ts'
import { formatDuration } from '#util/text/duration.ts'
import type { Campaign } from '../snapshot.ts'
import type { Problem } from './symptom.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'

/** Time for the hub to close a round and for the operator to write the status. */
const GRACE_MS = 60_000
/** The hub's timeout for compiling or publishing a model. */
const HUB_JOB_SECONDS = 600

const STUCK = critical(
  'The campaign is stuck: its round should have ended by now.',
  "Check that the operator runs, then read its log and the hub's.",
  OPERATOR_LOG,
)

const NOT_RESUMED = { ...STUCK, cause: 'The campaign is stuck: its next round should have started by now.' }

export function checkProgress(campaign: Campaign, now: number): Problem | undefined {
  return checkPause(campaign, now) ?? checkRound(campaign, now)
}

export function checkDisconnected(campaign: Campaign, now: number): Problem | undefined {
  const { disconnected } = findCondition(campaign, 'Progressing')?.details ?? {}
  const secondsLeft = (Date.parse(disconnected?.until ?? '') - now) / 1000
  if (!disconnected || secondsLeft <= 0) return undefined
  const advice = adviseOnDisconnected(
    disconnected,
    getEffectiveSpec(campaign),
    formatDuration(Math.ceil(secondsLeft)),
  )
  return { reason: 'NodesDisconnected', advice }
}

/** A pause may last for any time, but not beyond the start that the status names. */
function checkPause(campaign: Campaign, now: number): Problem | undefined {
  const { reason, message } = findCondition(campaign, 'Progressing') ?? {}
  const since = campaign.status?.nextStart
  const isOverdue = isPauseReason(reason) && now > Date.parse(since ?? '') + GRACE_MS
  return isOverdue ? { reason: 'CampaignStuck', advice: NOT_RESUMED, message, since } : undefined
}

function checkRound(campaign: Campaign, now: number): Problem | undefined {
  const progressing = findCondition(campaign, 'Progressing')
  if (progressing?.status !== 'True' || progressing.reason === 'RetryingRound') return undefined
  const { message } = progressing
  const since = getLastProgress(campaign)
  if (now > getDueTime(campaign) + GRACE_MS) return { reason: 'CampaignStuck', advice: STUCK, message, since }
  const { advice } = REASONS.FederatedRound.RetryingRound
  return isRepeatingRound(campaign.status) ? { reason: 'RetryingRound', advice, message, since } : undefined
}

/** When the last round ended, or the campaign started or resumed. */
export function getLastProgress(campaign: Campaign): string | undefined {
  const resumed = findCondition(campaign, 'Progressing')?.lastTransitionTime
  const finished = campaign.status?.history?.[0]?.completedAt
  return [resumed, finished]
    .filter((time) => time !== undefined)
    .sort()
    .at(-1)
}

/** Without a deadline in the status, allows for every step of the round since the last progress. */
function getDueTime(campaign: Campaign): number {
  const { roundDeadline, attempt = 1, round = 0, phase } = campaign.status ?? {}
  const { completion, evaluation } = campaign.spec
  const lastProgress = Date.parse(getLastProgress(campaign) ?? '')
  if (roundDeadline !== undefined) return Math.max(Date.parse(roundDeadline), lastProgress)
  const retries = Math.max(0, attempt - 1)
  const backoffSeconds = Math.min(600 * retries, 10 * (2 ** retries - 1))
  // One more deadline covers the merge, or the survey before round 1.
  const roundSeconds = (retries + 2) * completion.deadlineSeconds + evaluation.deadlineSeconds
  const hubSeconds = round <= 1 || phase === 'Publishing' ? HUB_JOB_SECONDS : 0
  return lastProgress + (roundSeconds + backoffSeconds + hubSeconds) * 1000
}
