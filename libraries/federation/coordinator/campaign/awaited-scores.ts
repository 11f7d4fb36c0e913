// Which of the nodes that only evaluate a round waits for, and how long.
import { memoize } from '#util/memoize.ts'
import { type CheckedCampaignPlan, isLastRound } from '../plan/plan.ts'
import type { Campaign } from './campaign.ts'
import { checkPodRelease } from './pod-release.ts'
import type { Round } from './round.ts'

export const getEvaluators = memoize(
  ({ evaluators }: CheckedCampaignPlan): ReadonlySet<string> =>
    new Set(evaluators?.nodes.map(({ node }) => node).sort()),
)

/** Whether the node's pod is too old, or does not know its role, so that it would evaluate as a participant does. */
export const isOutdatedEvaluator = (campaign: Campaign, node: string): boolean =>
  campaign.presence.get(node).isParticipant === true || checkPodRelease(campaign, node) !== undefined

export function awaitsScore({ plan }: Campaign, round: Round, node: string): boolean {
  return getEvaluators(plan).has(node) && !!round.result && !round.closed && !round.scores.records.has(node)
}

/**
 * Until when a round waits for each missing score. Where the scores decide, it waits until the evaluation deadline, so
 * that a pod can restart. A node that is gone delays only one round, and then only the last.
 * @param asParticipant how long the round would wait for a participant
 */
export function listScoreWaits(
  campaign: Campaign,
  round: Round,
  asParticipant: (node: string) => number,
): [node: string, untilMs: number][] {
  const { plan, presence, rounds } = campaign
  const decides = plan.evaluators?.chooseRound === true || plan.evaluators?.mustImprove === true
  const previous = decides && isLastRound(plan, round.number) ? undefined : rounds.get(round.number - 1)
  const isGone = (node: string): boolean =>
    !presence.isConnected(node) && previous?.scores.records.has(node) === false
  return [...getEvaluators(plan)]
    .filter(
      (node) => awaitsScore(campaign, round, node) && !isGone(node) && !isOutdatedEvaluator(campaign, node),
    )
    .map((node) => [node, decides ? Number.POSITIVE_INFINITY : asParticipant(node)])
}
