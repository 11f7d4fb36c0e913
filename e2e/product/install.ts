// Installs Tributary on a cluster as a user would, with only the images and Helm.
import path from 'node:path'
import { API_VERSION } from '#crds/common/names.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { callApi } from '#e2e/cluster/call-api.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import { tryRun } from '#build/common/run.ts'
import { runTool, toolPath } from '#build/tools/tools.ts'

export const NAMESPACE = 'tributary-system'

/** The hub's NodePort; matches the chart's default. */
const HUB_NODE_PORT = 30843

/** Directory on the cloud node that backs the hub's volume if the cluster has no provisioner. */
const HUB_DIRECTORY = '/var/lib/tributary-hub'

/** The user that the images run as. */
const IMAGE_USER = 65532

export interface Release {
  /** A chart directory, archive or oci:// reference. */
  readonly chart: string
  readonly helmFlags?: readonly string[]
  readonly values?: Readonly<Record<string, unknown>>
  /** Additional chart values under `hub`. They are merged with the hub's address and volume settings. */
  readonly hubValues?: Readonly<Record<string, unknown>>
}

export const CHART = path.join(checkoutFolder, 'charts', 'tributary')

/** Creates the privileged namespace that agents need, then runs `helm upgrade --install`. Idempotent. */
export async function installRelease(cluster: Cluster, release: Release): Promise<void> {
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(NAMESPACE)) })
  const cloud = cloudNode(cluster)
  const values = {
    hub: {
      address: hubAddress(cluster),
      nodeSelector: { 'kubernetes.io/hostname': cloud },
      ...(!cluster.provisionsVolumes && { persistence: await createHubDirectory(cluster, cloud) }),
      ...release.hubValues,
    },
    ...release.values,
  }
  await clearInterruptedInstall(cluster)
  const args = ['upgrade', '--install', 'tributary', release.chart, ...(release.helmFlags ?? [])]
  await runTool(
    'helm',
    [
      ...args,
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

/** Cleans up after an interrupted Helm operation, which would otherwise block the next operation. */
async function clearInterruptedInstall(cluster: Cluster): Promise<void> {
  const flags = [`--namespace=${NAMESPACE}`, `--kubeconfig=${cluster.kubeconfig}`]
  const text = await tryRun(toolPath('helm'), ['status', 'tributary', '--output=json', ...flags])
  const status =
    text === undefined ? undefined : (JSON.parse(text) as { info: { status: string } }).info.status
  if (status === 'pending-install') await uninstallTributary(cluster)
  if (status === 'pending-upgrade') await runTool('helm', ['rollback', 'tributary', ...flags])
}

/** Creates the hub's hostPath directory, as an administrator would on a cluster without a storage provisioner. */
async function createHubDirectory(cluster: Cluster, node: string): Promise<object> {
  const user = String(IMAGE_USER)
  await cluster.execOnNode(node, [
    'install',
    '--directory',
    `--owner=${user}`,
    `--group=${user}`,
    HUB_DIRECTORY,
  ])
  return { type: 'HostPath', hostPath: HUB_DIRECTORY }
}

/** Returns the path of the hub's volume on the cloud node. */
export async function hubVolume(cluster: Cluster): Promise<string> {
  if (!cluster.provisionsVolumes) return HUB_DIRECTORY
  const volumes = await listObjects<{
    spec: { claimRef?: { namespace: string }; hostPath?: { path: string } }
  }>(cluster, 'persistentvolumes')
  const folder = volumes.find(({ spec }) => spec.claimRef?.namespace === NAMESPACE)?.spec.hostPath?.path
  if (folder === undefined) throw new Error(`no hostPath volume found for namespace ${NAMESPACE}`)
  return folder
}

/** Runs `helm uninstall` with no further cleanup, so that tests can detect leftovers. */
export async function uninstallTributary(cluster: Cluster): Promise<void> {
  await runTool(
    'helm',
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

/**
 * Uses the privileged Pod Security level: agents need hostPath and host networking, and training pods need hostPath.
 */
export function namespaceManifest(name: string): object {
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } },
  }
}

/** Reads an object of one of Tributary's kinds. Returns undefined if it does not exist. */
export function getObject<T>(
  cluster: Cluster,
  plural: string,
  { namespace, name }: { namespace: string; name: string },
): Promise<T | undefined> {
  return callApi<T>(cluster.kubeconfig, `/apis/${API_VERSION}/namespaces/${namespace}/${plural}/${name}`)
}

export async function listObjects<T>(cluster: Cluster, resource: string, ...flags: string[]): Promise<T[]> {
  const text = await cluster.kubectl(['get', resource, '--output=json', ...flags])
  return (JSON.parse(text) as { items: T[] }).items
}
