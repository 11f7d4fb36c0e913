// Shared by the restore scenarios. A scenario throws if the product does not behave as docs/guides/backup.md describes.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { Condition } from '#crds/common/kubernetes.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import type { Progress } from '#build/common/progress.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { EXAMPLE } from '#e2e/product/campaign-namespace.ts'
import { getModel, type Ref } from '#e2e/product/campaign-status.ts'
import type { ResponseLog } from '#e2e/product/response-log.ts'
import { TIMEOUT_MS } from '#e2e/product/restore-scenario.ts'
import type { ClusterChoice } from '#e2e/product/up.ts'

export const CANARY = 'edge-1'
export const HELD = 'edge-3'

export const CLUSTER: ClusterChoice = {
  name: 'restores',
  topology: {
    nodes: [
      { name: 'cloud-1', role: 'cloud' },
      ...[CANARY, 'edge-2', HELD].map((name) => ({ name, role: 'edge' as const })),
    ],
    nodeMonitorGraceSeconds: 60,
  },
}

export interface Scenario {
  readonly name: string
  /** Models to delete after the scenario has passed. */
  readonly models: readonly Ref[]
  /** Why some requests are expected to fail; absent if all must succeed. */
  readonly downtime?: string
  readonly run: (cluster: Cluster, log: ResponseLog, progress: Progress) => Promise<void>
}

export function modelRef(namespace: string): Ref {
  return { namespace, name: EXAMPLE }
}

export async function patchSpec(cluster: Cluster, { namespace, name }: Ref, spec: object): Promise<void> {
  const patch = `--patch=${JSON.stringify({ spec })}`
  await cluster.kubectl(['patch', 'edgemodel', name, `--namespace=${namespace}`, '--type=merge', patch])
}

export async function waitForReason(
  cluster: Cluster,
  ref: Ref,
  type: string,
  reason: string,
): Promise<{ status: EdgeModelStatus; condition: Condition }> {
  const what = `EdgeModel in ${ref.namespace}: ${type} ${reason}`
  return waitFor({ what, timeoutMs: TIMEOUT_MS, intervalMs: 1000 }, async () => {
    const status = (await getModel(cluster, ref))?.status
    const condition = status?.conditions?.find((entry) => entry.type === type)
    if (status && condition?.reason === reason) return { status, condition }
    throw new Error(JSON.stringify(status?.conditions))
  })
}

export async function getVersionDigest(cluster: Cluster, ref: Ref, version: number): Promise<string> {
  const versions = (await getModel(cluster, ref))?.status?.versions
  const digest = versions?.find((entry) => entry.version === version)?.digest
  if (digest === undefined) throw new Error(`EdgeModel in ${ref.namespace} does not list version ${version}`)
  return digest
}
