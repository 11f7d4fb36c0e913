/*
 * `make faults T=e2e/faults/outages`: partitions a zone from the cloud for a whole round, then removes an edge
 * controller's node mid-round.
 */
import { row, type Row } from '#build/report/rows.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { deleteNamespace, EXAMPLE } from '#e2e/product/campaign-namespace.ts'
import {
  type ControllerLossResult,
  loseControllerNode,
  type ZonePartitionResult,
  partitionZone,
} from './zone-scenarios.ts'
import { step } from '#build/common/progress.ts'
import { runOnCluster } from '../on-cluster.ts'

const NODES_PER_ZONE = 2
const NODE_COUNT = 4

await runOnCluster({ name: 'outages', topology: defaultTopology }, async (cluster, progress) => {
  const runScenario = async <T>(what: string, scenario: (namespace: string) => Promise<T>): Promise<T> =>
    await step(progress, what, async () => {
      const namespace = `outages-${what.replaceAll(' ', '-')}`
      await deleteNamespace(cluster, namespace)
      const result = await scenario(namespace)
      await deleteNamespace(cluster, namespace)
      return result
    })
  const cutOff = await runScenario('zone cut off', async (namespace) =>
    partitionZone(cluster, { namespace, name: EXAMPLE }, 'zone-b'),
  )
  const lost = await runScenario('controller lost', async (namespace) =>
    loseControllerNode(cluster, { namespace, name: EXAMPLE }, 'zone-a'),
  )
  return { rows: [...partitionRows(cutOff), ...controllerLossRows(lost)] }
})

function partitionRows({ missed, late, served }: ZonePartitionResult): Row[] {
  const answered = served.asked - served.failures.length
  return [
    row({
      name: 'updates in the round during the partition (quorum 2)',
      value: missed.updates,
      goal: NODE_COUNT - NODES_PER_ZONE,
      unit: 'updates',
      note: `${String(missed.wanted)} requested`,
    }),
    row({
      name: 'updates in that round beyond those of the connected zone',
      value: missed.updates - (NODE_COUNT - NODES_PER_ZONE),
      goal: 0,
      unit: 'updates',
      direction: 'atMost',
    }),
    row({
      name: 'late updates from that zone counted under lateUpdates',
      value: late.counted,
      goal: NODES_PER_ZONE,
      unit: 'updates',
    }),
    row({ name: 'late updates dropped', value: late.dropped, goal: 0, unit: 'updates', direction: 'atMost' }),
    row({
      name: 'availability of its agents during the partition',
      value: (100 * answered) / served.asked,
      goal: 100,
      unit: '%',
      note: `${String(answered)} of ${String(served.asked)}`,
    }),
  ]
}

function controllerLossRows(result: ControllerLossResult): Row[] {
  const { before, after, without, serving, again, surplus, described } = result
  const missed = Object.entries({
    'a new epoch': after.epoch > before.epoch,
    'a controller on another node': after.node !== before.node,
    'the event ControllerReplaced': described.includes('ControllerReplaced'),
    'a ready agent on the lost node': serving,
    'all nodes requested after its return': again.wanted === NODE_COUNT,
  }).flatMap(([name, wasSeen]) => (wasSeen ? [] : [name]))
  return [
    row({
      name: 'updates after losing the controller node, from 3 connected nodes',
      value: without.updates,
      goal: NODE_COUNT - 1,
      unit: 'updates',
      note: `the controller of ${before.zone} moved from ${before.node} to ${after.node}, epoch ${String(before.epoch)} to ${String(after.epoch)}`,
    }),
    row({ name: 'updates after that node returns', value: again.updates, goal: NODE_COUNT, unit: 'updates' }),
    row({
      name: 'failed checks of the failover: epoch, node, event, agent readiness, rejoining',
      value: missed.length,
      goal: 0,
      unit: 'checks',
      direction: 'atMost',
      note: missed.map((name) => `expected ${name}`).join(', '),
    }),
    row({
      name: 'updates beyond the requested number',
      value: surplus,
      goal: 0,
      unit: 'updates',
      direction: 'atMost',
    }),
  ]
}
