// Reads the pods of hub and operator and the operator's lease, as far as the user may. They refine the diagnosis,
// which also works without them, so no failure here is an error.
import { LABELS } from '#crds/common/names.ts'
import { DEFAULT_SYSTEM_NAMESPACE, type SystemState } from '#insights/snapshot.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { type Lease, leases, pods } from '#operator/kube/resources.ts'

const LEASE_NAME = 'tributary-operator'
const labelSelector = `app.kubernetes.io/name=tributary,${LABELS.component} in (hub,operator)`

export async function readSystem(client: KubeClient): Promise<SystemState> {
  const lease = await findLease(client)
  const namespace = lease?.metadata.namespace ?? DEFAULT_SYSTEM_NAMESPACE
  const found = await orUndefined(client.listAll(pods, { namespace, labelSelector }))
  // Without a lease, an empty list may only mean that the chart is installed in another namespace.
  return lease || found?.length ? { namespace, lease, pods: found } : {}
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
