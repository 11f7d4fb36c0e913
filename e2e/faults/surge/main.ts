/* `make faults T=e2e/faults/surge`: replaces the agents under requests, with and without `agent.surge`. */
import { type Progress, step } from '#build/common/progress.ts'
import { row, type Row } from '#build/report/rows.ts'
import { API_VERSION } from '#crds/common/names.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { LAST_RELEASE, VERSIONS } from '#e2e/compatibility/release.ts'
import { EXAMPLE, deployModel } from '#e2e/product/campaign-namespace.ts'
import { readManifest } from '#e2e/product/example.ts'
import { CHART, edgeNodes, installRelease, listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { waitForServed } from '#e2e/product/request-load.ts'
import { imagesUp } from '#e2e/product/up.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'
import { runOnCluster } from '../on-cluster.ts'
import { loadRelease } from '../upgrade/released.ts'
import { type RequestCounts, withRequests } from './requests.ts'

const TIMEOUT_MS = 600_000
const MIN_REQUESTS = 2000
const REF = { namespace: 'surge', name: EXAMPLE }
const AGENTS = ['daemonset/tributary-agent', `--namespace=${NAMESPACE}`]
const topology = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }

await runOnCluster({ name: 'surge', topology }, runSuite, async (cluster, progress) => {
  const chart = await loadRelease(cluster, progress)
  await step(progress, 'helm install: the previous release', () => installRelease(cluster, { chart }))
  await imagesUp(cluster, progress)
})

async function runSuite(cluster: Cluster, progress: Progress): Promise<{ rows: Row[] }> {
  await deployModel(cluster, REF.namespace)
  await waitForServed(cluster, REF, 1)
  const urls = await Promise.all(
    edgeNodes(cluster).map(
      async (name) => `http://${await cluster.agentAddress(name)}/v2/models/${qualifiedName(REF)}`,
    ),
  )
  const upgrade = async (name: string, agent: object): Promise<Row> => {
    const counts = await step(progress, name, () => withRequests(urls, () => upgradeAgents(cluster, agent)))
    return row({ name: `ready agents after ${name}`, ...(await countReady(cluster)), note: describe(counts) })
  }
  const restart = async (name: string): Promise<Row[]> => {
    const counts = await step(progress, name, () =>
      withRequests(urls, async (sofar) => {
        while (sofar.sent < MIN_REQUESTS) await restartAgents(cluster)
      }),
    )
    const failed = { value: counts.failures.length, goal: 0, unit: 'requests', note: describe(counts) }
    return [row({ name: `failed requests in ${name}`, ...failed, direction: 'atMost' })]
  }
  const rows = [
    await upgrade(`the upgrade from ${VERSIONS[LAST_RELEASE]}`, { surge: true }),
    ...(await restart('a rolling restart')),
  ]
  await deployUnusableModel(cluster, urls)
  rows.push(
    ...(await restart('a rolling restart with one unusable model')),
    await upgrade('turning surge off, with that model', { surge: false }),
    await upgrade('turning surge on, with that model', { surge: true }),
  )
  await step(progress, 'without the host network', async () => {
    await upgradeAgents(cluster, { surge: true, hostNetwork: false })
    await restartAgents(cluster)
  })
  rows.push(
    row({ name: 'ready agents after a restart without the host network', ...(await countReady(cluster)) }),
  )
  return { rows }
}

function describe({ sent, failures }: RequestCounts): string {
  return [`${failures.length} of ${sent} requests failed`, ...failures.slice(0, 1)].join('; first: ')
}

async function upgradeAgents(cluster: Cluster, agent: object): Promise<void> {
  await installRelease(cluster, { chart: CHART, values: { agent } })
  await waitForAgents(cluster)
}

async function restartAgents(cluster: Cluster): Promise<void> {
  await cluster.kubectl(['rollout', 'restart', ...AGENTS])
  await waitForAgents(cluster)
}

interface AgentPod {
  status: { conditions?: { type: string; status: string }[]; containerStatuses?: { restartCount: number }[] }
}

async function listAgents(cluster: Cluster): Promise<AgentPod[]> {
  return await listObjects(
    cluster,
    'pods',
    `--namespace=${NAMESPACE}`,
    '--selector=app.kubernetes.io/component=agent',
  )
}

/** Also waits until the old pods are gone, so that the requests cover their shutdown. */
async function waitForAgents(cluster: Cluster): Promise<void> {
  await cluster.kubectl(['rollout', 'status', ...AGENTS], { timeoutMs: TIMEOUT_MS })
  await waitFor({ what: 'the old agents to exit', timeoutMs: TIMEOUT_MS, intervalMs: 2000 }, async () => {
    const { length } = await listAgents(cluster)
    if (length !== edgeNodes(cluster).length) throw new Error(`${length} pods`)
    return true
  })
}

/** Counts only the agents that became ready without a restart. */
async function countReady(cluster: Cluster): Promise<Pick<Row, 'value' | 'goal' | 'unit'>> {
  const ready = (await listAgents(cluster)).filter(
    ({ status }) =>
      status.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') &&
      status.containerStatuses?.[0]?.restartCount === 0,
  )
  return { value: ready.length, goal: edgeNodes(cluster).length, unit: 'agents' }
}

/** The model fails on every input, because it takes a row that does not exist. */
async function deployUnusableModel(cluster: Cluster, urls: readonly string[]): Promise<void> {
  const file = modelBytes({
    nodes: [node('Gather', ['x', 'index'], 'y')],
    initializers: { index: { type: 'int64', shape: [1], data: BigInt64Array.of(99n) } },
    inputs: [x('batch', 3)],
  })
  const metadata = { namespace: REF.namespace, name: 'unusable' }
  const { serving } = (await readManifest(EXAMPLE, 'edge-model')).spec
  const items = [
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      binaryData: { 'model.onnx': Buffer.from(file).toString('base64') },
    },
    {
      apiVersion: API_VERSION,
      kind: 'EdgeModel',
      metadata,
      spec: { source: { storageUri: 'configmap://unusable/model.onnx' }, serving },
    },
  ]
  await cluster.kubectl(['apply', '--filename=-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  })
  for (const url of urls)
    await waitFor(
      { what: 'the agent to reject the model', timeoutMs: TIMEOUT_MS, intervalMs: 1000 },
      async () => {
        const answer = await (await fetch(new URL(qualifiedName(metadata), url))).text()
        if (!answer.includes('ModelUnusable')) throw new Error(answer)
        return true
      },
    )
}
