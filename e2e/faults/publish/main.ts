/* `make faults T=e2e/faults/publish`: publishes a release to a real registry, and installs it from there. */
import path from 'node:path'
import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { registryHostsFolder } from '#e2e/cluster/netns/node-config.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { cloudNode, installRelease, listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { step } from '#build/common/progress.ts'
import { startRegistry, type TestRegistry } from '#e2e/storage/registry.ts'
import packageDescription from '../../../package.json' with { type: 'json' }
import { trainAndServe } from '../installed-release.ts'
import { runOnCluster } from '../on-cluster.ts'

const MINUTE = 60_000
const ROUNDS = 2
const TOPOLOGY = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }
/** The test registry lets anybody pull from this path, but only its user push. */
const PREFIX = 'public/tributary'

const rows: Row[] = []
let registry: TestRegistry | undefined

try {
  await runOnCluster({ name: 'publish', topology: TOPOLOGY }, runCampaign, async (cluster, progress) => {
    // Nodes cannot reach the host's loopback interface, so listen on the host's address in the cluster's own network.
    const address = cluster.nodeAddress(cloudNode(cluster)).replace(/\d+$/, '1')
    const started = await startRegistry({ auth: 'token', address })
    registry = started
    await step(progress, 'make publish, twice', async () => rows.push(...(await publish(started))))
    await step(progress, 'helm install oci://', async () => rows.push(await install(cluster, started)))
  })
} finally {
  await registry?.remove()
}

async function publish({ host, caFile, dockerConfigDir }: TestRegistry): Promise<Row[]> {
  const count = async (outcome: string, ...variables: string[]): Promise<number> => {
    const printed = await run(
      'make',
      ['--old-file=deps', 'publish', `REGISTRY=${host}/${PREFIX}`, `CA_FILE=${caFile}`, ...variables],
      { cwd: checkoutFolder, environment: { DOCKER_CONFIG: dockerConfigDir }, timeoutMs: 60 * MINUTE },
    )
    return printed.split('\n').filter((line) => line.endsWith(` ${outcome}`)).length
  }
  const pushed = await count('pushed')
  const unchanged = await count('unchanged', `FROM=${path.join(checkoutFolder, 'dist', 'release')}`)
  return [
    row({ name: 'artifacts pushed', value: pushed, goal: 3, unit: 'artifacts' }),
    row({
      name: 'artifacts that a second push leaves unchanged',
      value: unchanged,
      goal: 3,
      unit: 'artifacts',
    }),
  ]
}

async function install(cluster: Cluster, { host, caFile }: TestRegistry): Promise<Row> {
  for (const { name } of cluster.nodes)
    await cluster.copyToNode(name, caFile, `${registryHostsFolder}/${host}/ca.crt`)
  await installRelease(cluster, {
    chart: `oci://${host}/${PREFIX}/charts/tributary`,
    helmFlags: [`--version=${packageDescription.version}`, `--ca-file=${caFile}`],
  })
  const pods = await listObjects<{ status: { containerStatuses?: { imageID: string }[] } }>(
    cluster,
    'pods',
    `--namespace=${NAMESPACE}`,
  )
  const sources = pods.flatMap(({ status }) => status.containerStatuses ?? []).map(({ imageID }) => imageID)
  return row({
    name: 'containers of the installation whose image came from the registry',
    value: sources.filter((source) => source.startsWith(`${host}/${PREFIX}/`)).length,
    goal: Math.max(1, sources.length),
    unit: 'containers',
    note: `of ${sources.length}`,
  })
}

async function runCampaign(cluster: Cluster): Promise<{ rows: Row[] }> {
  return { rows: [...rows, ...(await trainAndServe(cluster, 'publish', ROUNDS))] }
}
