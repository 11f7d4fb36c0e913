// Deletes a campaign's directory on a node while its training pod runs.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRound } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { startTrainerCampaign } from '#e2e/product/trainer/campaign.ts'
import { FAULTY_NODE } from './failures.ts'

const TIMEOUT_MS = 10 * 60_000
const ROUNDS = 4

export interface Deletion {
  readonly name: string
  /** Follows the directory's path in the shell's `rm`. */
  readonly suffix: string
}

export const DELETIONS: readonly Deletion[] = [
  { name: 'emptied directory', suffix: '/*' },
  { name: 'deleted directory', suffix: '' },
]

export interface DeletionResult {
  readonly missingUpdates: number
  /** The message of the condition that reports the lost state. */
  readonly warning: string | undefined
}

export async function runDeletion(cluster: Cluster, { name, suffix }: Deletion): Promise<DeletionResult> {
  const ref = { namespace: `trainers-${name.replace(' ', '-')}`, name: 'digits' }
  const nodes = edgeNodes(cluster).length
  await deleteNamespace(cluster, ref.namespace)
  await startTrainerCampaign(cluster, ref, {
    config: { pauseSeconds: '4' },
    spec: { rounds: ROUNDS, completion: { minUpdates: nodes - 1, deadlineSeconds: 180, maxAttempts: 1 } },
  })
  await waitForRound(cluster, ref, {
    what: 'the second round',
    timeoutMs: TIMEOUT_MS,
    when: ({ round = 0 }) => round > 1,
  })
  const query = ['get', 'federatedround', ref.name, `--namespace=${ref.namespace}`]
  const uid = await cluster.kubectl([...query, '--output=jsonpath={.metadata.uid}'])
  const script = `rm -r "/var/lib/tributary-campaigns/\${1:?}"${suffix}`
  await cluster.execOnNode(FAULTY_NODE, ['sh', '-c', script, 'delete', uid])
  const { status } = await waitForCompletion(cluster, ref, TIMEOUT_MS)
  await deleteNamespace(cluster, ref.namespace)
  return {
    missingUpdates: ROUNDS * nodes - countUpdates(status),
    warning: status?.conditions?.find(({ reason }) => reason === 'LocalStateLost')?.message,
  }
}

function countUpdates(status: FederatedRoundStatus | undefined): number {
  return (status?.history ?? []).reduce((sum, { updates }) => sum + updates, 0)
}
