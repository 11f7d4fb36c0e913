// Follows the demo's campaign until it completes. A person may delete it meanwhile, which ends the wait as a failure does.
import type { FederatedRoundStatus } from '#crds/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { describe, type Ref } from '#e2e/product/campaign.ts'
import { getObject } from '#e2e/product/install.ts'

const TIMEOUT_MS = 20 * 60_000

interface Campaign {
  metadata: { deletionTimestamp?: string }
  status?: FederatedRoundStatus
}

/** @param ref of a FederatedRound that has been created */
export async function followCampaign(
  cluster: Cluster,
  ref: Ref,
  onStatus: (status: FederatedRoundStatus) => void,
): Promise<void> {
  const what = `FederatedRound ${ref.name}`
  // waitFor retries whatever is thrown, so a final failure is returned.
  const { failure } = await waitFor<{ failure?: string }>(
    { what: `${what}: Completed`, timeoutMs: TIMEOUT_MS, intervalMs: 500 },
    async () => {
      const campaign = await getObject<Campaign>(cluster, 'federatedrounds.tributary.dev', ref)
      if (!campaign || campaign.metadata.deletionTimestamp)
        return { failure: 'was deleted while the demo waited for it; run the demo again' }
      const { status } = campaign
      if (!status) throw new Error('it has no status yet')
      onStatus(status)
      if (status.phase === 'Completed') return {}
      if (status.phase === 'Failed') return { failure: `failed: ${describe(status)}` }
      throw new Error(describe(status))
    },
  )
  if (failure !== undefined) throw new Error(`${what} ${failure}`)
}
