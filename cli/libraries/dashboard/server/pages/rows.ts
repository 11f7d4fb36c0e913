// Reduces objects to the rows of the overview, whose size then depends on neither rounds nor nodes.
import { withCoverage } from '#crds/common/coverage.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { parseMetricColumn } from '#crds/campaign-record/released-messages.ts'
import { getRounds, getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { RoundSummary } from '#crds/round-summary/summary.ts'
import { type CampaignSource, getFinalPhase } from '#insights/campaign-source.ts'
import { buildCurve, getMetric } from '#insights/curve.ts'
import { findScores, getRoundMetric, toEvaluatorMetric } from '#insights/evaluators.ts'
import type { Campaign, Metadata, Model, Profile } from '#insights/snapshot.ts'
import { chooseMetric } from '#insights/verdict/from-campaign.ts'
import type { CampaignRow, ModelRow, ProfileRow, Ref } from '../../api.ts'

const TREND_ROUNDS = 10

export const toRef = ({ namespace = '', name }: Metadata): Ref => ({ namespace, name })

/** Newest first. */
export function listCampaignRows(sources: readonly CampaignSource[]): CampaignRow[] {
  return sources
    .map(toCampaignRow)
    .sort((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? '') || compareRefs(a.ref, b.ref))
    .sort((a, b) => (b.run ?? 0) - (a.run ?? 0))
}

export function compareRefs(a: Ref, b: Ref): number {
  return a.namespace.localeCompare(b.namespace) || a.name.localeCompare(b.name)
}

/** Without a held-out metric, the row shows one of the evaluators. */
export function toCampaignRow(source: CampaignSource): CampaignRow {
  const row = toHeldOutRow(source)
  const scores = findScores(source)
  if (row.metric || !scores) return row
  const spec = source.campaign?.spec ?? source.record?.spec.campaign.spec ?? {}
  const chosen = chooseMetric(spec, Object.keys(scores.metrics)) ?? ''
  const value = getMetric(scores, chosen)
  if (value === undefined) return row
  const name = toEvaluatorMetric(chosen)
  return { ...row, metric: { name, value }, trend: listTrend(buildCurve(source).points, name) }
}

function toHeldOutRow(source: CampaignSource): CampaignRow {
  const { campaign, record, run } = source
  if (campaign) return toLiveRow(campaign)
  if (!record) throw new Error('unreachable: a campaign has a FederatedRound or a record')
  const { spec, metadata } = record
  return {
    ref: { kind: 'records', ...toRef(metadata) },
    name: spec.campaign.name,
    record: metadata.name,
    task: spec.campaign.task,
    run: run?.number,
    phase: getFinalPhase(source),
    model: spec.campaign.model,
    round: spec.roundCounts.finished,
    rounds: spec.campaign.spec.rounds ?? 1,
    metric: findRecordedMetric(spec),
    trend: listTrend(spec.rounds, spec.metricName),
    modelVersion: spec.modelVersion,
    createdAt: spec.campaign.createdAt,
  }
}

function toLiveRow({ metadata, spec, status = {} }: Campaign): CampaignRow {
  const { updates, history = [], evaluation, publishedRound, metricName } = status
  // The status evaluates an earlier round than the last only if that round was published as the result.
  const shown = evaluation && evaluation.round === publishedRound ? evaluation : history[0]
  return {
    ref: { kind: 'campaigns', ...toRef(metadata) },
    name: metadata.name,
    record: status.record,
    task: getCampaignType(spec).task,
    phase: status.phase ?? 'Pending',
    model: spec.modelRef?.name,
    round: status.round ?? 0,
    rounds: getRounds(spec),
    updates: updates && { received: updates.received, wanted: updates.wanted },
    metric: readMetric(shown, metricName),
    trend: listTrend(history.toReversed(), metricName),
    modelVersion: status.modelVersion,
    createdAt: metadata.creationTimestamp,
  }
}

type Measured = Pick<RoundSummary, 'metrics' | 'metricError' | 'coverage' | 'evaluators'>

function readMetric(round: Measured | undefined, name = ''): CampaignRow['metric'] {
  const value = round && getMetric(round, name)
  const error = round?.metricError
  return value === undefined
    ? undefined
    : { name, value, ...(error !== undefined && { error }), ...withCoverage(round?.coverage) }
}

function findRecordedMetric(spec: CampaignRecordSpec): CampaignRow['metric'] {
  const { outcome, publishedRound, rounds, best, metricName = '' } = spec
  const number = (outcome === 'Completed' ? publishedRound : undefined) ?? rounds.at(-1)?.round
  const shown = [...rounds, best].find((each) => each?.round === number)
  const column = parseMetricColumn(spec.metric)
  const fromColumn = column && { metrics: { [metricName]: column.value }, metricError: column.error }
  return readMetric(shown, metricName) ?? readMetric(fromColumn, metricName)
}

const listTrend = (oldestFirst: readonly Measured[], name = ''): number[] =>
  oldestFirst.slice(-TREND_ROUNDS).flatMap((round) => getRoundMetric(round, name) ?? [])

export function toModelRow({ metadata, status = {} }: Model): ModelRow {
  return {
    ...toRef(metadata),
    phase: status.phase ?? 'Pending',
    version: status.latestVersion,
    updated: status.updated,
    metric: status.metric,
    metricName: status.metricName,
    metricCoverage: status.metricCoverage,
    step: status.rollout?.step,
    candidateVersion: status.rollout?.candidateVersion,
  }
}

export function toProfileRow({ metadata, spec, status = {} }: Profile): ProfileRow {
  const { matchedNodes = 0, readyNodes = 0, devices = 0, failSafeDevices = 0 } = status
  const { datasets, sensors = [], actuators = [] } = spec
  return {
    ...toRef(metadata),
    matchedNodes,
    readyNodes,
    devices,
    failSafeDevices,
    datasets: datasets.length,
    sensors: sensors.length,
    actuators: actuators.length,
  }
}
