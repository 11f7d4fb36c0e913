// Uses the API server's audit log to check that Tributary makes no writes on an idle cluster.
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

/** Leader election heartbeats and token reviews use write verbs but are expected while idle. */
const NOT_COUNTED = ['leases', 'tokenreviews']

/** Lists the writes by Tributary's service accounts since the cluster started. */
export async function listOperatorWrites(api: Pick<Cluster, 'readAuditLog'>): Promise<string[]> {
  const lines = (await api.readAuditLog()).trimEnd().split('\n')
  return lines
    .map((line) => JSON.parse(line) as AuditEvent)
    .filter((event) => event.stage === 'ResponseComplete' && WRITES.includes(event.verb))
    .filter((event) => event.user.username.startsWith(`system:serviceaccount:${NAMESPACE}:`))
    .filter((event) => !NOT_COUNTED.includes(event.objectRef?.resource ?? ''))
    .map((event) => `${event.user.username} ${event.verb} ${event.requestURI}`)
}

/** Deletes all pods of the installation and waits until their replacements are Ready. */
export async function restartEverything(cluster: Cluster): Promise<void> {
  const uids = async (): Promise<string[]> => {
    const pods = await listObjects<{ metadata: { uid: string } }>(cluster, 'pods', `--namespace=${NAMESPACE}`)
    return pods.map(({ metadata }) => metadata.uid)
  }
  const before = await uids()
  // Do not let kubectl wait: the new hub pod has the same name as the old one, so the wait could hang.
  await cluster.kubectl(['delete', 'pods', '--all', `--namespace=${NAMESPACE}`, '--wait=false'])
  await waitFor({ what: 'the old pods to be deleted', timeoutMs: 120_000 }, async () =>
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
