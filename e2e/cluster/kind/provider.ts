// Cluster provider that uses kind and Docker. It has never been run against real Docker. Only its types and
// configuration are tested. Its calls are based on the kind and Docker source code.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Cluster, ClusterProvider, ClusterSettings } from '../cluster.ts'
import { auditPolicy } from '../control-plane.ts'
import { withLock } from '#build/common/lock.ts'
import { checkoutDigest, clusterFolder } from '#build/common/paths.ts'
import type { Progress } from '#build/common/progress.ts'
import { run, tryRun } from '#build/common/run.ts'
import { kindTools } from '#build/tools/tool-list.ts'
import { ensureTools, toolPath } from '#build/tools/tools.ts'
import { validateTopology, type NodeTopology } from '../topology.ts'
import { cloudOnlyPatch, kindConfig, labelArguments } from './config.ts'
import { containerName, KindCluster } from './kind-cluster.ts'

const createTimeoutMs = 15 * 60_000

export const kindProvider: ClusterProvider = {
  name: 'kind',

  unavailable: async () => {
    const version = await tryRun('docker', ['info', '--format', '{{.ServerVersion}}'], { timeoutMs: 15_000 })
    return version === undefined || version.trim() === '' ? 'Docker is not running' : undefined
  },

  up: async (settings) => {
    const fault = validateTopology(settings.topology)
    if (fault !== undefined) throw new Error(`topology of cluster "${settings.name}": ${fault}`)
    await ensureTools(kindTools, { cacheFolder: settings.toolCacheFolder, progress: settings.progress })
    return withLock(lockFile(settings.name), `cluster "${settings.name}"`, () => up(settings))
  },

  attach: async (name) => {
    const nodes = await readTopology(name)
    if (nodes === undefined) return undefined
    const cluster = await connect(name, nodes)
    const answer = await tryRun(toolPath('kubectl'), [
      `--kubeconfig=${cluster.kubeconfig}`,
      'get',
      '--raw=/readyz',
    ])
    return answer === undefined ? undefined : cluster
  },

  down: async ({ name, progress, toolCacheFolder }) => {
    await ensureTools(['kind'], { cacheFolder: toolCacheFolder, progress })
    await withLock(lockFile(name), `cluster "${name}"`, () => down(name, progress))
  },
}

async function up(settings: ClusterSettings): Promise<Cluster> {
  const { name, topology, progress } = settings
  const step = progress.begin(`cluster "${name}"`)
  try {
    const clusters = await run(toolPath('kind'), ['get', 'clusters'])
    if (!clusters.split('\n').includes(kindName(name))) {
      step.update('creating (kind)')
      await create(settings)
    }
    const cluster = await connect(name, topology.nodes)
    for (const node of topology.nodes) {
      await cluster.kubectl(['label', '--overwrite', 'node', node.name, ...labelArguments(node)])
      await cluster.reconnectNode(node.name)
      await cluster.startKubelet(node.name)
    }
    const patch = ['patch', 'daemonset/kube-proxy', '--type=merge', `--patch=${cloudOnlyPatch}`]
    await cluster.kubectl(['--namespace=kube-system', ...patch])
    step.update('waiting for the nodes to be Ready')
    const wait = ['wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=180s']
    await cluster.kubectl(wait, { timeoutMs: 200_000 })
    step.end('up')
    return cluster
  } catch (error) {
    step.fail()
    throw error
  }
}

async function create({ name, topology }: ClusterSettings): Promise<void> {
  const folder = clusterFolder(name)
  const policyFile = path.join(folder, 'audit-policy.yaml')
  await mkdir(folder, { recursive: true })
  await writeFile(policyFile, auditPolicy)
  await writeFile(path.join(folder, 'topology.json'), JSON.stringify(topology.nodes))
  const kubeconfig = ['--kubeconfig', path.join(folder, 'kubeconfig')]
  const flags = ['--name', kindName(name), '--config', '-', ...kubeconfig, '--wait', '180s']
  await run(toolPath('kind'), ['create', 'cluster', ...flags], {
    input: kindConfig({ topology, auditPolicy: policyFile }),
    timeoutMs: createTimeoutMs,
  })
}

async function down(name: string, progress: Progress): Promise<void> {
  const step = progress.begin(`taking down cluster "${name}"`)
  try {
    await run(toolPath('kind'), ['delete', 'cluster', '--name', kindName(name)], {
      timeoutMs: createTimeoutMs,
    })
    await rm(clusterFolder(name), { recursive: true, force: true })
    step.end('down')
  } catch (error) {
    step.fail()
    throw error
  }
}

async function connect(name: string, nodes: readonly NodeTopology[]): Promise<KindCluster> {
  const listed = (await run(toolPath('kind'), ['get', 'nodes', '--name', kindName(name)])).split('\n')
  const absent = nodes
    .map((_, index) => containerName(kindName(name), index))
    .find((container) => !listed.includes(container))
  if (absent !== undefined)
    throw new Error(`cluster "${name}": node container ${absent} is missing; take the cluster down first`)
  return KindCluster.connect(name, kindName(name), nodes)
}

async function readTopology(name: string): Promise<NodeTopology[] | undefined> {
  const text = await readFile(path.join(clusterFolder(name), 'topology.json'), 'utf8').catch(() => undefined)
  return text === undefined ? undefined : (JSON.parse(text) as NodeTopology[])
}

function kindName(name: string): string {
  return `tributary-${checkoutDigest(name)}`
}

function lockFile(name: string): string {
  return `${clusterFolder(name)}.lock`
}
