import { isCausedByNodes, isExclusionReason } from '#crds/problems/campaign/causes.ts'
import { classifyTrainer } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import { type NodeIssues, rankCause } from '#crds/problems/nodes/groups.ts'
import type { Problem } from '#crds/problems/problems.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { findRoundBelowQuorum, getParticipantStates } from '../progress.ts'
import { getReportedRejection } from '../training-pod/rejected-pods.ts'
import type { Observation } from '../types.ts'
import { describeIssue, listParticipantIssues } from './participant-issues.ts'
import { adviseOnDivergence } from './remedies.ts'

/** Appends a cause to `problem`: the first failure that a node reported, or else a trainer, pod or node issue. */
export function withNodeFailure(observed: Observation, problem: Problem): Problem {
  const failing = getParticipantStates(observed).find(({ failureReason }) => failureReason !== '')
  const remedy = failing?.failureReason === 'TrainingDiverged' ? adviseOnDivergence(observed) : ''
  const cause = failing
    ? describeIssue({
        node: failing.node,
        reason: failing.failureReason,
        message: failing.failureMessage + remedy,
      })
    : (describeTrainerProblem(observed) ?? getReportedRejection(observed))
  if (cause !== undefined) return { ...problem, message: `${problem.message}; ${cause}` }
  return withFirstIssue(observed, problem, findRoundBelowQuorum(observed)?.participants)
}

/** A pod whose trainer cannot start never reaches the hub. */
function describeTrainerProblem(observed: Observation): string | undefined {
  for (const pod of observed.pods) {
    const cause = classifyTrainer(observed.campaign.namespace, pod, observed.now)
    if (cause) return describeIssue({ node: pod.node, ...toStatusCause(cause) })
  }
  return undefined
}

/** Adds the node that is most likely at fault to the problem's message, if nodes can cause this kind of problem. */
export function withFirstIssue<P extends Problem>(
  observed: Observation,
  problem: P,
  among?: readonly string[],
): P {
  const issue = isCausedByNodes(problem) ? findFirstIssue(observed, among) : undefined
  if (!issue) return problem
  return {
    ...problem,
    message: problem.message + formatIssue(issue),
    details: { ...problem.details, node: issue.node },
  }
}

export function findFirstIssue(
  observed: Observation,
  among?: readonly string[],
): NodeIssues[number] | undefined {
  const asked = among && new Set(among)
  return listParticipantIssues(observed)
    .filter(({ node, reason }) => !isExclusionReason(reason) && (asked?.has(node) ?? true))
    .sort((a, b) => rankCause(a) - rankCause(b))[0]
}

/** Returns the issue as a suffix for a message, or an empty string if there is no issue. */
export const formatIssue = (issue: NodeIssues[number] | undefined): string =>
  issue ? `; ${describeIssue(issue)}` : ''

/** Names only an outlier of the round that diverged. Earlier ones may be unrelated. */
export function formatSuspect({ outliers, current }: CampaignState): string {
  const nodes = outliers?.nodes ?? []
  const suspect = nodes.find(({ round }) => round === current?.round)
  if (suspect) return `; check node ${suspect.node} (status.outliers): ${suspect.message}`
  return nodes.length > 0 ? '; status.outliers lists nodes that stood out in earlier rounds' : ''
}
