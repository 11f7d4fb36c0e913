// Reads facts that `status` shows without counting them as problems: the last backup, whether the agents' DaemonSet
// selects no node, and the namespaces that lack SHARED_NODES_LABEL.
import { BACKUP_LEASE, SHARED_NODES_LABEL } from '#crds/common/names.ts'
import { EDGE_LABEL, hasDefaultAffinity } from '#insights/diagnosis/placement.ts'
import { DEFAULT_SYSTEM_NAMESPACE } from '#insights/snapshot.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { type DaemonSet, daemonSets, leases, namespaces } from '#operator/kube/resources.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { Fleet } from '../cluster/fleet.ts'
import { hasNode } from '../cluster/system.ts'

export type LastBackup =
  | { state: 'Recorded'; time: string }
  | { state: 'None' }
  | { state: 'Forbidden' }
  | { state: 'Unknown'; message: string }

type ObservedDaemonSet = DaemonSet & {
  status?: { observedGeneration?: number; desiredNumberScheduled: number }
}

export interface InstallationFacts {
  lastBackup: LastBackup
  /** Set if the agents' DaemonSet selects no node. That is not a problem if the cluster has only sites. */
  agentsWithoutNodes?: 'NoEdgeNode' | 'NoMatchingNode' | undefined
  /** Namespaces with a campaign or profile that lack SHARED_NODES_LABEL. Null if the namespaces cannot be read. */
  namespacesWithoutSharedNodesLabel: string[] | null
}

export async function readInstallationFacts(client: KubeClient, fleet: Fleet): Promise<InstallationFacts> {
  const [lastBackup, agentsWithoutNodes, unlabeled] = await Promise.all([
    readLastBackup(client, fleet.system?.namespace),
    checkAgents(client, fleet.system?.namespace).catch(() => undefined),
    listUnlabeledNamespaces(client, fleet).catch(() => null),
  ])
  return { lastBackup, agentsWithoutNodes, namespacesWithoutSharedNodesLabel: unlabeled }
}

async function readLastBackup(client: KubeClient, namespace: string | undefined): Promise<LastBackup> {
  try {
    const ref = { namespace: namespace ?? DEFAULT_SYSTEM_NAMESPACE, name: BACKUP_LEASE }
    const time = (await client.get(leases, ref))?.spec?.renewTime
    if (time) return { state: 'Recorded', time }
    if (namespace !== undefined) return { state: 'None' }
    return { state: 'Unknown', message: "Tributary's namespace was not found" }
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return { state: 'Forbidden' }
    return { state: 'Unknown', message: getErrorMessage(error) }
  }
}

async function checkAgents(
  client: KubeClient,
  namespace = DEFAULT_SYSTEM_NAMESPACE,
): Promise<InstallationFacts['agentsWithoutNodes']> {
  const agents: ObservedDaemonSet | undefined = await client.get(daemonSets, {
    namespace,
    name: 'tributary-agent',
  })
  if (agents?.status?.desiredNumberScheduled !== 0) return undefined
  if (agents.status.observedGeneration !== agents.metadata.generation) return undefined
  const pod = agents.spec?.template.spec
  const needsOnlyLabel = !pod?.nodeSelector && hasDefaultAffinity(pod, 'Exists')
  return needsOnlyLabel && (await hasNode(client, EDGE_LABEL)) === false ? 'NoEdgeNode' : 'NoMatchingNode'
}

async function listUnlabeledNamespaces(client: KubeClient, fleet: Fleet): Promise<string[]> {
  const used = new Set([...fleet.campaigns, ...fleet.profiles].map(({ metadata }) => metadata.namespace))
  const [name] = used
  if (name === undefined) return []
  // The role `view` in a namespace may get that namespace, but not list any.
  const found = used.size === 1 ? [await client.get(namespaces, { name })] : await client.listAll(namespaces)
  return found
    .flatMap((namespace) => namespace?.metadata ?? [])
    .filter((metadata) => used.has(metadata.name) && metadata.labels?.[SHARED_NODES_LABEL] !== 'true')
    .map((metadata) => metadata.name)
}
