// Applies the outlier rules to a campaign's records.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import type { OutliersRecord } from '#federation/coordinator/store/results.ts'
import { findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import type { Outliers } from '#federation/wire/generated/tributary.ts'
import { memoizeLast } from '#lib/memoize.ts'
import { getLossActivation } from '#training/configuration.ts'
import { addOutliers } from './outliers.ts'

const cacheOutliers = memoizeLast<OutliersRecord>()

/** Includes an unfinished round once it stops collecting, as it may miss its quorum or diverge and never finish. */
export function listOutliers(campaign: Campaign): Outliers | undefined {
  const { current } = campaign
  const isPending = current && !current.closed && !current.isCollecting()
  const { nodes = [] } =
    (isPending
      ? cacheOutliers(current, [current.commit, current.short, current.updates.size], () =>
          addRoundOutliers(campaign, current, []),
        )
      : findNewestResults(campaign)?.outliers) ?? {}
  return nodes.length > 0 ? { nodes } : undefined
}

/** The outliers of the finished rounds and of `round`, which is not closed yet. */
export function addRoundOutliers(
  campaign: Campaign,
  round: Round,
  evaluations = [...round.evaluations.values()],
): OutliersRecord {
  const { plan, counted } = campaign
  const isClassification = plan.task
    ? evaluations.some(({ metrics }) => 'accuracy' in metrics)
    : getLossActivation(parseTraining(plan.training).loss) !== undefined
  const values = {
    round: round.number,
    isClassification,
    updates: round.commit?.updates ?? [...counted.get(round.number).values()],
    evaluationLosses: evaluations.flatMap(({ participant, metrics: { loss } }) =>
      loss === undefined ? [] : [[participant, loss] as const],
    ),
    diverged: [...round.failedInTraining()].filter(
      (node) => round.getFailure(node)?.reason === 'TrainingDiverged',
    ),
  }
  return addOutliers(values, findNewestResults(campaign)?.outliers)
}
