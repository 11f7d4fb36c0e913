// Builds the status fields that describe a campaign's results, within the bounds of their schemas. Pure.
import { withCoverage } from '#crds/common/coverage.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import {
  MAX_CLASSES,
  MAX_CONFUSION_CLASSES,
  MAX_NOTES,
  MAX_OUTLIERS,
  type EvaluationStatus,
} from '#crds/federated-round/results.ts'
import { getBestMetric, getCampaignType } from '#crds/federated-round/spec-access.ts'
import { StatisticsStatus } from '#crds/federated-round/statistics.ts'
import { roundValue, toStatusMetrics } from '#crds/round-summary/rounding.ts'
import type { CampaignState, EvaluationSummary, NodeValue } from '#federation/wire/generated/tributary.ts'
import { EvaluationDetails, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { formatList, truncate } from '#util/text/shorten.ts'
import { findBestRound, findPublishedResult } from '../progress.ts'
import type { Observation } from '../types.ts'

const MAX_NAMED_CLASSES = 5

type Results = Pick<
  FederatedRoundStatus,
  'evaluation' | 'initial' | 'best' | 'heldOutChangedIn' | 'outliers' | 'statistics'
>

export function buildResults(observed: Observation, state: CampaignState): Results {
  const { initial, outliers, heldOutChangedIn } = state
  const best = findBestRound(observed)
  const metricName = getBestMetric(observed.campaign.spec)
  const evaluation = buildEvaluation(observed, state)
  const nodes = (outliers?.nodes ?? []).slice(0, MAX_OUTLIERS)
  return {
    ...(evaluation && { evaluation }),
    ...(initial && {
      initial: {
        evaluations: initial.evaluations,
        metrics: toStatusMetrics(initial.metrics),
        ...withCoverage(initial.coverage),
      },
    }),
    ...(best && {
      best: {
        round: best.round,
        metricName,
        metrics: toStatusMetrics(best.metrics),
        ...(state.bestByScores && { chosenBy: 'Evaluators' }),
        ...toMetricError(best),
        ...withCoverage(best.coverage),
      },
    }),
    ...(heldOutChangedIn !== undefined && { heldOutChangedIn }),
    ...parseStatistics(state.statistics),
    ...(nodes.length > 0 && {
      outliers: nodes.map(({ node, round, message }) => ({ node, round, message: truncate(message, 512) })),
    }),
  }
}

/** A result that this release cannot parse is omitted, and warnings.ts reports it. */
function parseStatistics(json: string | undefined): Pick<Results, 'statistics'> {
  if (json === undefined) return {}
  try {
    return { statistics: StatisticsStatus.parse(JSON.parse(json)) }
  } catch {
    return {}
  }
}

/** The hub reports details for the best round, the last finite one, and the newest finished one that has evaluations. */
function buildEvaluation(observed: Observation, state: CampaignState): EvaluationStatus | undefined {
  const { campaign, model } = observed
  if (!getCampaignType(campaign.spec).hasMetrics) return undefined
  const { current, history } = state
  const summary =
    findPublishedResult(observed) ??
    [current, ...history].find((round) => round?.phase === Phase.DONE && hasResults(observed, round))
  if (!summary) return campaign.status?.evaluation
  return toEvaluationStatus(summary, model?.classNames, noteFewerEvaluations(observed, state))
}

/** Privacy withholds the details. */
function hasResults({ campaign }: Observation, { details, metrics }: EvaluationSummary): boolean {
  return campaign.spec.privacy ? Object.keys(metrics).length > 0 : details !== undefined
}

/** A round can be the best only because a node with hard samples did not evaluate it. */
function noteFewerEvaluations(observed: Observation, { current, history }: CampaignState): string[] {
  const { spec } = observed.campaign
  const best = findBestRound(observed)
  const isUsed = spec.publish === 'BestRound' || spec.until?.patience !== undefined
  if (!best || !isUsed || spec.evaluators?.chooseRound) return []
  const most = Math.max(current?.evaluations ?? 0, ...history.map(({ evaluations }) => evaluations))
  if (best.evaluations >= most) return []
  return [
    `round ${best.round} has the best ${getBestMetric(spec)}, but fewer nodes evaluated it than other rounds ` +
      `(${best.evaluations} against ${most}), so their values cover different samples`,
  ]
}

export function toEvaluationStatus(
  {
    round,
    evaluations,
    metrics,
    metricError,
    coverage,
    details = EvaluationDetails.fromPartial({}),
  }: EvaluationSummary,
  classNames: readonly string[] = [],
  campaignNotes: readonly string[] = [],
): EvaluationStatus {
  const { nodes, samples, withheld, baseline, anomalyThreshold } = details
  const notes = [...campaignNotes, ...details.notes, ...noteAbsentClasses(details, classNames)]
  return {
    round,
    evaluations,
    metrics: toStatusMetrics(metrics),
    nodes,
    samples,
    ...toMetricError({ metricError }),
    ...withCoverage(coverage),
    ...(Object.keys(withheld).length > 0 && { withheld: toStatusMetrics(withheld) }),
    ...(baseline && { baseline: { type: baseline.type, metrics: toStatusMetrics(baseline.metrics) } }),
    ...buildClasses(details, classNames),
    ...buildSpread(details),
    ...(anomalyThreshold !== undefined && { anomalyThreshold: roundValue(anomalyThreshold) }),
    ...(notes.length > 0 && { notes: notes.slice(0, MAX_NOTES).map((note) => truncate(note, 512)) }),
  }
}

/** One node may lack a class. If all do, it is often misspelled. A full list may have left out rare classes. */
function noteAbsentClasses(
  { classes, confusion }: EvaluationDetails,
  classNames: readonly string[],
): string[] {
  if (classes.length === 0 || classes.length >= MAX_CLASSES) return []
  // Several binary labels have no confusion matrix, and are listed by column rather than by class.
  if (classNames.length === 2 && confusion.length === 0) return []
  const present = new Set(classes.filter(({ support }) => support > 0).map(({ index }) => index))
  const absent = classNames.filter((_, index) => !present.has(index))
  if (absent.length === 0) return []
  return [
    `no evaluated sample has class ${formatList(absent, MAX_NAMED_CLASSES)}, so the model may not ` +
      "have learned it; compare the EdgeModel's classes with the labels in the data",
  ]
}

function buildClasses(
  { classes, confusion }: EvaluationDetails,
  classNames: readonly string[],
): Pick<EvaluationStatus, 'classes' | 'confusion'> {
  const getName = (index: number): string => truncate(classNames[index] ?? String(index), 256)
  const named = classes.slice(0, MAX_CLASSES).map(({ index, support, precision, recall }) => ({
    name: getName(index),
    support,
    ...(precision !== undefined && { precision: roundValue(precision) }),
    ...(recall !== undefined && { recall: roundValue(recall) }),
  }))
  const size = Math.sqrt(confusion.length)
  const length = Number.isInteger(size) && size <= MAX_CONFUSION_CLASSES ? size : 0
  const rows = Array.from({ length }, (_, index) => ({
    label: getName(index),
    predicted: confusion.slice(index * size, (index + 1) * size),
  }))
  return { ...(named.length > 0 && { classes: named }), ...(length > 0 && { confusion: rows }) }
}

function buildSpread({ spreads }: EvaluationDetails): Pick<EvaluationStatus, 'spread'> {
  const toNode = ({ node, value }: NodeValue): NodeValue => ({ node, value: roundValue(value) })
  const spread = spreads.flatMap(({ metric, worst, median, best }) =>
    worst && median && best
      ? [{ metric, worst: toNode(worst), median: toNode(median), best: toNode(best) }]
      : [],
  )
  return spread.length > 0 ? { spread } : {}
}

const toMetricError = ({ metricError }: Pick<EvaluationSummary, 'metricError'>) =>
  metricError !== undefined && { metricError: roundValue(metricError) }
