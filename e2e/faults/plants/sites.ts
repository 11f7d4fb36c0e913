// Starts a simulated plant and its site. The site runs either as a local process or as a pod that Helm installs.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parse } from 'yaml'
import { checkoutFolder } from '#build/common/paths.ts'
import { runTool } from '#build/tools/tools.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { netnsLayout } from '#e2e/cluster/netns/layout.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { startSite } from '#e2e/sites/site.ts'
import { getSitePaths } from '#site-agent/state.ts'
import { CREDENTIALS, type RunningPlant, SECRET, openPlant } from './plant.ts'

export const LABELS = { role: 'plant' }
const POLICY = { approval: 'Automatic', datasets: { orders: { columns: ['at', 'machine'] } } }
const NAMESPACE = 'tributary-site'
const VOLUMES = '/var/lib/e2e-plant'
const LEVEL = 'pod-security.kubernetes.io/enforce'
const TIMEOUT = { timeoutMs: 360_000 }

export interface PlantSetup {
  readonly cluster: Cluster
  readonly center: { readonly hub: string; readonly trust: string }
  readonly folder: string
  readonly stack: AsyncDisposableStack
}

export interface PlantSite extends RunningPlant {
  readonly manifest: object
  readonly readingsFolder: string
  /** Posts to a path of the site's agent. */
  readonly post: (path: string, body: string) => Promise<string>
}

export interface ChartSite extends PlantSite {
  /** Upgrades the chart to mount the work order log from a hostPath instead of a claim. This replaces the pod. */
  readonly upgrade: () => Promise<void>
  readonly restart: () => Promise<void>
  /** Drops the pod's packets to the hub. The pod can still reach its broker. */
  readonly setCut: (isCut: boolean) => Promise<unknown>
}

export function applyAll(cluster: Cluster, namespace: string, items: readonly object[]): Promise<string> {
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
  return cluster.kubectl(['apply', '-n', namespace, '--filename=-'], { input })
}

export async function startProcessSite(
  name: string,
  { center, folder, stack }: PlantSetup,
): Promise<PlantSite> {
  const own = (file: string) => join(folder, `${name}-${file}`)
  const plant = await openPlant(name, { host: '127.0.0.1', orders: own('orders.csv') }, stack)
  await writeFile(own('profile.yaml'), plant.profile)
  await mkdir(join(own('secrets'), SECRET), { recursive: true })
  for (const [key, text] of Object.entries(CREDENTIALS))
    await writeFile(join(own('secrets'), SECRET, key), text)
  const flags = [
    `--profile=${own('profile.yaml')}`,
    `--secrets-folder=${own('secrets')}`,
    `--dataset=orders=${own('orders.csv')}`,
    `--label=role=${LABELS.role}`,
  ]
  const { program, manifest, paths, port } = await startSite({
    ...center,
    name,
    folder,
    flags,
    policy: POLICY,
  })
  stack.defer(() => program.kill())
  const post = async (path: string, body: string) =>
    (await fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', body })).text()
  return { ...plant, manifest, readingsFolder: paths.readings, post }
}

/** The objects that the site's chart needs, including PersistentVolumes, because the test cluster provisions none. */
function listPrerequisites(): object[] {
  const core = (kind: string, name: string, fields: object) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name },
    ...fields,
  })
  const accessModes = ['ReadWriteOnce']
  const size = { storage: '10Gi' }
  const toVolume = (name: string) => {
    const hostPath = { path: `${VOLUMES}/${name}` }
    const claimRef = { namespace: NAMESPACE, name }
    return core('PersistentVolume', name, { spec: { accessModes, capacity: size, hostPath, claimRef } })
  }
  return [
    core('Namespace', NAMESPACE, { metadata: { name: NAMESPACE, labels: { [LEVEL]: 'restricted' } } }),
    core('Secret', SECRET, { stringData: CREDENTIALS }),
    core('PersistentVolumeClaim', 'orders', { spec: { accessModes, resources: { requests: size } } }),
    ...['site-state', 'orders'].map(toVolume),
  ]
}

export async function startChartSite(name: string, setup: PlantSetup): Promise<ChartSite> {
  const { cluster, center, folder, stack } = setup
  const [node = ''] = edgeNodes(cluster)
  const volumes = join(netnsLayout(cluster.name).nodesFolder, node, 'root', VOLUMES)
  await cluster.execOnNode(node, [
    'install',
    '-d',
    '-o',
    '65532',
    `${VOLUMES}/site-state`,
    `${VOLUMES}/orders`,
  ])
  const gateway = cluster.nodeAddress(node).replace(/\d+$/, '1')
  const plant = await openPlant(name, { host: gateway, orders: join(volumes, 'orders/orders.csv') }, stack)
  const profile = join(folder, `${name}-profile.yaml`)
  await writeFile(profile, plant.profile)
  await applyAll(cluster, NAMESPACE, listPrerequisites())
  const kubectl = (line: string) => cluster.kubectl(['-n', NAMESPACE, ...line.split(' ')], TIMEOUT)
  const install = (orders: object) => {
    const placement = {
      nodeSelector: { 'kubernetes.io/hostname': node },
      tolerations: [{ operator: 'Exists' }],
    }
    const datasets = { orders: { ...orders, path: 'orders.csv' } }
    const values = { ...center, ...placement, name, datasets, labels: LABELS, policy: POLICY, service: true }
    const chart = join(checkoutFolder, 'charts/tributary-site')
    const flags = [`--kubeconfig=${cluster.kubeconfig}`, '--values=-', '--set-file', `profile=${profile}`]
    const args = ['upgrade', '--install', 'site', chart, '-n', NAMESPACE, '--wait', ...flags]
    return runTool('helm', args, { ...TIMEOUT, input: JSON.stringify(values) })
  }
  await install({ claim: 'orders' })
  const [host = '', port = ''] = center.hub.split(':')
  const rule = `FORWARD -p tcp -d ${host} --dport ${port} -j DROP`
  return {
    ...plant,
    manifest: parse(await kubectl('exec deploy/site -- node main.mjs site manifest')) as object,
    readingsFolder: getSitePaths(join(volumes, 'site-state/site'), {}).readings,
    post: async (path, body) => {
      const address = await kubectl('get pods -o jsonpath={.items[0].status.podIP}')
      return cluster.execOnNode(node, [
        'curl',
        '-sS',
        '--noproxy',
        '*',
        '-d',
        body,
        `http://${address}:8000${path}`,
      ])
    },
    upgrade: async () => {
      await kubectl(`label --overwrite namespace ${NAMESPACE} ${LEVEL}=privileged`)
      await install({ hostPath: `${VOLUMES}/orders` })
    },
    restart: async () => {
      await kubectl('delete pods --all')
      await kubectl('wait pods --all --for=condition=Ready --timeout=5m')
    },
    setCut: (isCut) => cluster.execOnNode(node, `iptables --wait ${isCut ? '-I' : '-D'} ${rule}`.split(' ')),
  }
}
