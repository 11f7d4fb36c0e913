import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { CampaignFolder, Manifest } from './campaign-folder.ts'

/** Returns the EdgeModel that a campaign trains. Folder validation guarantees that the EdgeModel exists. */
export function getCampaignModel(
  { models }: Pick<CampaignFolder, 'models'>,
  { metadata: { namespace }, spec }: Manifest<FederatedRoundSpec>,
): Manifest<EdgeModelSpec> {
  const found = models.find(
    ({ metadata }) => metadata.name === spec.modelRef.name && metadata.namespace === namespace,
  )
  if (!found) throw new Error(`EdgeModel ${spec.modelRef.name} not found`)
  return found
}
