/* Runs and measures one digits campaign that requires an update from every edge node in every round. */
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { deleteNamespace, EXAMPLE, deployModel, startRound } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { type Artifacts, readArtifacts, type Traffic, readTraffic } from './hub.ts'

const MINUTE = 60_000

export interface Measurement {
  /** The smallest number of updates merged in any round. */
  updates: number
  artifacts: Artifacts
  /** Hub traffic from the start of the campaign until all agents serve the published version. */
  traffic: Traffic
}

export async function measureCampaign(
  cluster: Cluster,
  { namespace, rounds, hierarchy }: { namespace: string; rounds: number; hierarchy: object },
): Promise<Measurement> {
  await deleteNamespace(cluster, namespace)
  await deployModel(cluster, namespace)
  const ref = { namespace, name: EXAMPLE }
  const { metadata: model } = await waitForRollout(cluster, ref, 10 * MINUTE, 'v1')
  const before = await readTraffic(cluster)
  await startRound(cluster, namespace, {
    rounds,
    hierarchy,
    completion: { minUpdates: edgeNodes(cluster).length, deadlineSeconds: 600, maxAttempts: 10 },
  })
  const round = await waitForCompletion(cluster, ref, 30 * MINUTE)
  await waitForRollout(cluster, ref, 10 * MINUTE, 'v2')
  const after = await readTraffic(cluster)
  const ids = { campaign: round.metadata.uid, model: model.uid, rounds }
  const artifacts = await readArtifacts(cluster, ids)
  await deleteNamespace(cluster, namespace)
  return {
    updates: Math.min(...(round.status?.history ?? []).map(({ updates }) => updates)),
    artifacts,
    traffic: { received: after.received - before.received, sent: after.sent - before.sent },
  }
}
