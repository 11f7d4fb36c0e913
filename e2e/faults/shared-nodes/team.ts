// A labeled namespace, and a user who has Kubernetes' role admin in it and may debug pods.
import { HOST_PATHS_ANNOTATION } from '#charts/shared-nodes/host-paths.ts'
import { LABELS, SHARED_NODES_LABEL } from '#crds/common/names.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { listObjects, namespaceManifest } from '#e2e/product/install.ts'
import type { Pod } from '#operator/kube/resources.ts'

export const TEAM = 'roads'
export const DATA_DIR = '/srv/tributary/traffic'
export const TIMEOUT_MS = 15 * 60_000
const USER = 'team-admin'

export const asAdministrator = (cluster: Cluster, args: string[], input?: object): Promise<string> =>
  cluster.kubectl([`--namespace=${TEAM}`, ...args], input && { input: JSON.stringify(input) })

export const asTeam = (cluster: Cluster, args: string[], input?: object): Promise<string> =>
  asAdministrator(cluster, [`--as=${USER}`, ...args], input)

export async function createTeam(cluster: Cluster): Promise<void> {
  await asAdministrator(cluster, ['create', '--filename=-'], namespaceManifest(TEAM))
  await asAdministrator(cluster, ['label', 'namespace', TEAM, `${SHARED_NODES_LABEL}=true`])
  await asAdministrator(cluster, ['annotate', 'namespace', TEAM, `${HOST_PATHS_ANNOTATION}=${DATA_DIR}`])
  await asAdministrator(cluster, ['create', 'rolebinding', USER, '--clusterrole=admin', `--user=${USER}`])
  // The role admin lacks this right, so RBAC would reject a debug container before any policy does.
  await asAdministrator(cluster, [
    'create',
    'role',
    'debug',
    '--verb=patch',
    '--resource=pods/ephemeralcontainers',
  ])
  await asAdministrator(cluster, ['create', 'rolebinding', 'debug', '--role=debug', `--user=${USER}`])
}

export function waitForPod(cluster: Cluster, component: string): Promise<Pod> {
  const flags = [`--namespace=${TEAM}`, `--selector=${LABELS.component}=${component}`]
  return waitFor({ what: `a running ${component} pod`, timeoutMs: TIMEOUT_MS, intervalMs: 2000 }, async () =>
    (await listObjects<Pod>(cluster, 'pods', ...flags)).find(
      ({ metadata, status }) => status?.phase === 'Running' && !metadata.deletionTimestamp,
    ),
  )
}
