// Who wrote what, by the API server's own audit log: an idle cluster must see no write of ours.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { listObjects, NAMESPACE } from './install.ts'

interface AuditEvent {
  stage: string
  verb: string
  requestURI: string
  user: { username: string }
  objectRef?: { resource?: string }
}

const WRITES = ['create', 'update', 'patch', 'delete', 'deletecollection']

/** Not objects of anybody's interest: the leader's sign of life, and questions that the API models as creates. */
const NOT_COUNTED = ['leases', 'tokenreviews']

/** Writes by the install's service accounts since the cluster came up. */
export async function operatorWrites(api: Pick<Cluster, 'readAuditLog'>): Promise<string[]> {
  const lines = (await api.readAuditLog()).trimEnd().split('\n')
  return lines
    .map((line) => JSON.parse(line) as AuditEvent)
    .filter((event) => event.stage === 'ResponseComplete' && WRITES.includes(event.verb))
    .filter((event) => event.user.username.startsWith(`system:serviceaccount:${NAMESPACE}:`))
    .filter((event) => !NOT_COUNTED.includes(event.objectRef?.resource ?? ''))
    .map((event) => `${event.user.username} ${event.verb} ${event.requestURI}`)
}

/** Deletes every pod of the install and waits until their successors are Ready. */
export async function restartEverything(cluster: Cluster): Promise<void> {
  const uids = async (): Promise<string[]> => {
    const pods = await listObjects<{ metadata: { uid: string } }>(cluster, 'pods', `--namespace=${NAMESPACE}`)
    return pods.map(({ metadata }) => metadata.uid)
  }
  const before = await uids()
  // kubectl may take the hub's new pod for the old one, as both have the same name, and wait in vain.
  await cluster.kubectl(['delete', 'pods', '--all', `--namespace=${NAMESPACE}`, '--wait=false'])
  await waitFor({ what: 'the old pods gone', timeoutMs: 120_000 }, async () =>
    (await uids()).some((uid) => before.includes(uid)) ? undefined : true,
  )
  for (const kind of ['deployment', 'statefulset', 'daemonset']) {
    const objects = await listObjects<{ metadata: { name: string } }>(
      cluster,
      kind,
      `--namespace=${NAMESPACE}`,
    )
    for (const { metadata } of objects) {
      await cluster.kubectl(
        ['rollout', 'status', `${kind}/${metadata.name}`, `--namespace=${NAMESPACE}`, '--timeout=180s'],
        { timeoutMs: 200_000 },
      )
    }
  }
}
