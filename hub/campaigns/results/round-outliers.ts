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
import type { AbsurdColumn } from '#federation/survey/aggregator.ts'
import type { Outliers } from '#federation/wire/generated/tributary.ts'
import { getHubType } from '#hub/campaign-types/index.ts'
import { memoizeLast } from '#util/memoize.ts'
import { listNumberColumns, listSurveyedColumns } from '#training/data/learned-scales.ts'
import { formatList } from '#util/text/shorten.ts'
import type { BaseVersion } from '../survey-phase.ts'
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

/** Names each node once. One that the survey has left out of a scale comes first. */
export function listSurveyOutliers(
  { survey }: Pick<Campaign, 'survey'>,
  { unlearnt = '', data = unlearnt }: Pick<BaseVersion, 'unlearnt' | 'data'>,
  keepsScales = unlearnt !== '',
): Outlier[] {
  if (!survey) return []
  const absurd = survey.listAbsurd()
  const spoiled = new Set(absurd.map(({ place }) => place))
  const learned = toTitles(listSurveyedColumns(unlearnt))
  const kept = keepsScales
    ? '. The EdgeModel keeps the scales of this survey, so create another one after the repair'
    : ''
  const distant = [...survey.distant.list()].flatMap(([node, places]) =>
    places.map((place) => ({ node, place })),
  )
  const dominant = survey.dominant.list().filter(({ place }) => learned.has(place) && !spoiled.has(place))
  const found = [
    ...describeColumns(absurd, data, describeAbsurd),
    ...describeColumns(distant, unlearnt, (titles) => describeDistant(titles) + kept),
    ...dominant.map(({ node, place, ratio }) => ({
      node,
      message: `its ${place === undefined ? 'label' : learned.get(place)} varies ${formatValue(ratio)} times as much as on the other nodes, which distorts the learned scale`,
    })),
  ]
  const outliers = new Map<string, Outlier>()
  for (const { node, message } of found) outliers.getOrInsert(node, { node, round: 1, message })
  return [...outliers.values()].slice(0, MAX_OUTLIERS)
}

function describeColumns(
  columns: readonly AbsurdColumn[],
  data: string,
  describe: (titles: readonly string[]) => string,
): Omit<Outlier, 'round'>[] {
  const numbers = toTitles(listNumberColumns(data))
  return [...Map.groupBy(columns, ({ node }) => node)].flatMap(([node, own]) => {
    const titles = own.flatMap(({ place }) => numbers.get(place) ?? [])
    return titles.length === 0 ? [] : { node, message: describe(titles) }
  })
}

/** The text quotes no figure, because the status must not show a node's statistics. */
function describeAbsurd(titles: readonly string[]): string {
  return `its values of ${formatList(titles, 5)} are far larger than those of the other nodes, so they do not set the scale; status.data counts any skipped samples. Add an error code such as -9999 to the data set's list missing, or convert another unit with scale and offset in its columns. If the values are real, use a Fixed scale that covers them`
}

/** Names the columns by their place. The label has none. */
function toTitles(columns: ReturnType<typeof listSurveyedColumns>): Map<number | undefined, string> {
  const inputs = columns.map(({ name, place }) => [place, `column ${JSON.stringify(name)}`] as const)
  return new Map([...inputs, [undefined, 'the label']])
}
