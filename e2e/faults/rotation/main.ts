/*
 * `make faults T=e2e/faults/rotation`: rotates both keys during a campaign and under requests. One node is cut off until
 * after the switch.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { type Progress, step } from '#build/common/progress.ts'
import { row, type Row } from '#build/report/rows.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { COMPONENTS, LABELS } from '#crds/common/names.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { fetchOnNode } from '#e2e/cluster/fetch-on-node.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { deployModel, EXAMPLE, startRound } from '#e2e/product/campaign-namespace.ts'
import { getRound, waitForCompletion, waitForRollout, waitForRound } from '#e2e/product/campaign-status.ts'
import { restartEverything } from '#e2e/product/idle.ts'
import { CHART, cloudNode, installRelease, listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { servedVersions, waitForServed } from '#e2e/product/request-load.ts'
import { imagesUp } from '#e2e/product/up.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { runOnCluster } from '../on-cluster.ts'
import { startRequests } from './requests.ts'

const MINUTE = 60_000
const REF = { namespace: 'rotation', name: EXAMPLE }
const STEADY = 'edge-a1'
const CUT = 'edge-a2'
const topology = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 4) }

await runOnCluster({ name: 'rotation', topology }, rotate, async (cluster, progress) => {
  await imagesUp(cluster, progress)
  await step(progress, 'helm install', () => installRelease(cluster, { chart: CHART }))
})

async function rotate(cluster: Cluster, progress: Progress): Promise<{ rows: Row[] }> {
  await startTraining(cluster)
  const merged = watchRounds(cluster)
  await step(progress, 'a round with all nodes', () => waitForAllNodes(cluster))
  const before = await listContainers(cluster)
  const requests = await startRequests(cluster, [STEADY, CUT], REF)
  await cluster.disconnectNode(CUT)
  await runRotation(cluster, progress, ['--until=switch'])
  await step(progress, 'the hub uses the new keys', () => waitForHub(cluster))
  const named = (await runKeys(cluster, ['status'])).filter((line) => line.includes(`${CUT} (offline)`))
  await cluster.reconnectNode(CUT)
  await step(progress, `${CUT} catches up`, () => waitForAllNodes(cluster))
  await runRotation(cluster, progress, [])
  await step(progress, 'a round after the retirement', () => waitForAllNodes(cluster))
  const after = await listContainers(cluster)
  await patch(cluster, 'federatedround', { rounds: 1 })
  await waitForCompletion(cluster, REF, 5 * MINUTE)
  await waitForServed(cluster, REF, 2)
  const { sent, failures } = await requests.stop()
  const accepted = await countAccepted(cluster)
  const rounds = await merged.stop()
  await step(progress, 'restart everything and roll back', async () => {
    await restartEverything(cluster)
    await patch(cluster, 'edgemodel', { rollout: { version: 1 } })
    await waitForServed(cluster, REF, 1)
  })
  const none = { goal: 0, direction: 'atMost' } as const
  const lost = accepted - rounds.reduce((sum, updates) => sum + updates, 0)
  const restarted = before.filter((container) => !after.includes(container))
  const rolledBack = (await servedVersions(cluster, REF)).filter((version) => version === 1)
  return {
    rows: [
      row({
        name: 'failed requests',
        value: failures.length,
        ...none,
        unit: 'requests',
        note: [`of ${sent}`, ...failures.slice(0, 1)].join('; '),
      }),
      row({
        name: 'accepted updates that were not merged',
        value: lost,
        ...none,
        unit: 'updates',
        note: `of ${accepted}, in ${rounds.length} rounds`,
      }),
      row({
        name: 'programs that restarted',
        value: restarted.length,
        ...none,
        unit: 'containers',
        note: [`of ${before.length}`, ...new Set(before).symmetricDifference(new Set(after))].join('; '),
      }),
      row({
        name: 'pods on the cut node that the command named',
        value: named.length,
        goal: 2,
        unit: 'pods',
      }),
      row({
        name: 'nodes that then roll back to a version from before',
        value: rolledBack.length,
        goal: 3,
        unit: 'nodes',
      }),
    ],
  }
}

async function startTraining(cluster: Cluster): Promise<void> {
  await deployModel(cluster, REF.namespace)
  await waitForRollout(cluster, REF, 5 * MINUTE, 'v1')
  // A slow link keeps a transfer open at almost every moment.
  await patch(cluster, 'deviceprofile', { link: { technology: 'Ethernet', bandwidth: '8k' } })
  const completion = { minUpdates: 1, deadlineSeconds: 60 }
  const evaluation = { holdoutFraction: 0.2, split: 'Random', deadlineSeconds: 15 }
  await startRound(cluster, REF.namespace, {
    rounds: 1000,
    completion,
    evaluation,
    transfer: { linkFraction: 1 },
  })
}

function patch(cluster: Cluster, kind: string, spec: object): Promise<string> {
  const flags = [`--namespace=${REF.namespace}`, '--type=merge', `--patch=${JSON.stringify({ spec })}`]
  return cluster.kubectl(['patch', kind, REF.name, ...flags])
}

async function waitForAllNodes(cluster: Cluster): Promise<void> {
  const after = (await getRound(cluster, REF))?.status?.history?.[0]?.round ?? 0
  await waitForRound(cluster, REF, {
    what: 'a round with all nodes',
    timeoutMs: 8 * MINUTE,
    when: ({ history = [] }) => history.some(({ round, updates }) => round > after + 1 && updates === 3),
  })
}

async function runKeys(cluster: Cluster, args: string[], onLine?: (line: string) => void): Promise<string[]> {
  const child = spawn(
    process.execPath,
    [CLI_PROGRAM, 'keys', ...args, `--kubeconfig=${cluster.kubeconfig}`],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  )
  const exited = once(child, 'exit')
  const lines: string[] = []
  for await (const line of createInterface(child.stdout)) {
    lines.push(line)
    onLine?.(line)
  }
  const [code] = (await exited) as [number | null]
  if (code !== 0) throw new Error(`keys ${args.join(' ')} failed:\n${lines.join('\n')}`)
  return lines
}

async function runRotation(cluster: Cluster, progress: Progress, flags: string[]): Promise<void> {
  await runKeys(cluster, ['rotate', 'signing', 'hub', ...flags], (line) => {
    progress.note(line)
    // The command would wait for that deletion, but every program takes new keys without a restart.
    if (line.includes('kubectl delete pod')) throw new Error(`the command asks to delete a pod: ${line}`)
  })
}

async function waitForHub(cluster: Cluster): Promise<void> {
  await waitFor(
    { what: 'the hub to use the new keys', timeoutMs: 5 * MINUTE, intervalMs: 10_000 },
    async () =>
      (await runKeys(cluster, ['status'])).some((line) => /^\w+: the hub /.test(line)) ? undefined : true,
  )
}

async function listContainers(cluster: Cluster): Promise<string[]> {
  const pods = await listObjects<Pod>(cluster, 'pods', '--all-namespaces')
  return pods
    .filter(({ metadata }) => [NAMESPACE, REF.namespace].includes(metadata.namespace ?? ''))
    .map(({ metadata, spec, status }) => {
      const { restartCount, lastState } = status?.containerStatuses?.[0] ?? {}
      // Ignore the UID of the cut node's training pod. It is idle for several rounds, so the operator may replace it.
      const mayBeIdle = spec?.nodeName === CUT && metadata.labels?.[LABELS.component] === COMPONENTS.training
      return `${metadata.name} ${mayBeIdle ? '' : metadata.uid} ${restartCount} ${JSON.stringify(lastState)}`
    })
}

/** Collects the number of updates of every round, because the status has only the last ten. */
function watchRounds(cluster: Cluster): { stop: () => Promise<number[]> } {
  const updates = new Map<number, number>()
  const look = async (): Promise<void> => {
    for (const each of (await getRound(cluster, REF))?.status?.history ?? [])
      updates.set(each.round, each.updates)
  }
  const timer = setInterval(() => void look().catch(() => undefined), 10_000).unref()
  return {
    stop: async () => {
      clearInterval(timer)
      await look()
      return [...updates.values()]
    },
  }
}

async function countAccepted(cluster: Cluster): Promise<number> {
  const address = await cluster.kubectl([
    'get',
    'pod',
    'tributary-hub-0',
    '-n',
    NAMESPACE,
    '-o',
    'jsonpath={.status.podIP}',
  ])
  const { body } = await fetchOnNode(cluster, cloudNode(cluster), `http://${address}:8080/metrics`)
  return Number(/^tributary_hub_uploads_total\{outcome="Accepted"\} (\d+)$/m.exec(body)?.[1])
}
