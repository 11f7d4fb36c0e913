// Uses the operator's selection logic to find a campaign's eligible devices, their data paths and their bandwidth
// limits.
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { modelOf } from '#local/folder/model-of.ts'
import { modelPart } from '#operator/federated-round/model-part.ts'
import { candidates, type Candidate } from '#operator/federated-round/participants.ts'
import { dataProfileOf, nodeView, observedOf } from '#operator/views.ts'

export function candidatesOf(
  folder: Pick<CampaignFolder, 'profiles' | 'models' | 'nodes'>,
  round: Manifest<FederatedRoundSpec>,
): ReadonlyMap<string, Candidate> {
  const own = folder.profiles.filter(({ metadata }) => metadata.namespace === round.metadata.namespace)
  const found = candidates(
    observedOf<FederatedRoundSpec, FederatedRoundStatus>(round),
    own.map((profile) => dataProfileOf(profile)),
    folder.nodes.map(nodeView),
    modelPart(modelOf(folder, round).spec),
  )
  return new Map(found.map((candidate) => [candidate.node.name, candidate]))
}
