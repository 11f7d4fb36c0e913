// Rounds, campaigns and records for tests of the round log and of CampaignRecords.
import { buildRecord, type RecordedCampaign } from '../campaign-record/build.ts'
import type { CampaignRecordSpec } from '../campaign-record/campaign-record.ts'
import type { LoggedRound } from '../round-summary/stored.ts'
import { FederatedRoundSpec, type FederatedRoundStatus } from '../federated-round/federated-round.ts'
import type { EvaluationStatus } from '../federated-round/results.ts'
import { containerRound, minimalRound, type Manifest } from './manifests.ts'

export const FIRST_ROUND_MS = Date.parse('2026-01-01T00:00:00Z')

/** Each round takes 10 s and moves 100 bytes up and 200 down. Its loss is 1 / round unless changed. */
export function loggedRound(round: number, changes: Partial<LoggedRound> = {}): LoggedRound {
  return {
    round,
    updates: 3,
    wanted: 3,
    samples: 300,
    evaluations: 3,
    metrics: { accuracy: 0.9, loss: Number((1 / round).toPrecision(6)) },
    startedAt: new Date(FIRST_ROUND_MS + (round - 1) * 10_000).toISOString(),
    completedAt: new Date(FIRST_ROUND_MS + round * 10_000).toISOString(),
    bytesUp: 100,
    bytesDown: 200,
    totalBytesUp: 100 * round,
    totalBytesDown: 200 * round,
    totalSeconds: 10 * round,
    ...changes,
  }
}

export const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index)

export function recordedCampaign(
  status: FederatedRoundStatus = {},
  manifest = minimalRound(),
): RecordedCampaign {
  const metadata = { name: manifest.metadata.name, uid: 'uid-1', creationTimestamp: '2025-12-31T23:59:00Z' }
  return { metadata, spec: FederatedRoundSpec.parse(manifest.spec), status }
}

export function endedWith(type: 'Complete' | 'Failed', reason: string, message = ''): FederatedRoundStatus {
  return {
    conditions: [{ type, status: 'True', reason, message, lastTransitionTime: '2026-01-02T00:00:00Z' }],
  }
}

export function recordManifest(): Manifest {
  const shown = { metric: '0.900', metricName: 'accuracy', modelVersion: 'v2' }
  const campaign = recordedCampaign({ ...endedWith('Complete', 'RoundsDone'), ...shown })
  const spec = buildRecord(campaign, {
    nowMs: FIRST_ROUND_MS,
    rounds: range(1, 3).map((round) => loggedRound(round)),
  })
  return { ...minimalRound({}, 'digits-1'), kind: 'CampaignRecord', spec }
}

/** The API server writes `<` as six bytes. */
const longName = (index: number, length: number): string => String(index).padEnd(length, '<')
const LONGEST_NUMBER = -1.23456e-100

/** A record of 1,000 rounds, in which every list, name and number is as long as possible. Round 333 is the best. */
export function largestRecord(): CampaignRecordSpec {
  const names = range(1, 64).map((index) => `m${index}`.padEnd(63, 'x'))
  const metrics = Object.fromEntries(names.map((name) => [name, LONGEST_NUMBER]))
  const value = { node: 'edge-1', value: LONGEST_NUMBER }
  const baseline = { type: 'MostFrequentClass', metrics }
  const evaluation: EvaluationStatus = {
    round: 333,
    evaluations: 1,
    nodes: 1,
    samples: 1,
    metrics,
    baseline,
    spread: names.slice(0, 32).map((metric) => ({ metric, worst: value, median: value, best: value })),
    confusion: range(1, 32).map((row) => ({
      label: longName(row, 256),
      predicted: range(1, 32).fill(2 ** 53 - 1),
    })),
  }
  const config = Object.fromEntries(range(1, 64).map((index) => [longName(index, 128), '1.5']))
  const runningState = range(1, 64).map((index) => longName(index, 256))
  const profiles = range(1, 32).map((index) => `p${index}`.padEnd(253, 'x'))
  const manifest = containerRound({ participants: { profiles } }, { config, runningState })
  const status = { evaluation, initial: { evaluations: 1, metrics }, metricName: names[1] }
  const spread = names.slice(0, 32).map((metric) => ({ metric, worst: 1, median: 2, best: 3 }))
  return buildRecord(recordedCampaign(status, manifest), {
    nowMs: FIRST_ROUND_MS,
    rounds: range(1, 1000).map((round) => loggedRound(round, { metrics, baseline, spread })),
    best: { metricName: names[0] ?? '', evaluation },
  })
}
