import { isExclusionReason } from '#crds/problems/campaign/causes.ts'
import { classifyTrainer } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import { rankCause } from '#crds/problems/nodes/groups.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { findRoundBelowQuorum, getParticipantStates } from '../progress.ts'
import { getReportedRejection } from '../training-pod/rejected-pods.ts'
import type { Observation } from '../types.ts'
import { listParticipantIssues } from './participant-issues.ts'
import { adviseOnDivergence } from './remedies.ts'

/** Formats the first node failure, or else a problem of a trainer, a pod or a node, as a message suffix. */
export function formatNodeFailure(observed: Observation): string {
  const failing = getParticipantStates(observed).find(({ failureReason }) => failureReason !== '')
  const remedy = failing?.failureReason === 'TrainingDiverged' ? adviseOnDivergence(observed) : ''
  const cause = failing
    ? `${failing.node} ${failing.failureReason}: ${failing.failureMessage}${remedy}`
    : (describeTrainerProblem(observed) ?? getReportedRejection(observed))
  if (cause !== undefined) return `; ${cause}`
  // An attempt that has its quorum does not fail because of the missing nodes.
  const { received = 0, minimumUpdates = Infinity } = findRoundBelowQuorum(observed) ?? {}
  return received < minimumUpdates ? formatFirstIssue(observed) : ''
}

/** A pod whose trainer cannot start never reaches the hub. */
function describeTrainerProblem(observed: Observation): string | undefined {
  for (const pod of observed.pods) {
    const cause = classifyTrainer(observed.campaign.namespace, pod, observed.now)
    if (cause) return `${pod.node} ${cause.reason}: ${toStatusCause(cause).message}`
  }
  return undefined
}

/** Formats the most telling entry of status.participants as a message suffix. */
export function formatFirstIssue(observed: Observation): string {
  const issues = listParticipantIssues(observed).filter(({ reason }) => !isExclusionReason(reason))
  const [issue] = issues.toSorted((a, b) => rankCause(a.reason) - rankCause(b.reason))
  return issue ? `; ${issue.node} ${issue.reason}: ${issue.message}` : ''
}

/** Names only an outlier of the round that diverged. Earlier ones may be unrelated. */
export function formatSuspect({ outliers, current }: CampaignState): string {
  const nodes = outliers?.nodes ?? []
  const suspect = nodes.find(({ round }) => round === current?.round)
  if (suspect) return `; check node ${suspect.node} (status.outliers): ${suspect.message}`
  return nodes.length > 0 ? '; status.outliers lists nodes that stood out in earlier rounds' : ''
}
