// Says what limits a comparison, so that nobody draws a conclusion from curves that do not measure the same thing.
import { appendCoverage } from '#crds/common/coverage.ts'
import { getTrees } from '#crds/federated-round/spec-access.ts'
import { getTask, REFIT_HOLDOUT } from '#federation/campaign-types.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Curve } from '../curve.ts'
import type { ComparedCampaign, ComparedMetric } from './comparison.ts'
import type { ComparableSpec } from './settings.ts'

/** In a large fleet, a few nodes are missing from every round. */
const COMPARABLE_SHARE = 0.9
const MAX_NAMED_ROUNDS = 5

const differ = (values: unknown[]): boolean => values.some((value) => value !== values[0])

export function listNotes(
  campaigns: readonly ComparedCampaign[],
  metrics: readonly ComparedMetric[],
  specs: readonly ComparableSpec[],
): string[] {
  const tasks = campaigns.map(({ task }) => task)
  const isMeasuredAlike = !differ(
    specs.map(({ spec }) => `${spec.dataset ?? ''} ${spec.training?.loss?.type ?? ''}`),
  )
  const omitted = [...new Set(specs.flatMap(({ omittedFields = [] }) => omittedFields))].sort()
  const simulated = campaigns.filter(({ command }) => command === 'simulate').map(({ label }) => label)
  return [
    differ(tasks) ? `The tasks differ: ${[...new Set(tasks)].join(', ')}.` : [],
    isMeasuredAlike
      ? []
      : 'The data sets or losses differ, so equal metric names may not measure the same thing.',
    // Trees do not continue the version that their campaign starts from.
    describeStarts(campaigns.filter((_, index) => !getTrees(specs[index]?.spec ?? {}))),
    describeChangedFolder(campaigns),
    campaigns
      .filter((_, index) => (specs[index]?.spec.evaluation?.holdoutFraction ?? 1) <= REFIT_HOLDOUT)
      .map(
        ({ label }) =>
          `${label} holds out at most 1 % of the samples, as a refit does, so its metrics can be far off.`,
      ),
    simulated.length > 0 ? `Simulated, with virtual times: ${simulated.join(', ')}.` : [],
    campaigns.flatMap((campaign, index) => describeGaps(campaign, metrics, index)),
    omitted.length > 0 ? `Not compared, because records omit them: ${omitted.join(', ')}.` : [],
  ].flat()
}

/** By default a campaign continues from the last published version, which makes a second attempt look better. */
function describeStarts(campaigns: readonly ComparedCampaign[]): string[] {
  const trained = campaigns.filter(({ task, baseVersion }) => getTask(task).publishes && baseVersion)
  return [...Map.groupBy(trained, ({ namespace, model = '' }) => `${namespace}/${model}`).values()]
    .filter((group) => new Set(group.map(({ baseVersion }) => baseVersion)).size > 1)
    .map((group) => group.map(({ label, baseVersion = 0 }) => `${label} from v${baseVersion}`).join(', '))
    .map(
      (starts) =>
        `The campaigns started from different versions, so settings alone do not explain their results: ${starts}.`,
    )
}

/** A kept run holds neither its data nor its model file, but the scores before its training depend on them. */
function describeChangedFolder(campaigns: readonly ComparedCampaign[]): string[] {
  const runs = campaigns.filter(({ command, curve }) => command && curve.initial)
  const starts = runs.map(({ curve, baseline }) =>
    JSON.stringify([curve.initial?.['loss'], baseline?.metrics]),
  )
  // With --skip-alone, a verdict counts the held-out samples even if the folder has a test set.
  const scoredAlike = [...Map.groupBy(runs, ({ verdict }) => verdict?.scoredOn).values()]
  return differ(starts) ||
    scoredAlike.some((group) => differ(group.map(({ verdict }) => verdict?.overall.samples)))
    ? [
        'The scores before training differ, so these runs had other data, other nodes, other held-out samples or another model.',
      ]
    : []
}

