// Applies the outlier rules to a campaign's records.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import { isMeasuredLoss } from '#federation/coordinator/plan/measured-loss.ts'
import type { Outlier, OutliersRecord } from '#federation/coordinator/store/results.ts'
import { describeDistant } from '#federation/coordinator/summary/distant-nodes.ts'
import { findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import { formatValue } from '#federation/coordinator/summary/largest-update.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import type { Outliers } from '#federation/wire/generated/tributary.ts'
import { getHubType } from '#hub/campaign-types/index.ts'
import { memoizeLast } from '#util/memoize.ts'
import { listNumberColumns, listSurveyedColumns } from '#training/data/learned-scales.ts'
import { addOutliers, MAX_OUTLIERS } from './outliers.ts'

const cacheOutliers = memoizeLast<OutliersRecord>()

/** Includes an unfinished round once it stops collecting, as it may miss its quorum or diverge and never finish. */
export function listOutliers(campaign: Campaign): Outliers | undefined {
  const { current } = campaign
  const isPending = current && !current.closed && !current.isCollecting()
  const { nodes } = isPending
    ? cacheOutliers(current, [current.commit, current.short, current.updates.size], () =>
        addRoundOutliers(campaign, current, []),
      )
    : getEarlierOutliers(campaign)
  return nodes.length > 0 ? { nodes } : undefined
}

/** The outliers of the finished rounds and of `round`, which is not closed yet. */
export function addRoundOutliers(
  campaign: Campaign,
  round: Round,
  evaluations = [...round.evaluations.values()],
): OutliersRecord {
  const { plan, counted } = campaign
  // Naming a node for its loss or norm would tell something about its data.
  if (isPrivate(plan)) return { nodes: [], peaks: {} }
  const updates = round.commit?.updates ?? [...counted.get(round.number).values()]
  // The loss of a node with few samples is noise, and would reveal those samples in the status.
  const minimumSamples = readEvaluationSettings(plan.training.local.evaluation)?.minimumSamples ?? 0
  const values = {
    round: round.number,
    isClassification: getHubType(plan).isClassification(plan, evaluations),
    updates: updates.map((update) =>
      isMeasuredLoss(plan, update.loss) ? update : { ...update, loss: undefined },
    ),
    evaluationLosses: evaluations.flatMap(({ participant, samples, isBelowFloor, metrics: { loss } }) =>
      loss === undefined || samples < minimumSamples || isBelowFloor ? [] : [[participant, loss] as const],
    ),
    diverged: [...round.failedInTraining()].filter(
      (node) => round.getFailure(node)?.reason === 'TrainingDiverged',
    ),
  }
  return addOutliers(values, getEarlierOutliers(campaign))
}

function getEarlierOutliers(campaign: Campaign): OutliersRecord {
  return findNewestResults(campaign)?.outliers ?? { nodes: campaign.start?.outliers ?? [], peaks: {} }
}

/** @param data the EdgeModel's data description */
export function listSurveyOutliers(
  { survey }: Pick<Campaign, 'survey'>,
  data = '',
  keepsScales = data !== '',
): Outlier[] {
  const numbers = toTitles(listNumberColumns(data))
  const learned = toTitles(listSurveyedColumns(data))
  const outliers = new Map<string, Outlier>()
  const kept = keepsScales
    ? '. The EdgeModel keeps the scales of this survey, so create another one after the repair'
    : ''
  for (const [node, places] of survey?.distant.list() ?? []) {
    const titles = places.flatMap((place) => numbers.get(place) ?? [])
    if (titles.length > 0) outliers.set(node, { node, round: 1, message: describeDistant(titles) + kept })
  }
  for (const { node, place, ratio } of survey?.dominant.list() ?? []) {
    if (outliers.has(node) || !learned.has(place)) continue
    const message = `its ${place === undefined ? 'label' : learned.get(place)} varies ${formatValue(ratio)} times as much as on the other nodes, which distorts the learned scale`
    outliers.set(node, { node, round: 1, message })
  }
  return [...outliers.values()].slice(0, MAX_OUTLIERS)
}

/** Names the columns by their place. The label has none. */
function toTitles(columns: ReturnType<typeof listSurveyedColumns>): Map<number | undefined, string> {
  const inputs = columns.map(({ name, place }) => [place, `column ${JSON.stringify(name)}`] as const)
  return new Map([...inputs, [undefined, 'the label']])
}
