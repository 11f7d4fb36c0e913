import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { classifyTrainer } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { getParticipantStates } from '../progress.ts'
import { getReportedRejection } from '../training-pod/rejected-pods.ts'
import type { Observation } from '../types.ts'
import { listParticipantIssues } from './participant-issues.ts'
import { adviseOnDivergence } from './remedies.ts'

/** Formats the first node failure, or else a trainer's problem or the pod rejection, as a message suffix. */
export function formatNodeFailure(observed: Observation): string {
  const failing = getParticipantStates(observed).find(({ failureReason }) => failureReason !== '')
  const remedy = failing?.failureReason === 'TrainingDiverged' ? adviseOnDivergence(observed) : ''
  const cause = failing
    ? `${failing.node} ${failing.failureReason}: ${failing.failureMessage}${remedy}`
    : (describeTrainerProblem(observed) ?? getReportedRejection(observed) ?? describeSilentTrainer(observed))
  return cause === undefined ? '' : `; ${cause}`
}

/** A pod whose trainer cannot start never reaches the hub. */
function describeTrainerProblem(observed: Observation): string | undefined {
  for (const pod of observed.pods) {
    const cause = classifyTrainer(observed.campaign.namespace, pod, observed.now)
    if (cause) return `${pod.node} ${cause.reason}: ${toStatusCause(cause).message}`
  }
  return undefined
}

/** A trainer that hangs, or whose pod is still starting, reports nothing. */
function describeSilentTrainer(observed: Observation): string | undefined {
  const [issue] = getCampaignType(observed.campaign.spec).runsUserCode ? listParticipantIssues(observed) : []
  return issue && `${issue.node} ${issue.reason}: ${issue.message}`
}

/** Names only an outlier of the round that diverged. Earlier ones may be unrelated. */
export function formatSuspect({ outliers, current }: CampaignState): string {
  const nodes = outliers?.nodes ?? []
  const suspect = nodes.find(({ round }) => round === current?.round)
  if (suspect) return `; check node ${suspect.node} (status.outliers): ${suspect.message}`
  return nodes.length > 0 ? '; status.outliers lists nodes that stood out in earlier rounds' : ''
}
