// The interface of a kind of round, and what all kinds share. round-kinds.ts lists them.
import type { Assignment, EvaluationResult } from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { CheckedCampaignPlan } from '../plan/plan.ts'

export interface RoundKind {
  /** A node's work while the campaign runs. */
  readonly assign: (campaign: Campaign, node: string) => Assignment
  /** Returns an error message for an invalid evaluation or response. */
  readonly validate: (plan: CheckedCampaignPlan, result: EvaluationResult) => string | undefined
  /** Whether the round still waits for this result. */
  readonly accepts: (round: Round, node: string, result: EvaluationResult) => boolean
  /** The zone that is stored with a node's result. */
  readonly findZone?: (plan: CheckedCampaignPlan, node: string) => string | undefined
}

export function idle(reason: string): Assignment {
  return { kind: { $case: 'idle', value: { reason } } }
}
