// Selects the nodes that evaluate the merged parameters: all participants that did not fail in training. Nodes that are
// still training are skipped: with FedBuff those whose update is not merged yet, otherwise those that were too slow for
// this round.
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { unfinishedTraining } from '../placement.ts'
import { isLastRound } from '../plan/plans.ts'

export function evaluatorsOf(campaign: Campaign, round: Round): string[] {
  const failed = round.failedInTraining()
  return candidates(campaign, round).filter((node) => !failed.has(node) && campaign.podOf(node) !== undefined)
}

function candidates(campaign: Campaign, { number, attempt, commit }: Round): readonly string[] {
  const { lateRule, plan } = campaign
  if (lateRule?.bufferSize === undefined) {
    return attempt.participants.filter((node) => unfinishedTraining(campaign, node) === undefined)
  }
  const merged = commit?.updates.map(({ participant }) => participant) ?? []
  // After the last round no more training is needed, so all participants evaluate.
  return isLastRound(plan, number) ? [...new Set([...attempt.participants, ...merged])].sort() : merged
}
