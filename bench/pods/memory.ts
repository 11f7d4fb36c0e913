/* Reads the memory of a node's pods while its agent serves, a campaign trains and a collector waits for messages. */
import { startBroker } from '#e2e/broker/on-node.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { startRound } from '#e2e/product/campaign-namespace.ts'
import { type Ref, waitForRound } from '#e2e/product/campaign-status.ts'
import { apply, readSensorProfile, withBroker } from '#e2e/product/device-scenario.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { type EdgeComponent, getPod, listPodProcesses } from '#e2e/product/pod-processes.ts'
import { withRequestLoad } from '#e2e/product/request-load.ts'

import { type Memory, readMemoryUsage } from '../processes.ts'
import { median } from '../statistics.ts'

/** Memory is read once in each of these rounds, so that a slower machine does not change the work before a reading. */
const ROUNDS = Array.from({ length: 11 }, (_, index) => 10 + index)
const TIMEOUT_MS = 600_000

export async function measurePods(
  cluster: Cluster,
  ref: Ref,
): Promise<Record<'serving' | 'training' | 'collector', Memory>> {
  const [node = ''] = edgeNodes(cluster)
  const reach = (round: number) =>
    waitForRound(cluster, ref, {
      what: `round ${round}`,
      timeoutMs: TIMEOUT_MS,
      when: (status) => (status.round ?? 0) >= round,
    })
  const listProcesses = async (component: EdgeComponent) =>
    listPodProcesses(await getPod(cluster, node, component))
  // The only node has all of the demo's rows, but a quarter of them is what a node of the demo trains on.
  await cluster.execOnNode(node, ['sed', '-i', '1002,$d', '/srv/tributary/digits/samples.csv'])
  const broker = await startBroker(cluster, node)
  try {
    await apply(cluster, ref, withBroker(await readSensorProfile(), broker.address))
    await startRound(cluster, ref.namespace, { rounds: 1000, completion: { minUpdates: 1 } })
    const { result } = await withRequestLoad(cluster, [ref], async () => {
      await reach(5)
      const serving = [...(await listProcesses('agent')), ...(await listProcesses('agent-fetcher'))]
      const groups = [serving, await listProcesses('training'), await listProcesses('collector')]
      const readings: Memory[][] = []
      for (const round of ROUNDS) {
        await reach(round)
        readings.push(groups.map((pids) => readMemoryUsage(pids)))
      }
      const summarize = (group: number): Memory => ({
        resident: median(readings.map((reading) => reading[group]?.resident ?? NaN)),
        proportional: median(readings.map((reading) => reading[group]?.proportional ?? NaN)),
      })
      return { serving: summarize(0), training: summarize(1), collector: summarize(2) }
    })
    return result
  } finally {
    await broker.stop()
  }
}
