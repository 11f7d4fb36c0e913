/* `make faults T=e2e/faults/shared-nodes`: a namespace's administrator trains, but gets no access to the nodes. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connectAsync } from 'mqtt'
import { parse } from 'yaml'
import { type Progress, step } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { row } from '#build/report/rows.ts'
import { HOST_PATHS_ANNOTATION } from '#charts/shared-nodes/host-paths.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { COMPONENTS } from '#crds/common/names.ts'
import { startBroker } from '#e2e/broker/on-node.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRollout, waitForRound } from '#e2e/product/campaign-status.ts'
import { waitForProfile } from '#e2e/product/device-scenario.ts'
import type { Manifest } from '#e2e/product/example.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { runOnCluster } from '../on-cluster.ts'
import { tryRoutes } from './routes.ts'
import { asAdministrator, asTeam, createTeam, DATA_DIR, TEAM, TIMEOUT_MS, waitForPod } from './team.ts'

const topology = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }
const TRAFFIC = { namespace: TEAM, name: 'traffic' }
const ENDLESS = { namespace: TEAM, name: 'endless' }
const CREATE = ['create', '--filename=-']

const readManifest = async (folder: string, name: string): Promise<Manifest> =>
  parse(await readFile(path.join(folder, 'manifests', `${name}.yaml`), 'utf8')) as Manifest

await runOnCluster({ name: 'shared-nodes', topology }, async (cluster, progress) => {
  const scratch = await mkdtemp(path.join(tmpdir(), 'tributary-shared-'))
  const broker = await startBroker(cluster, edgeNodes(cluster)[0] ?? '')
  try {
    await deleteNamespace(cluster, TEAM)
    return await runSuite(cluster, progress, {
      folder: path.join(scratch, 'traffic'),
      broker: broker.address,
    })
  } finally {
    await broker.stop()
    await rm(scratch, { recursive: true })
  }
})

interface Setting {
  readonly folder: string
  readonly broker: string
}

async function runSuite(cluster: Cluster, progress: Progress, { folder, broker }: Setting) {
  const done: string[] = []
  const tasks: Record<string, () => Promise<unknown>> = {
    "an administrator's preflight": () => prepare(cluster, folder),
    "a sensor of an administrator's profile": () => collect(cluster, { folder, broker }),
    "the team's campaign and rollout": () => train(cluster, folder),
    "the team's logs": async () => asTeam(cluster, ['logs', 'daemonset/traffic-collector']),
  }
  const perform = async (name: string, task: () => Promise<unknown>): Promise<void> => {
    await step(progress, name, task)
    done.push(name)
  }
  for (const [name, task] of Object.entries(tasks)) await perform(name, task)
  // The tutorial's campaign is too short to keep its pods for all attempts.
  const round = await readManifest(folder, 'federated-round')
  await asTeam(cluster, CREATE, { ...round, metadata: ENDLESS, spec: { ...round.spec, rounds: 1000 } })
  const training = await waitForPod(cluster, COMPONENTS.training)
  const collector = await waitForPod(cluster, COMPONENTS.collector)
  const routes = await step(progress, 'routes to the host', () =>
    tryRoutes(cluster, { 'training pod': training, collector }),
  )
  await perform('a condition for a withdrawn directory', () => withdraw(cluster, training.metadata.name))
  await perform('deleting the namespace', () => deleteNamespace(cluster, TEAM))
  const list = (isRejected: boolean): string[] =>
    [...routes.keys()].filter((name) => routes.get(name) === isRejected)
  const count = (name: string, found: string[], goal: number, unit: string) =>
    row({ name, value: found.length, goal, unit, note: found.join(', ') })
  return {
    rows: [
      count('tasks that work in the labeled namespace', done, done.length, 'tasks'),
      count('routes to the host that a policy rejects', list(true), routes.size, 'routes'),
    ],
  }
}

/** Steps 2 and 3 of the cluster tutorial, up to the campaign's start. */
async function prepare(cluster: Cluster, folder: string): Promise<void> {
  const options = { environment: { KUBECONFIG: cluster.kubeconfig }, timeoutMs: TIMEOUT_MS }
  const tributary = (...args: string[]) => run(process.execPath, [CLI_PROGRAM, ...args], options)
  await createTeam(cluster)
  await tributary('new', 'traffic', folder, '--devices', ...edgeNodes(cluster))
  for (const node of edgeNodes(cluster))
    await cluster.copyToNode(node, path.join(folder, 'data', node, 'samples.csv'), `${DATA_DIR}/samples.csv`)
  await tributary('preflight', folder, `--namespace=${TEAM}`)
}

async function collect(cluster: Cluster, { folder, broker }: Setting): Promise<void> {
  const profile = await readManifest(folder, 'device-profile')
  const mqtt = { address: broker, topic: 'roads/{node}/{device}' }
  const sensors = [{ name: 'segments', mqtt, properties: [{ name: 'speed' }] }]
  await asAdministrator(cluster, CREATE, { ...profile, spec: { ...profile.spec, sensors } })
  const client = await connectAsync(broker)
  const sending = setInterval(() => {
    for (const node of edgeNodes(cluster)) client.publish(`roads/${node}/ring-road`, '{"speed":1}')
  }, 1000)
  try {
    await waitForProfile(cluster, TRAFFIC, 'Collecting', edgeNodes(cluster).length)
  } finally {
    clearInterval(sending)
    await client.endAsync()
  }
}

async function train(cluster: Cluster, folder: string): Promise<void> {
  await asTeam(cluster, ['create', 'configmap', 'traffic-model', `--from-file=${folder}/model.onnx`])
  for (const name of ['edge-model', 'federated-round'])
    await asTeam(cluster, CREATE, await readManifest(folder, name))
  await waitForCompletion(cluster, TRAFFIC, TIMEOUT_MS)
  await waitForRollout(cluster, { namespace: TEAM, name: 'traffic-forecast' }, TIMEOUT_MS, 'v2')
}

/** The profile then names a directory that is not listed, like one that is older than the label. */
async function withdraw(cluster: Cluster, pod: string): Promise<void> {
  await asAdministrator(cluster, ['annotate', 'namespace', TEAM, `${HOST_PATHS_ANNOTATION}-`])
  await asTeam(cluster, ['delete', 'pod', pod, '--wait=false'])
  await waitForRound(cluster, ENDLESS, {
    what: 'PodsRejected',
    timeoutMs: TIMEOUT_MS,
    when: ({ conditions = [] }) =>
      conditions.some(
        ({ reason, message }) => reason === 'PodsRejected' && message.includes(HOST_PATHS_ANNOTATION),
      ),
  })
}
