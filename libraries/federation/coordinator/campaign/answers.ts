import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from './campaign.ts'
import type { Round } from './round.ts'

/** What counts toward a round's quorum, by node: the accepted updates, or the responses to a task. */
export function getAnswers({ plan, counted }: Campaign, round: Round): ReadonlyMap<string, unknown> {
  return getPlanType(plan).hasUpdates ? counted.get(round.number) : round.evaluations
}
