import { type CampaignType, type TypedPlan, getPlanType } from '#federation/campaign-types.ts'
import type { RoundKind } from './round-kind.ts'
import { EVALUATION_ROUND, STATISTICS_ROUND } from './task-responses.ts'
import { UPDATE_ROUND } from './update-rounds.ts'

const ROUND_KINDS: Record<CampaignType['collects'], RoundKind> = {
  Updates: UPDATE_ROUND,
  Evaluations: EVALUATION_ROUND,
  Statistics: STATISTICS_ROUND,
}

export const getRoundKind = (plan: TypedPlan): RoundKind => ROUND_KINDS[getPlanType(plan).collects]
