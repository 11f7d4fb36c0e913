/* `make faults T=e2e/faults/older-agents`: tests rollouts and pins with the current hub and released agents. */
import { row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { EXAMPLE, deployModel, startRound } from '#e2e/product/campaign-namespace.ts'
import { getModel, waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { predictClasses } from '#e2e/product/inference.ts'
import { CHART, edgeNodes, installRelease } from '#e2e/product/install.ts'
import { step } from '#build/common/progress.ts'
import { runOnCluster } from '../on-cluster.ts'
import { installReleased } from '../upgrade/released.ts'

const MINUTE = 60_000
const REF = { namespace: 'older-agents', name: EXAMPLE }
const PIXELS = 784
/** Rolls the version out to one node, then to half the nodes. The rest get the version only once it is pinned. */
const STEPS = [
  { nodes: 1, minReadySeconds: 5 },
  { nodes: '50%', minReadySeconds: 5 },
]

await runOnCluster(
  { name: 'older-agents', topology: defaultTopology },
  async (cluster, progress) => {
    const nodes = edgeNodes(cluster)
    await step(progress, 'helm upgrade: chart, operator and hub', () =>
      installRelease(cluster, { chart: CHART, keepAgents: true }),
    )
    await deployModel(cluster, REF.namespace)
    await waitForRollout(cluster, REF, 3 * MINUTE, 'v1')
    await patchRollout(cluster, { steps: STEPS })
    await startRound(cluster, REF.namespace, { rounds: 1 })
    await waitForCompletion(cluster, REF, 10 * MINUTE)
    await waitForReason(cluster, 'AwaitingPin')
    const inSteps = await countNodesServing(cluster, 2)
    await patchRollout(cluster, { steps: STEPS, version: 2 })
    await waitForReason(cluster, 'Pinned', 'v2')
    const pinned = await countNodesServing(cluster, 2)
    await patchRollout(cluster, { steps: STEPS, version: 1 })
    await waitForReason(cluster, 'Pinned', 'v1')
    const back = await countNodesServing(cluster, 1)
    return {
      rows: [
        row({
          name: 'nodes on the new version at the 50% step',
          value: inSteps,
          goal: nodes.length / 2,
          unit: 'nodes',
        }),
        row({
          name: 'nodes on the new version after pinning it',
          value: pinned,
          goal: nodes.length,
          unit: 'nodes',
        }),
        row({
          name: 'nodes on the previous version after pinning it',
          value: back,
          goal: nodes.length,
          unit: 'nodes',
        }),
      ],
    }
  },
  installReleased,
)

async function patchRollout(cluster: Cluster, rollout: object): Promise<void> {
  const patch = JSON.stringify({ spec: { rollout } })
  const object = ['edgemodel', REF.name, `--namespace=${REF.namespace}`]
  await cluster.kubectl(['patch', ...object, '--type=merge', `--patch=${patch}`])
}

async function waitForReason(cluster: Cluster, expected: string, version = 'v2'): Promise<void> {
  await waitFor(
    { what: `RolledOut: ${expected} ${version}`, timeoutMs: 5 * MINUTE, intervalMs: 1000 },
    async () => {
      const status = (await getModel(cluster, REF))?.status
      const found = status?.conditions?.find(({ type }) => type === 'RolledOut')
      if (found?.reason === expected && status?.latestVersion === version) return true
      throw new Error(`${status?.latestVersion} ${status?.updated}, ${found?.reason}: ${found?.message}`)
    },
  )
}

async function countNodesServing(cluster: Cluster, version: number): Promise<number> {
  const sample = [Array.from({ length: PIXELS }, () => 0)]
  const answers = await Promise.all(
    edgeNodes(cluster).map((node) => predictClasses(cluster, node, `${REF.namespace}.${REF.name}`, sample)),
  )
  return answers.filter(({ modelVersion }) => modelVersion === String(version)).length
}
