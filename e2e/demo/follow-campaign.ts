// Polls the demo's campaign until it completes. Throws if the campaign fails or is deleted.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { describeStatus } from '../product/campaign-status.ts'

const TIMEOUT_MS = 20 * 60_000

export interface Campaign {
  metadata: { deletionTimestamp?: string }
  status?: FederatedRoundStatus
}

export async function followCampaign(
  name: string,
  read: () => Promise<Campaign | undefined>,
  onStatus: (status: FederatedRoundStatus) => void,
): Promise<void> {
  const what = `FederatedRound ${name}`
  // waitFor retries on exceptions, so terminal failures are returned instead of thrown.
  const { failure } = await waitFor<{ failure?: string }>(
    { what: `${what} to complete`, timeoutMs: TIMEOUT_MS, intervalMs: 500 },
    async () => {
      const campaign = await read()
      if (!campaign || campaign.metadata.deletionTimestamp)
        return { failure: 'was deleted while the demo waited for it; run the demo again' }
      const { status } = campaign
      if (!status) throw new Error('no status yet')
      onStatus(status)
      if (status.phase === 'Completed') return {}
      if (status.phase === 'Failed') return { failure: `failed: ${describeStatus(status)}` }
      throw new Error(describeStatus(status))
    },
  )
  if (failure !== undefined) throw new Error(`${what} ${failure}`)
}
