// The product's main path on a real cluster: from `helm install` through a campaign to a served prediction.
// This test has its own cluster, because other tests run at the same time, and they stop the hub and cut off nodes.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { silentProgress } from '#build/common/progress.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { watchAttention } from './attention.ts'
import { deleteNamespace, deployModel, EXAMPLE, startCampaign } from './campaign-namespace.ts'
import { waitForCompletion, waitForRollout } from './campaign-status.ts'
import { copyDataToNodes, type LabelledSample } from './example.ts'
import { predictClasses } from './inference.ts'
import { edgeNodes, listObjects } from './install.ts'
import { deterministicSpec } from './kill-scenario.ts'
import { clusterDown, clusterUp, CPU_REQUESTS, productUp } from './up.ts'

const MINUTE = 60_000
const CLUSTER = { name: 'campaign', topology: defaultTopology }

let cluster: Cluster
let test: LabelledSample[]

beforeAll(async () => {
  // An interrupted run may have left its cluster, with the chart already installed.
  await clusterDown(silentProgress, CLUSTER.name)
  cluster = await clusterUp(silentProgress, CLUSTER)
  await productUp(cluster, silentProgress, CPU_REQUESTS)
  test = await copyDataToNodes(cluster, EXAMPLE, 1)
  await waitForHubConnections()
}, 60 * MINUTE)

/**
 * Helm returns when the pods are ready, but an operator or agent that started before the hub may still be waiting to
 * reconnect. A model rolls out only when all of them have reached the hub.
 */
async function waitForHubConnections(): Promise<void> {
  const ref = { namespace: 'e2e-warm-up', name: EXAMPLE }
  await deployModel(cluster, ref.namespace)
  await waitForRollout(cluster, ref, 3 * MINUTE)
  await deleteNamespace(cluster, ref.namespace)
}

afterAll(() => clusterDown(silentProgress, CLUSTER.name), 10 * MINUTE)

it('trains from manifests, serves predictions on every edge node and leaves nothing behind when deleted', async () => {
  const ref = { namespace: 'e2e-main', name: EXAMPLE }
  using attention = watchAttention(cluster, ref.namespace)
  await startCampaign(cluster, ref.namespace, deterministicSpec(cluster))
  const round = await waitForCompletion(cluster, ref, 10 * MINUTE)
  expect(round.status).toMatchObject({ roundProgress: '4/4', modelVersion: 'v2', baseVersion: 1 })
  expect(round.status?.history?.map((entry) => entry.round)).toEqual([4, 3, 2, 1])
  const accuracies = round.status?.history?.map((entry) => entry.metrics['accuracy'] ?? 0) ?? []
  expect(accuracies[0]).toBeGreaterThan(0.85)
  const model = await waitForRollout(cluster, ref, 3 * MINUTE, 'v2')
  expect(model.status?.updated).toBe('4/4')
  expect([...attention.texts].sort()).toEqual(['DeviceProfile', 'EdgeModel', 'FederatedRound'])
  const samples = test.slice(0, 200)
  for (const node of edgeNodes(cluster)) {
    const prediction = await predictClasses(
      cluster,
      node,
      `${ref.namespace}.${ref.name}`,
      samples.map((sample) => sample.features),
    )
    expect(prediction.modelVersion).toBe('2')
    const correct = prediction.classes.filter((label, index) => label === samples[index]?.label).length
    expect(correct / samples.length).toBeGreaterThan(0.85)
  }
  const description = await cluster.kubectl([
    'describe',
    'federatedround',
    ref.name,
    `--namespace=${ref.namespace}`,
  ])
  for (const event of ['RoundStarted', 'RoundDone', 'VersionPublished', 'RoundsDone'])
    expect(description).toContain(event)
  await waitFor({ what: 'the training pods to be deleted', timeoutMs: MINUTE }, async () =>
    (await listObjects(cluster, 'pods', `--namespace=${ref.namespace}`)).length === 0 ? true : undefined,
  )
  await cluster.kubectl([
    'delete',
    'federatedround,edgemodel,deviceprofile',
    '--all',
    `--namespace=${ref.namespace}`,
    '--timeout=60s',
  ])
  await deleteNamespace(cluster, ref.namespace)
})
