// Reduces objects to the rows of the overview, whose size then depends on neither rounds nor nodes.
import { getRounds, getTaskType } from '#crds/federated-round/spec-access.ts'
import type { CampaignSource } from '#insights/campaign-source.ts'
import { getMetric } from '#insights/curve.ts'
import type { Campaign, Metadata, Model, Profile } from '#insights/snapshot.ts'
import type { CampaignRow, ModelRow, ProfileRow, Ref } from '../../api.ts'

const TREND_ROUNDS = 10

export const toRef = ({ namespace = '', name }: Metadata): Ref => ({ namespace, name })

/** Newest first. */
export function listCampaignRows(sources: readonly CampaignSource[]): CampaignRow[] {
  return sources
    .map(toCampaignRow)
    .sort((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? '') || compareRefs(a.ref, b.ref))
}

export function compareRefs(a: Ref, b: Ref): number {
  return a.namespace.localeCompare(b.namespace) || a.name.localeCompare(b.name)
}

export function toCampaignRow({ campaign, record }: CampaignSource): CampaignRow {
  if (campaign) return toLiveRow(campaign)
  if (!record) throw new Error('unreachable: a campaign has a FederatedRound or a record')
  const { spec, metadata } = record
  return {
    ref: { kind: 'records', ...toRef(metadata) },
    name: spec.campaign.name,
    record: metadata.name,
    task: spec.campaign.task,
    // The operator has not closed the record yet.
    phase: spec.outcome === 'Running' ? 'Deleted' : spec.outcome,
    model: spec.campaign.model,
    round: spec.roundCounts.finished,
    rounds: spec.campaign.spec.rounds ?? 1,
    ...describeMetric(spec, spec.rounds.slice(-TREND_ROUNDS)),
    modelVersion: spec.modelVersion,
    createdAt: spec.campaign.createdAt,
  }
}

function toLiveRow({ metadata, spec, status = {} }: Campaign): CampaignRow {
  const { updates, history = [] } = status
  return {
    ref: { kind: 'campaigns', ...toRef(metadata) },
    name: metadata.name,
    record: status.record,
    task: getTaskType(spec),
    phase: status.phase ?? 'Pending',
    model: spec.modelRef?.name,
    round: status.round ?? 0,
    rounds: getRounds(spec),
    updates: updates && { received: updates.received, wanted: updates.wanted },
    ...describeMetric(status, history.slice(0, TREND_ROUNDS).reverse()),
    modelVersion: status.modelVersion,
    createdAt: metadata.creationTimestamp,
  }
}

interface Measured {
  round: number
  metrics: Record<string, number>
}

interface Results {
  metric?: string | undefined
  metricName?: string | undefined
  best?: Measured | undefined
  publishedRound?: number | undefined
}

function describeMetric(
  { metric, metricName: name = '', best, publishedRound }: Results,
  rounds: readonly Measured[],
): Pick<CampaignRow, 'metric' | 'trend'> {
  // The METRIC column has three decimals, which would show a small loss as 0.
  const exact = [best?.round === publishedRound ? best : undefined, rounds.at(-1)]
    .map((round) => round && getMetric(round, name))
    .find((each) => each?.toFixed(3) === metric)
  const [shown = NaN, error] = (metric ?? '').split('±').map((text) => Number.parseFloat(text))
  const value = exact ?? shown
  return {
    metric: Number.isFinite(value) ? { name, value, ...(error !== undefined && { error }) } : undefined,
    trend: rounds.flatMap((round) => getMetric(round, name) ?? []),
  }
}

export function toModelRow({ metadata, status = {} }: Model): ModelRow {
  return {
    ...toRef(metadata),
    phase: status.phase ?? 'Pending',
    version: status.latestVersion,
    updated: status.updated,
    metric: status.metric,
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
