// On a cluster, a campaign waits and retries, because nodes may join and data may be repaired. A local run has all its
// nodes and files from the start, so this shortens such a wait. The operator then fails the campaign in its usual way.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { toKey } from '#operator/kube/types.ts'
import { type FederatedRoundResource, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { getCandidates } from '#simulation/candidates.ts'
import type { LocalCampaign } from './local-campaign.ts'
import { getReportedQuorum } from '#crds/federated-round/quorum.ts'

const DATA_FAILURES = ['DatasetUnreadable', 'DatasetMismatch', 'DatasetTooSmall', 'DatasetNotProtected']

export function endHopelessWaits(
  { caches, client }: Pick<LocalCampaign, 'caches' | 'client'>,
  folder: CampaignFolder,
  print: (line: string) => void,
): Disposable {
  const open = new Map(
    folder.rounds
      .filter(({ spec }) => getCampaignType(spec).usesReaders)
      .map((round) => [toKey(round.metadata), round]),
  )
  const unsubscribe = caches.campaigns.subscribe(({ object }) => {
    const round = open.get(toKey(object.metadata))
    if (!round || object.status?.phase !== 'Waiting') return
    const candidates = [...getCandidates(folder, round).values()]
    const isStatic = candidates.every(({ dataset }) => dataset.reread !== 'EachRound')
    const shorter = shortenWait(object, candidates.length, isStatic)
    if (!shorter) return
    open.delete(toKey(object.metadata))
    print(`note: ${round.metadata.name} cannot reach its quorum, so the run sets ${shorter.field} to 1`)
    // If this fails, the campaign only waits as long as on a cluster.
    client
      .apply(federatedRounds, { ...round, spec: { ...round.spec, ...shorter.spec } })
      .catch(() => undefined)
  })
  return { [Symbol.dispose]: unsubscribe }
}

/** Returns undefined if waiting may help. `isStatic` means that the nodes' data does not change during the run. */
export function shortenWait(
  campaign: Pick<FederatedRoundResource, 'spec' | 'status'>,
  nodes: number,
  isStatic: boolean,
): { field: string; spec: Partial<FederatedRoundSpec> } | undefined {
  const { completion, participants } = campaign.spec
  const quorum = getReportedQuorum(campaign)
  const { reason } = findCondition(campaign, 'Progressing') ?? {}
  if (findCondition(campaign, 'Ready')?.reason === 'NotEnoughNodes' && nodes < quorum)
    return { field: 'startDeadlineSeconds', spec: { startDeadlineSeconds: 1 } }
  // Every attempt has the same seed. With perRound, a node may have diverged in an earlier round instead.
  const recurring = [...DATA_FAILURES, ...(participants.perRound === undefined ? ['TrainingDiverged'] : [])]
  const failed = campaign.status?.participants?.filter((node) => recurring.includes(node.reason)) ?? []
  if (reason !== 'RetryingRound' || !isStatic || nodes - failed.length >= quorum) return undefined
  return { field: 'completion.maxAttempts', spec: { completion: { ...completion, maxAttempts: 1 } } }
}