function describeGaps(
  campaign: ComparedCampaign,
  metrics: readonly ComparedMetric[],
  index: number,
): string[] {
  const { label, curve } = campaign
  const { points, rounds, omitted } = curve
  if (points.length === 0) return [`${label} has not finished a round.`]
  const lacking = metrics.filter(({ values }) => values[index] === null).map(({ name }) => name)
  const ended = metrics.filter(({ values }) => values[index]?.lastRound).map(({ name }) => name)
  const shown = metrics.flatMap(({ values }) => {
    const { published, lastRound = rounds, best } = { ...values[index] }
    return [published?.round ?? lastRound, best?.round]
  })
  return [
    campaign.publishedRound === undefined
      ? []
      : `${label} published round ${campaign.publishedRound} of ${rounds}.`,
    lacking.length > 0 ? `${label} has no ${lacking.join(', ')}.` : [],
    ended.length > 0
      ? `The later rounds of ${label} lack ${ended.join(', ')}: it was not evaluated, or not finite.`
      : [],
    omitted > 0 ? `${label} shows ${points.length} of ${rounds} rounds; ${explainOmitted(curve)}.` : [],
    describeCoverage(campaign, shown),
    describeEvaluations(campaign) ?? [],
    describeEvaluators(campaign),
    curve.heldOutChangedIn === undefined || campaign.best?.chosenBy === 'Evaluators'
      ? []
      : `The held-out samples of ${label} can differ between rounds, so it has no best round.`,
    describeNoise(campaign) ?? [],
    describeBytes(campaign) ?? [],
  ].flat()
}

function describeEvaluators({ label, best, withheld, curve: { points } }: ComparedCampaign): string[] {
  const partial = points.filter(({ evaluators }) => evaluators?.partial).map(({ round }) => String(round))
  const data =
    best?.chosenBy === 'Evaluators'
      ? "its evaluators' data, whose scores are then slightly optimistic"
      : 'its held-out samples'
  return [
    best?.round === undefined ? [] : `The best round of ${label} is ${best.round}, chosen by ${data}.`,
    withheld ? `${label} did not publish its result, because of evaluators.mustImprove.` : [],
    partial.length > 0
      ? `The evaluators' scores of ${label} are partial, and so not comparable, in round ${formatList(partial, MAX_NAMED_ROUNDS)}.`
      : [],
  ].flat()
}

/** Covers the rounds whose values the table of results shows. */
function describeCoverage(
  { label, curve: { points } }: ComparedCampaign,
  shown: readonly (number | undefined)[],
): string[] {
  const parts = points
    .filter(({ round, coverage }) => coverage && shown.includes(round))
    .map(({ round, coverage }) => appendCoverage(`round ${round}`, coverage))
  return parts.length === 0 ? [] : [`${label} evaluated ${parts.join(', ')}; the others may score worse.`]
}

/** The last round is the campaign's result, and its metrics change if nodes are missing from it. */
function describeEvaluations({ label, curve: { points } }: ComparedCampaign): string | undefined {
  const last = points.at(-1)
  const most = Math.max(...points.map(({ evaluations }) => evaluations))
  if (!last?.evaluations || last.evaluations >= most * COMPARABLE_SHARE) return undefined
  return `Only ${last.evaluations} of ${most} nodes evaluated round ${last.round} of ${label}, so its last values cover other data.`
}

function describeNoise({ label, curve: { points } }: ComparedCampaign): string | undefined {
  const error = points.at(-1)?.metricError
  if (error === undefined) return undefined
  return `The metric of ${label} has privacy noise of ± ${Number(error.toPrecision(1))}: smaller differences mean nothing, and its best value is optimistic.`
}

function explainOmitted({ points, omitted, pending }: Curve): string {
  if (omitted === pending) return 'the others are not in its record yet'
  return points[0]?.round === 1 ? 'the others were thinned out or lost' : 'no record has the earlier ones'
}

function describeBytes({ label, curve: { points, rounds } }: ComparedCampaign): string | undefined {
  const last = points.findLast(({ totalBytes }) => totalBytes !== undefined)
  if (!last)
    return `${label} has no byte counts and no start time, which only a CampaignRecord holds: its time counts from its creation.`
  if (last.partialTotals) return `The bytes of ${label} are a lower bound: the hub did not count all rounds.`
  return last.round < rounds ? `The bytes of ${label} are known up to round ${last.round}.` : undefined
}
