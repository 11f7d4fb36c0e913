// Deploys the digits example into a new namespace, so that each campaign is isolated and starts from version 1.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { applyManifests, applyOwnModelFile } from './example.ts'
import type { Manifest } from './example.ts'
import { namespaceManifest } from './install.ts'

export const EXAMPLE = 'digits'

/** @param spec replaces fields of the FederatedRound's spec; `training` is merged with the example's. */
export async function startCampaign(
  cluster: Cluster,
  namespace: string,
  spec: Record<string, unknown> = {},
): Promise<void> {
  await deployModel(cluster, namespace)
  await startRound(cluster, namespace, spec)
}

/** Creates the namespace, the DeviceProfile and the EdgeModel. Agents then start to serve the model. */
export async function deployModel(cluster: Cluster, namespace: string): Promise<void> {
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(namespace)) })
  const model = await applyOwnModelFile(cluster, EXAMPLE, namespace)
  await applyManifests(cluster, EXAMPLE, namespace, { files: ['device-profile'] })
  await cluster.kubectl(['apply', `--namespace=${namespace}`, '--filename=-'], {
    input: JSON.stringify(model),
  })
}

/** @param spec see startCampaign */
export async function startRound(
  cluster: Cluster,
  namespace: string,
  spec: Record<string, unknown>,
): Promise<void> {
  const change = (round: Manifest): Manifest => withSpec(round, spec)
  await applyManifests(cluster, EXAMPLE, namespace, { files: ['federated-round'], change })
}

export function withSpec(round: Manifest, spec: Record<string, unknown>): Manifest {
  const training = { ...(round.spec['training'] as object), ...(spec['training'] as object | undefined) }
  return { ...round, spec: { ...round.spec, ...spec, training } }
}

/** Deletes the namespace with its contents and waits until it is gone. */
export async function deleteNamespace(cluster: Cluster, namespace: string): Promise<void> {
  await cluster.kubectl(['delete', 'namespace', namespace, '--ignore-not-found', '--timeout=180s'], {
    timeoutMs: 200_000,
  })
}
