// Reads Tributary's own pods, their nodes, the hub's volume, and the operator's lease and APIService, as far as the user
// may. They refine the diagnosis, which also works without them, so no failure here is an error.
import { LABELS } from '#crds/common/names.ts'
import { API_SERVICE_NAME } from '#federation/wire/subresources.ts'
import {
  type Claim,
  findDataVolume,
  findPinnedVolume,
  type PersistentVolume,
} from '#insights/diagnosis/hub-volume.ts'
import { EDGE_LABEL, isUnschedulable } from '#insights/diagnosis/placement.ts'
import { DEFAULT_SYSTEM_NAMESPACE, type SystemState } from '#insights/snapshot.ts'
import type { KubeClient, ListPage } from '#operator/kube/api.ts'
import { apiServices, type Lease, leases, nodes, type Pod, pods } from '#operator/kube/resources.ts'
import { type KubeObject, resourceType } from '#operator/kube/types.ts'

const LEASE_NAME = 'tributary-operator'
const labelSelector = `app.kubernetes.io/name=tributary,${LABELS.component} in (hub,operator)`
const AGENT_SELECTOR = `app.kubernetes.io/name=tributary,${LABELS.component}=agent`

export const claims = resourceType<KubeObject & Claim>({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
  namespaced: true,
})
export const storageClasses = resourceType<KubeObject>({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  plural: 'storageclasses',
  namespaced: false,
})
export const volumes = resourceType<KubeObject & PersistentVolume>({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  plural: 'persistentvolumes',
  namespaced: false,
})

export async function readSystem(client: KubeClient): Promise<SystemState> {
  const lease = await findLease(client)
  const namespace = lease?.metadata.namespace ?? DEFAULT_SYSTEM_NAMESPACE
  const found = await orUndefined(client.listAll(pods, { namespace, labelSelector }))
  // Without a lease, an empty list may only mean that the chart is installed in another namespace.
  if (!lease && !found?.length) return {}
  const [hasAgents, hasCloudNode, unreadyNodes, pinnedVolume, apiService] = await Promise.all([
    hasAny(client.list(pods, { namespace, labelSelector: AGENT_SELECTOR, limit: 1 })),
    found?.some(isUnschedulable) ? hasNode(client, `!${EDGE_LABEL}`) : undefined,
    listUnreadyNodes(client, found ?? []),
    readPinnedVolume(client, found ?? []),
    orUndefined(readApiService(client)),
  ])
  return { namespace, lease, pods: found, unreadyNodes, hasAgents, hasCloudNode, pinnedVolume, apiService }
}

/** Returns undefined if the nodes cannot be listed. */
export const hasNode = (client: KubeClient, selector: string): Promise<boolean | undefined> =>
  hasAny(client.list(nodes, { labelSelector: selector, limit: 1 }))

/** Whether a list has items. A continue token counts as yes, because a filtered list can start with an empty page. */
const hasAny = (listing: Promise<ListPage<unknown>>): Promise<boolean | undefined> =>
  orUndefined(listing.then(({ items, continueToken }) => items.length > 0 || continueToken !== undefined))

export async function findSystemNamespace(client: KubeClient): Promise<string> {
  return (await findLease(client))?.metadata.namespace ?? DEFAULT_SYSTEM_NAMESPACE
}

async function readApiService(client: KubeClient): Promise<SystemState['apiService']> {
  const found = await client.get(apiServices, { name: API_SERVICE_NAME })
  if (!found) return 'Absent'
  const available = found.status?.conditions?.find(({ type }) => type === 'Available')
  return available?.status === 'True' ? 'Available' : 'Unavailable'
}

async function readPinnedVolume(
  client: KubeClient,
  found: readonly Pod[],
): Promise<SystemState['pinnedVolume']> {
  const hub = found.find(({ metadata }) => metadata.labels?.[LABELS.component] === 'hub')
  if (!hub) return undefined
  const { namespace } = hub.metadata
  const name = findDataVolume(hub)?.persistentVolumeClaim?.claimName
  const claim = name ? await orUndefined(client.get(claims, { namespace, name })) : undefined
  const bound = claim?.spec?.volumeName
  const volume = bound ? await orUndefined(client.get(volumes, { name: bound })) : undefined
  return findPinnedVolume(hub, claim, volume)
}

async function listUnreadyNodes(
  client: KubeClient,
  found: readonly Pod[],
): Promise<SystemState['unreadyNodes']> {
  const names = [...new Set(found.flatMap(({ spec }) => spec?.nodeName ?? []))]
  const read = await Promise.all(names.map((name) => orUndefined(client.get(nodes, { name }))))
  return read.flatMap((node) => {
    const ready = node?.status?.conditions?.find(({ type }) => type === 'Ready')
    return node && ready && ready.status !== 'True'
      ? { name: node.metadata.name, since: ready.lastTransitionTime }
      : []
  })
}

/** Looks in the usual namespace first, because anyone who may create a Lease can give it this name. */
async function findLease(client: KubeClient): Promise<Lease | undefined> {
  const usual = await orUndefined(
    client.get(leases, { namespace: DEFAULT_SYSTEM_NAMESPACE, name: LEASE_NAME }),
  )
  if (usual) return usual
  const all = await orUndefined(client.listAll(leases, { fieldSelector: `metadata.name=${LEASE_NAME}` }))
  const renewed = (lease: Lease): string => lease.spec?.renewTime ?? ''
  return all?.sort((a, b) => renewed(b).localeCompare(renewed(a)))[0]
}

const orUndefined = <T>(reading: Promise<T>): Promise<T | undefined> => reading.catch(() => undefined)
