// Resolves the data set's location and the model's columns for the nodes of a campaign.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import {
  type NodeDataset,
  buildNodeDataset,
  getModelDataConfig,
  type ModelDataConfig,
  withCampaignSettings,
} from '#operator/federated-round/training-pod/dataset-config.ts'
import { getStatisticsDataConfig } from '#operator/federated-round/training-pod/statistics-config.ts'
import type { CampaignFolder, Manifest } from './campaign-folder.ts'
import { getCampaignModel } from './campaign-model.ts'

/** Uses the first profile that defines the data set. Folder validation guarantees that one exists. */
export function resolveDataset(
  folder: Pick<CampaignFolder, 'profiles' | 'models'>,
  round: Manifest<FederatedRoundSpec>,
): NodeDataset {
  const { metadata, spec } = round
  const [datasets] = spec.participants.profiles
    .flatMap((name) =>
      folder.profiles.filter(
        (profile) => profile.metadata.name === name && profile.metadata.namespace === metadata.namespace,
      ),
    )
    .map((profile) => toDataProfile(profile).spec.datasets)
    .filter((profileDatasets) => profileDatasets.some(({ name }) => name === spec.dataset))
  const found = datasets?.find(({ name }) => name === spec.dataset)
  if (!found) throw new Error(`no profile has data set ${spec.dataset}`)
  return buildNodeDataset(found, getCampaignDataConfig(folder, round), datasets)
}

export function getCampaignDataConfig(
  folder: Pick<CampaignFolder, 'models'>,
  round: Manifest<FederatedRoundSpec>,
): ModelDataConfig {
  const statistics = round.spec.task?.statistics
  if (statistics) return getStatisticsDataConfig(statistics)
  return withCampaignSettings(getModelDataConfig(getCampaignModel(folder, round).spec), round.spec)
}
