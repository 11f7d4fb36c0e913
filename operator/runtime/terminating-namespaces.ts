// Lets the deletion of a namespace finish. Kubernetes waits for each pod's kubelet to confirm that the pod has stopped,
// which an unreachable node cannot do. Only here does the operator force-delete pods: nothing can replace them.
import { LABELS, PROBE_LABEL } from '#crds/common/names.ts'
import { forEachConcurrent } from '#util/for-each-concurrent.ts'
import type { KubeClient } from '../kube/api.ts'
import type { ReconcileResult } from '../kube/controller.ts'
import type { WorkQueue } from '../kube/queue.ts'
import { namespaces, type Pod, pods } from '../kube/resources.ts'
import { type Logger, toKey } from '../kube/types.ts'
import type { Caches } from './caches.ts'
import { toNodeView } from './views.ts'

/** A node can become unreachable while its pod terminates. */
const RECHECK_MS = 15_000
const MAX_CONCURRENT_DELETIONS = 16
/** A `preflight` that is killed leaves its probes behind, and they lack the operator's label. */
const SELECTORS = [`${LABELS.managedBy}=tributary`, PROBE_LABEL]

interface NamespaceContext extends Pick<Caches, 'nodes' | 'terminatingNamespaces'> {
  client: KubeClient
  log: Logger
}

export async function releaseNamespace(context: NamespaceContext, name: string): Promise<ReconcileResult> {
  const { client, log, nodes, terminatingNamespaces } = context
  if (!terminatingNamespaces.get({ name })) return {}
  // The cache omits healthy collectors, and a collector on an unreachable node looks healthy.
  const lists = SELECTORS.map((labelSelector) => client.listAll(pods, { namespace: name, labelSelector }))
  const remaining = (await Promise.all(lists)).flat()
  if (remaining.length === 0) return {}
  // This read follows the list, so that a stale cache cannot expose the pods of a new namespace with the same name.
  if (!(await client.get(namespaces, { name }))?.metadata.deletionTimestamp) return {}
  const isStranded = ({ spec }: Pod): boolean => {
    const node = nodes.get({ name: spec?.nodeName ?? '' })
    return node !== undefined && toNodeView(node).ready === 'Unknown'
  }
  const forceDelete = async ({ metadata, spec }: Pod): Promise<void> => {
    const ref = { namespace: name, name: metadata.name }
    if (!(await client.delete(pods, ref, { uid: metadata.uid, gracePeriodSeconds: 0 }))) return
    log.warn(
      { namespace: name, pod: metadata.name, node: spec?.nodeName },
      'force-deleted a pod of a terminating namespace; a kubelet stops it on reconnecting, but KubeEdge keeps it: a collector then stops by itself, and you must remove the pod from the node (see "Delete a namespace" in docs/guides/operations.md)',
    )
  }
  const failures: unknown[] = []
  await forEachConcurrent(
    remaining.filter(isStranded),
    (pod) => forceDelete(pod).catch((error: unknown) => void failures.push(error)),
    { concurrency: MAX_CONCURRENT_DELETIONS, shouldStop: () => false },
  )
  if (failures.length > 0) throw failures[0]
  return { requeueAfterMs: RECHECK_MS }
}

/** Returns the unsubscribe function. */
export function wakeOnNamespaces(
  caches: Pick<Caches, 'terminatingNamespaces' | 'campaigns' | 'profiles'>,
  queues: Record<'namespaces' | 'campaigns' | 'profiles', WorkQueue>,
): () => void {
  for (const { metadata } of caches.terminatingNamespaces.values()) queues.namespaces.add(metadata.name)
  return caches.terminatingNamespaces.subscribe(({ type, object: { metadata: namespace } }) => {
    if (type === 'modified') return
    queues.namespaces.add(namespace.name)
    for (const kind of ['campaigns', 'profiles'] as const)
      for (const { metadata } of caches[kind].values())
        if (metadata.namespace === namespace.name) queues[kind].add(toKey(metadata))
  })
}
