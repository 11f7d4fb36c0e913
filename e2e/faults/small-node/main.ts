/*
 * `make faults T=e2e/faults/small-node`: runs the chart's values for 1 GB on two nodes whose pods share 600 MiB. Under
 * continuous requests, a normal campaign completes and an oversized one is killed. Then the agents are upgraded zone by zone.
 */
import path from 'node:path'
import { step } from '#build/common/progress.ts'
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology, type Topology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { deployModel, EXAMPLE, startRound } from '#e2e/product/campaign-namespace.ts'
import { getRound, waitForCompletion, waitForRollout, waitForRound } from '#e2e/product/campaign-status.ts'
import { CHART, edgeNodes, installRelease } from '#e2e/product/install.ts'
import { type EdgeComponent, findProgram, getPod, readProcessFile } from '#e2e/product/pod-processes.ts'
import { waitForServed, withRequestLoad } from '#e2e/product/request-load.ts'
import { imagesUp } from '#e2e/product/up.ts'
import { runOnCluster } from '../on-cluster.ts'
import { upgradeByZone } from './zones.ts'

const TIMEOUT_MS = 600_000
const REF = { namespace: 'small', name: EXAMPLE }
const ROUNDS = 8
const RELEASE = { chart: CHART, helmFlags: [`--values=${path.join(CHART, 'values-1gb.yaml')}`] }
const DATA = `/srv/tributary/${EXAMPLE}/samples.csv`
/** The pod's own limit is larger than the node, so only the limit of all pods can stop it. */
const OVERSIZED = {
  training: { batchSize: 16_384 },
  template: { resources: { requests: { cpu: '250m', memory: '256Mi' }, limits: { memory: '4Gi' } } },
}

const memory = { totalMiB: 1024, podsMiB: 600 }
const topology: Topology = {
  ...defaultTopology,
  nodes: [
    { name: 'cloud-1', role: 'cloud' },
    { name: 'edge-a1', role: 'edge', zone: 'zone-a', memory },
    { name: 'edge-b1', role: 'edge', zone: 'zone-b', memory },
  ],
}

await runOnCluster(
  { name: 'small-node', topology },
  async (cluster, progress) => {
    await deployModel(cluster, REF.namespace)
    await waitForServed(cluster, REF, 1)
    const { result, requests } = await withRequestLoad(cluster, [REF], async () => [
      ...(await step(progress, 'a campaign that fits', () => trainNormally(cluster))),
      ...(await step(progress, 'an oversized campaign', () => trainOversized(cluster))),
    ])
    const note = [`of ${requests.answered + requests.failed}`, ...requests.examples].join('; ')
    const rows = [
      ...result,
      row({ name: 'failed requests', value: requests.failed, ...none('requests'), note }),
      row({
        name: 'restarts of agents and fetchers',
        value: await countRestarts(cluster),
        ...none('restarts'),
      }),
      ...(await step(progress, 'upgrade zone by zone', () => upgradeByZone(cluster, REF, RELEASE))),
    ]
    return { rows }
  },
  async (cluster, progress) => {
    await imagesUp(cluster, progress)
    await step(progress, 'helm install', () => installRelease(cluster, RELEASE))
  },
)

function none(unit: string) {
  return { unit, goal: 0, direction: 'atMost' } as const
}

async function trainNormally(cluster: Cluster): Promise<Row[]> {
  await startRound(cluster, REF.namespace, {
    rounds: ROUNDS,
    training: { epochs: 1 },
    completion: { minUpdates: 2 },
  })
  const hasTrained = ({ round = 0 }) => round >= 2
  await waitForRound(cluster, REF, { what: 'round 2', timeoutMs: TIMEOUT_MS, when: hasTrained })
  const [training, agent, fetcher] = await Promise.all(
    (['training', 'agent', 'agent-fetcher'] as const).map((component) => readOomScore(cluster, component)),
  )
  const { spec, status } = await waitForCompletion(cluster, REF, TIMEOUT_MS)
  await waitForRollout(cluster, REF, TIMEOUT_MS, 'v2')
  await cluster.kubectl([
    'delete',
    'federatedround',
    REF.name,
    `--namespace=${REF.namespace}`,
    '--cascade=foreground',
  ])
  return [
    row({
      name: 'rounds completed with the default resources',
      value: status?.history?.length ?? 0,
      goal: ROUNDS,
      unit: 'rounds',
      note: `limit ${spec.template.resources.limits?.['memory']}`,
    }),
    row({
      name: '`oom_score_adj` of a training process',
      value: training ?? null,
      goal: 1000,
      unit: 'points',
      note: `agent ${agent}, fetcher ${fetcher}`,
    }),
  ]
}

async function readOomScore(cluster: Cluster, component: EdgeComponent): Promise<number> {
  const pid = findProgram(await getPod(cluster, 'edge-a1', component))
  if (pid === undefined) throw new Error(`the ${component} pod has no process`)
  return Number(readProcessFile(pid, 'oom_score_adj'))
}

async function trainOversized(cluster: Cluster): Promise<Row[]> {
  const nodes = edgeNodes(cluster)
  const enlarge = 'tail -n +2 "$0" > "$0.rows"; for i in $(seq 8); do cat "$0.rows" >> "$0"; done'
  for (const node of nodes) await cluster.execOnNode(node, ['sh', '-ec', enlarge, DATA])
  await startRound(cluster, REF.namespace, { ...OVERSIZED, completion: { minUpdates: 2 } })
  const killed = new Set<string>()
  const reason = await waitFor(
    { what: 'the end of the campaign', timeoutMs: TIMEOUT_MS, intervalMs: 1000 },
    async () => {
      const { phase, conditions, participants } = (await getRound(cluster, REF))?.status ?? {}
      const reasons = participants && [...new Set(participants.map((each) => each.reason))]
      if (phase === 'Failed' || phase === 'Completed')
        return reasons?.join(' and ') ?? conditions?.[0]?.reason ?? phase
      for (const node of nodes) {
        const [container] = (await getPod(cluster, node, 'training')).status.containerStatuses ?? []
        if (container?.lastState.terminated?.reason === 'OOMKilled') killed.add(node)
      }
      return undefined
    },
  )
  const name = 'nodes that killed the oversized training pod'
  return [row({ name, value: killed.size, goal: nodes.length, unit: 'nodes', note: `reported as ${reason}` })]
}

async function countRestarts(cluster: Cluster): Promise<number> {
  let restarts = 0
  for (const node of edgeNodes(cluster)) {
    for (const component of ['agent', 'agent-fetcher'] as const)
      restarts += (await getPod(cluster, node, component)).status.containerStatuses?.[0]?.restartCount ?? 1
  }
  return restarts
}
