import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { CampaignFolder, Manifest } from './campaign-folder.ts'

type Models = Pick<CampaignFolder, 'models'>

/** Returns undefined for a Statistics task. Folder validation guarantees that a referenced EdgeModel exists. */
export function findCampaignModel(
  { models }: Models,
  { metadata: { namespace }, spec }: Manifest<FederatedRoundSpec>,
): Manifest<EdgeModelSpec> | undefined {
  return models.find(
    ({ metadata }) => metadata.name === spec.modelRef?.name && metadata.namespace === namespace,
  )
}

/** Throws if the campaign has no model. */
export function getCampaignModel(
  folder: Models,
  round: Manifest<FederatedRoundSpec>,
): Manifest<EdgeModelSpec> {
  const found = findCampaignModel(folder, round)
  if (!found) throw new Error(`FederatedRound ${round.metadata.name} has no EdgeModel`)
  return found
}

export function getClassNames({ outputs }: EdgeModelSpec): readonly string[] | undefined {
  return outputs?.[0]?.classes
}
