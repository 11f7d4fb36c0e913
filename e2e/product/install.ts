// Installs Tributary on a cluster the way a user does: images, helm, and nothing else.
import path from 'node:path'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { checkoutFolder } from '#e2e/cluster/paths.ts'
import { run, tryRun } from '#e2e/cluster/run.ts'
import { toolPath } from '#e2e/cluster/tools.ts'

export const NAMESPACE = 'tributary-system'

/** Port under which the hub answers on cloud nodes; the chart's default. */
const HUB_NODE_PORT = 30843

/** Of the cloud node: the hub's volume where the cluster provisions none. */
const HUB_FOLDER = '/var/lib/tributary-hub'

/** The user that the images run as. */
const IMAGE_USER = 65532

export interface Release {
  /** A folder or an archive. */
  readonly chart: string
  /** Of the images; the one that the chart names unless given. */
  readonly tag?: string
  /** True: agents that run stay as they are. */
  readonly agentsStay?: boolean
  /** Further values of the chart. */
  readonly values?: Readonly<Record<string, unknown>>
  /** Further values below `hub`, beside its address and volume. */
  readonly hubValues?: Readonly<Record<string, unknown>>
}

/** Today's. */
export const CHART = path.join(checkoutFolder, 'charts', 'tributary')

/** Namespaced, labelled for the agents' hostPath and host network; then `helm upgrade --install`. Idempotent. */
export async function installRelease(cluster: Cluster, release: Release): Promise<void> {
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(NAMESPACE)) })
  const cloud = cloudNode(cluster)
  const values = {
    hub: {
      address: hubAddress(cluster),
      nodeSelector: { 'kubernetes.io/hostname': cloud },
      ...(!cluster.provisionsVolumes && { persistence: await hubFolder(cluster, cloud) }),
      ...release.hubValues,
    },
    ...(release.tag !== undefined && {
      image: { operator: { tag: release.tag }, edgeAgent: { tag: release.tag } },
    }),
    ...(release.agentsStay && { agent: { updateStrategy: 'OnDelete' } }),
    ...release.values,
  }
  await clearInterruptedInstall(cluster)
  const arguments_ = ['upgrade', '--install', 'tributary', release.chart]
  await run(
    toolPath('helm'),
    [
      ...arguments_,
      `--namespace=${NAMESPACE}`,
      `--kubeconfig=${cluster.kubeconfig}`,
      '--wait',
      '--timeout=4m',
      '--values=-',
    ],
    { input: JSON.stringify(values), timeoutMs: 300_000 },
  )
}

export function hubAddress(cluster: Cluster): string {
  return `${cluster.nodeAddress(cloudNode(cluster))}:${HUB_NODE_PORT}`
}

/** Helm refuses to go on from an install that was interrupted; nothing runs there yet that would be lost. */
async function clearInterruptedInstall(cluster: Cluster): Promise<void> {
  const flags = [`--namespace=${NAMESPACE}`, `--kubeconfig=${cluster.kubeconfig}`]
  const text = await tryRun(toolPath('helm'), ['status', 'tributary', '--output=json', ...flags])
  const status =
    text === undefined ? undefined : (JSON.parse(text) as { info: { status: string } }).info.status
  if (status === 'pending-install') await uninstallTributary(cluster)
  if (status === 'pending-upgrade') await run(toolPath('helm'), ['rollback', 'tributary', ...flags])
}

/** Without a storage provisioner the hub's volume is a folder of its node, made by whoever runs the node. */
async function hubFolder(cluster: Cluster, node: string): Promise<object> {
  const user = String(IMAGE_USER)
  await cluster.execOnNode(node, ['install', '--directory', `--owner=${user}`, `--group=${user}`, HUB_FOLDER])
  return { type: 'HostPath', hostPath: HUB_FOLDER }
}

/** Where the hub's volume lies on the cloud node. */
export async function hubVolume(cluster: Cluster): Promise<string> {
  if (!cluster.provisionsVolumes) return HUB_FOLDER
  const volumes = await listObjects<{
    spec: { claimRef?: { namespace: string }; hostPath?: { path: string } }
  }>(cluster, 'persistentvolumes')
  const folder = volumes.find(({ spec }) => spec.claimRef?.namespace === NAMESPACE)?.spec.hostPath?.path
  if (folder === undefined) throw new Error(`no volume of namespace ${NAMESPACE} is a folder of a node`)
  return folder
}

/** Uninstalls; whatever is left behind is the test's to find. */
export async function uninstallTributary(cluster: Cluster): Promise<void> {
  await run(
    toolPath('helm'),
    [
      'uninstall',
      'tributary',
      `--namespace=${NAMESPACE}`,
      `--kubeconfig=${cluster.kubeconfig}`,
      '--wait',
      '--timeout=4m',
    ],
    { timeoutMs: 300_000 },
  )
}

export function edgeNodes(cluster: Cluster): string[] {
  return cluster.nodes.filter((node) => node.role === 'edge').map((node) => node.name)
}

export function cloudNode(cluster: Cluster): string {
  const cloud = cluster.nodes.find((node) => node.role === 'cloud')
  if (!cloud) throw new Error('the cluster has no cloud node')
  return cloud.name
}

/** Agents use the host's folder and network, training pods read a hostPath: both need the privileged level. */
export function namespaceManifest(name: string): object {
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } },
  }
}

/** An object as the API server has it; undefined when there is none. */
export async function getObject<T>(
  cluster: Cluster,
  resource: string,
  ref: { namespace: string; name: string },
): Promise<T | undefined> {
  const text = await cluster.kubectl([
    'get',
    resource,
    ref.name,
    `--namespace=${ref.namespace}`,
    '--ignore-not-found',
    '--output=json',
  ])
  return text.trim() === '' ? undefined : (JSON.parse(text) as T)
}

export async function listObjects<T>(cluster: Cluster, resource: string, ...flags: string[]): Promise<T[]> {
  const text = await cluster.kubectl(['get', resource, '--output=json', ...flags])
  return (JSON.parse(text) as { items: T[] }).items
}
