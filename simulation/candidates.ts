// Uses the operator's selection logic to find a campaign's eligible devices, data paths and bandwidth limits.
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { getCampaignModel } from '#local/folder/campaign-model.ts'
import { getModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'
import { findCandidates, type Candidate } from '#operator/federated-round/participants/participants.ts'
import { toDataProfile, toNodeView, toObserved } from '#operator/runtime/views.ts'

export function getCandidates(
  folder: Pick<CampaignFolder, 'profiles' | 'models' | 'nodes'>,
  round: Manifest<FederatedRoundSpec>,
): ReadonlyMap<string, Candidate> {
  const profiles = folder.profiles.filter(({ metadata }) => metadata.namespace === round.metadata.namespace)
  const found = findCandidates(
    toObserved<FederatedRoundSpec, FederatedRoundStatus>(round),
    profiles.map((profile) => toDataProfile(profile)),
    folder.nodes.map(toNodeView),
    getModelDataConfig(getCampaignModel(folder, round).spec),
  )
  return new Map(found.map((candidate) => [candidate.node.name, candidate]))
}
