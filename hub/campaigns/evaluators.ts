// Selects the nodes that evaluate the merged parameters, skipping nodes that failed, were cut off or are still training.
// A node is still training if it missed this round or, with FedBuff, if its update has not been merged yet.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { findTrainingRound } from '#federation/coordinator/placement.ts'
import { isLastRound } from '#federation/coordinator/plan/plan.ts'

/** A container trainer that gave one of these answers is free. Without its node, the round may look like the best. */
const ANSWERED_FAILURES = new Set(['TrainerFailed', 'TrainerResultInvalid', 'TrainingDiverged'])

export function selectEvaluators(campaign: Campaign, round: Round): string[] {
  const failed = round.failedInTraining()
  const candidates = listCandidates(campaign, round).filter(
    (node) => !failed.has(node) && !round.isCutOff(node),
  )
  const nodes = getPlanType(campaign.plan).isInterruptible ? candidates : adaptToTrainers(round, candidates)
  return nodes.filter((node) => campaign.getPod(node) !== undefined)
}

/** A container trainer cannot be interrupted, so one that has not answered would only delay the round. */
function adaptToTrainers(round: Round, candidates: readonly string[]): string[] {
  const merged = new Set(round.commit?.updates.map(({ participant }) => participant))
  const delivered = candidates.filter((node) => merged.has(node) || round.updates.has(node))
  const answered = round.attempt.participants.filter((node) =>
    ANSWERED_FAILURES.has(round.getFailure(node)?.reason ?? ''),
  )
  return [...delivered, ...answered].sort()
}

function listCandidates(campaign: Campaign, { number, attempt, commit }: Round): readonly string[] {
  const { lateRule, plan } = campaign
  if (lateRule?.bufferSize === undefined) {
    return attempt.participants.filter((node) => findTrainingRound(campaign, node) === undefined)
  }
  const merged = commit?.updates.map(({ participant }) => participant) ?? []
  // After the last round no more training is needed, so all participants evaluate.
  return isLastRound(plan, number) ? [...new Set([...attempt.participants, ...merged])].sort() : merged
}
