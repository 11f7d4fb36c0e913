// Running campaigns of a large fleet. Their statuses name as many problem nodes as they can, and their records are full.
import { buildRecord } from '#crds/campaign-record/build.ts'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import type { RecordedRound } from '#crds/round-summary/stored.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import {
  campaignRecords,
  type FederatedRoundResource,
  federatedRounds,
} from '#operator/runtime/custom-resources.ts'
import { campaignObject, CITY } from '../fleet/objects.ts'
import { nodeName } from '../fleet/simulated/nodes.ts'

/** The most rounds of this size that a record holds without thinning. */
export const RECORDED_ROUNDS = 284

const PROBLEM_NODES = 50
const ROUND_MS = 60_000
const START_MS = Date.now() - RECORDED_ROUNDS * ROUND_MS

export const getCampaignName = (index: number): string => `campaign-${String(index).padStart(3, '0')}`

function buildSummary(round: number, nodes: number) {
  const loss = Number((1 / Math.sqrt(round)).toPrecision(6))
  const accuracy = Number((1 - loss / 2).toPrecision(6))
  return {
    round,
    updates: nodes - PROBLEM_NODES,
    wanted: nodes,
    samples: 500 * nodes,
    evaluations: nodes,
    metrics: { accuracy, loss, macroF1: accuracy },
    trainingLoss: loss,
    completedAt: new Date(START_MS + round * ROUND_MS).toISOString(),
  }
}

function buildRound(round: number, nodes: number): RecordedRound {
  const bytes = 24_000 * nodes
  return {
    ...buildSummary(round, nodes),
    bytesUp: bytes,
    bytesDown: bytes,
    totalBytesUp: round * bytes,
    totalBytesDown: round * bytes,
    spread: [{ metric: 'accuracy', worst: 0.412345, median: 0.812345, best: 0.987654 }],
    startedAt: new Date(START_MS + (round - 1) * ROUND_MS).toISOString(),
  }
}

/** Writes the status after this many rounds. */
export function reportRounds(
  client: KubeClient,
  name: string,
  finished: number,
  nodes: number,
): Promise<FederatedRoundResource> {
  const status: FederatedRoundStatus = {
    observedGeneration: 1,
    phase: 'Training',
    round: finished + 1,
    metricName: 'accuracy',
    metric: '0.972',
    updates: { received: nodes / 2, wanted: nodes },
    history: Array.from({ length: 10 }, (_, age) => buildSummary(finished - age, nodes)),
    participants: Array.from({ length: PROBLEM_NODES }, (_, index) => ({
      node: nodeName(index),
      reason: 'NodeUnreachable',
      message:
        'the node has been unreachable since 2026-01-01T00:00:00Z; its update is awaited until the deadline',
    })),
  }
  const { apiVersion, kind } = federatedRounds
  return client.applyStatus(federatedRounds, {
    apiVersion,
    kind,
    metadata: { namespace: CITY, name },
    status,
  })
}

/** Returns the size of the campaign's record in bytes. */
export async function createCampaign(client: KubeClient, name: string, nodes: number): Promise<number> {
  const manifest = campaignObject({ name, profile: 'everyone', asked: nodes, rounds: 1000 })
  await client.create(federatedRounds, manifest as FederatedRoundResource)
  const campaign = await reportRounds(client, name, RECORDED_ROUNDS, nodes)
  const rounds = Array.from({ length: RECORDED_ROUNDS }, (_, index) => buildRound(index + 1, nodes))
  const spec = buildRecord(campaign, { nowMs: Date.now(), rounds })
  if (spec.roundCounts.thinned > 0) throw new Error(`a record no longer holds ${RECORDED_ROUNDS} rounds`)
  const { apiVersion, kind } = campaignRecords
  const metadata = { namespace: CITY, name: getRecordName(campaign) }
  return JSON.stringify(await client.create(campaignRecords, { apiVersion, kind, metadata, spec })).length
}
