/*
 * `make faults T=e2e/faults/first-upgrade`: upgrades an installation of 0.1.0 to the current code during a campaign with
 * zones. The operator and hub are upgraded first, then agents, edge controllers and training pods.
 */
import { row } from '#build/report/rows.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { EXAMPLE, startCampaign } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRollout, waitForRound } from '#e2e/product/campaign-status.ts'
import { CHART, edgeNodes, installRelease } from '#e2e/product/install.ts'
import { step } from '#build/common/progress.ts'
import { runOnCluster } from '../on-cluster.ts'
import { installReleased } from '../upgrade/released.ts'

const MINUTE = 60_000
const ROUNDS = 8
const REF = { namespace: 'upgrade', name: EXAMPLE }
type CompletedRound = NonNullable<FederatedRoundStatus['history']>[number]

await runOnCluster(
  { name: 'first-upgrade', topology: defaultTopology },
  async (cluster, progress) => {
    const nodes = edgeNodes(cluster).length
    await startCampaign(cluster, REF.namespace, {
      rounds: ROUNDS,
      completion: { minUpdates: nodes, deadlineSeconds: 600, maxAttempts: 3 },
      training: { epochs: 8 },
      hierarchy: { type: 'Zones' },
    })
    await waitUntilTraining(cluster, 2)
    await step(progress, 'helm upgrade: chart, operator and hub', () =>
      installRelease(cluster, { chart: CHART, keepAgents: true }),
    )
    await waitUntilTraining(cluster, 4)
    await step(progress, 'helm upgrade: agents, controllers and training pods', async () => {
      await installRelease(cluster, { chart: CHART })
      await cluster.kubectl(['delete', 'pods', '--all', `--namespace=${REF.namespace}`, '--timeout=120s'], {
        timeoutMs: 3 * MINUTE,
      })
    })
    const { status } = await waitForCompletion(cluster, REF, 20 * MINUTE)
    const { status: model } = await waitForRollout(cluster, REF, 5 * MINUTE, 'v2')
    return { rows: toRows(status?.history ?? [], nodes, model?.updated ?? '') }
  },
  installReleased,
)

async function waitUntilTraining(cluster: Cluster, round: number): Promise<void> {
  await waitForRound(cluster, REF, {
    what: `trains in round ${round}`,
    timeoutMs: 10 * MINUTE,
    when: (status) => (status.round ?? 0) >= round && status.phase === 'Training',
  })
}

function toRows(history: readonly CompletedRound[], nodes: number, updated: string) {
  const fewest = Math.min(...history.map(({ updates }) => updates))
  const [serving = 0] = updated.split('/').map(Number)
  return [
    row({ name: 'rounds completed', value: history.length, goal: ROUNDS, unit: 'rounds' }),
    row({
      name: 'fewest updates merged in a round',
      value: fewest,
      goal: nodes,
      unit: 'updates',
    }),
    row({ name: 'nodes that serve the merged model afterwards', value: serving, goal: nodes, unit: 'nodes' }),
  ]
}
