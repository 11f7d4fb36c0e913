// The parts of the campaign state that come from stored results. Their cost does not grow with the fleet.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import type { SummaryRecord } from '#federation/coordinator/store/results.ts'
import {
  decodeDetails,
  findBestRound,
  findNewestResults,
  getSummary,
  isPartlyEvaluated,
} from '#federation/coordinator/summary/finished-rounds.ts'
import type { CampaignState, EvaluationSummary, RoundState } from '#federation/wire/generated/tributary.ts'
import { listOutliers } from './round-outliers.ts'

export function buildCampaignResults(
  campaign: Campaign,
): Pick<
  CampaignState,
  | 'initial'
  | 'best'
  | 'bestBy'
  | 'bestByScores'
  | 'heldOutChangedIn'
  | 'divergence'
  | 'outliers'
  | 'statistics'
  | 'uncounted'
  | 'membersChangedIn'
  | 'mixedRound'
> {
  const { initial, statistics, heldOutChangedIn, divergence, participation, members } =
    findNewestResults(campaign) ?? {}
  const best = findBestRound(campaign)
  const finite = divergence?.lastFinite
  return {
    initial: initial && toEvaluationSummary(0, initial),
    best: best && toEvaluationSummary(best.round, best.summary),
    bestBy: campaign.plan.bestBy ?? '',
    ...(campaign.plan.evaluators?.chooseRound && { bestByScores: true }),
    heldOutChangedIn,
    divergence: divergence && {
      sinceRound: divergence.sinceRound,
      lastFinite: finite && toEvaluationSummary(finite.round, finite.summary),
    },
    outliers: listOutliers(campaign),
    statistics,
    uncounted: participation?.uncounted,
    membersChangedIn: members?.changedIn,
    mixedRound: campaign.start?.mixedRound,
  }
}

export function buildRoundResults(
  { rounds }: Campaign,
  round: Round,
): Pick<RoundState, keyof SummaryRecord | 'noMetrics' | 'partlyEvaluated' | 'trainer'> {
  const summary = getSummary(round)
  const isSuperseded = [...rounds.values()].some(
    ({ number, closed }) => number > round.number && closed?.results?.summary.details !== undefined,
  )
  return {
    ...summary,
    details: isSuperseded ? undefined : decodeDetails(summary),
    noMetrics: round.closed?.results?.noMetrics,
    trainer: round.closed?.results?.trainer,
    ...(isPartlyEvaluated(round) && { partlyEvaluated: true }),
  }
}

function toEvaluationSummary(round: number, summary: SummaryRecord): EvaluationSummary {
  return { round, ...summary, details: decodeDetails(summary) }
}
