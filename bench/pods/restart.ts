/* Times the replacement of a node's agent, as a client sees it. */
import { readFileSync } from 'node:fs'

import type { Cluster } from '#e2e/cluster/cluster.ts'
import { callApi } from '#e2e/cluster/call-api.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import type { Ref } from '#e2e/product/campaign-status.ts'
import { edgeNodes, NAMESPACE } from '#e2e/product/install.ts'
import { findProgram, getPod, readProcessFile } from '#e2e/product/pod-processes.ts'
import { infer } from '#e2e/product/request-load.ts'

import { cpuSeconds } from '../processes.ts'

/** All values are seconds. */
export interface Restart {
  /** From the old agent's last prediction to the new agent's first. */
  readonly gap: number
  /** The part of the gap in which the new process existed. The rest is Kubernetes' work. */
  readonly start: number
  readonly processor: number
  /** From the last prediction until the new pod is Ready. Services and the next nodes of a rolling update wait for that. */
  readonly unready: number
}

const POLL = { timeoutMs: 240_000, intervalMs: 50 }
const TICKS_PER_SECOND = 100

export async function measureRestart(
  cluster: Cluster,
  ref: Ref,
  change: () => Promise<void>,
): Promise<Restart> {
  const [restart] = await Promise.all([watchRestart(cluster, ref), change()])
  return restart
}

async function watchRestart(cluster: Cluster, ref: Ref): Promise<Restart> {
  const [node = ''] = edgeNodes(cluster)
  const predict = () => infer(cluster, node, ref)
  let stopped = readUptime()
  await waitFor({ ...POLL, what: 'the old agent to stop' }, async () => {
    const isServing = await predict().then(Boolean, () => false)
    if (isServing) stopped = readUptime()
    return isServing ? undefined : true
  })
  await waitFor({ ...POLL, what: 'a prediction from the new agent' }, predict)
  const resumed = readUptime()
  const pod = await getPod(cluster, node, 'agent')
  const pid = findProgram(pod) ?? NaN
  const processor = cpuSeconds([pid])
  await waitFor({ ...POLL, intervalMs: 200, what: 'the new agent to be Ready' }, async () => {
    const path = `/api/v1/namespaces/${NAMESPACE}/pods/${pod.metadata.name}`
    const current = await callApi<typeof pod>(cluster.kubeconfig, path)
    return current?.status.containerStatuses?.find(({ ready }) => ready)
  })
  return {
    gap: resumed - stopped,
    start: resumed - readStart(pid),
    processor,
    unready: readUptime() - stopped,
  }
}

function readUptime(): number {
  return Number.parseFloat(readFileSync('/proc/uptime', 'utf8'))
}

/** The uptime at which the process started: field 22 of its `stat`, where the name in parentheses is field 2. */
function readStart(pid: number): number {
  return Number(readProcessFile(pid, 'stat').split(') ')[1]?.split(' ')[19]) / TICKS_PER_SECOND
}
