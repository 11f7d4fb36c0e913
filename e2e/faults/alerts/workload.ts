// The model and the campaigns that the faults hit.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { EXAMPLE, withSpec } from '#e2e/product/campaign-namespace.ts'
import { type Ref, waitForCompletion } from '#e2e/product/campaign-status.ts'
import { apply } from '#e2e/product/device-scenario.ts'
import { readManifest } from '#e2e/product/example.ts'

export const MODEL: Ref = { namespace: 'alerts', name: EXAMPLE }
export const TIMEOUT_MS = 300_000

/** The object's name as `why` and kubectl take it. */
export const withKind = (kind: string, { namespace, name }: Ref): Ref => ({
  namespace,
  name: `${kind}/${name}`,
})

/** Starts a campaign that needs both edge nodes and, unless `spec` says otherwise, publishes nothing. */
export async function startCampaign(
  cluster: Cluster,
  name: string,
  spec: object,
  completion: object = {},
): Promise<Ref> {
  const manifest = withSpec(await readManifest(EXAMPLE, 'federated-round'), {
    rounds: 1,
    publish: 'Never',
    training: { epochs: 1 },
    ...spec,
    completion: { minUpdates: 2, deadlineSeconds: 300, ...completion },
  })
  await apply(cluster, MODEL, { ...manifest, metadata: { name } })
  return { namespace: MODEL.namespace, name }
}

/** Completes a campaign in which `node` only evaluates. The campaign stays, so that Prometheus scrapes its result. */
export async function runWithEvaluator(cluster: Cluster, node: string): Promise<void> {
  const name = 'evaluated'
  const { spec, ...profile } = await readManifest(EXAMPLE, 'device-profile')
  const nodeSelector = { matchLabels: { 'kubernetes.io/hostname': node } }
  await apply(cluster, MODEL, { ...profile, metadata: { name }, spec: { ...spec, nodeSelector } })
  const campaign = await startCampaign(cluster, name, { evaluators: { profiles: [name] } }, { minUpdates: 1 })
  await waitForCompletion(cluster, campaign, TIMEOUT_MS)
  await cluster.kubectl(['delete', 'deviceprofile', name, `--namespace=${MODEL.namespace}`])
}

export async function deleteCampaign(cluster: Cluster, { namespace, name }: Ref): Promise<void> {
  await cluster.kubectl(['delete', 'federatedround', name, `--namespace=${namespace}`], {
    timeoutMs: TIMEOUT_MS,
  })
}
