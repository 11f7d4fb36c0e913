// Resolves the data set's location and the model's columns for the nodes of a campaign.
import { hasConversions } from '#crds/device-profile/reading-rules.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getOperatorType } from '#operator/federated-round/campaign-types/index.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import {
  type NodeDataset,
  buildNodeDataset,
  getModelDataConfig,
  type ModelDataConfig,
} from '#operator/federated-round/training-pod/dataset-config.ts'
import type { CampaignFolder, Manifest } from './campaign-folder.ts'
import { getCampaignModel } from './campaign-model.ts'

/** Returns the settings that read the test set. Folder validation guarantees that a profile has the data set. */
export function resolveDataset(
  folder: Pick<CampaignFolder, 'profiles' | 'models'>,
  round: Manifest<FederatedRoundSpec>,
): NodeDataset {
  const chosen = chooseTestDataset(listOffers(folder, round).map(({ dataset }) => dataset))
  if (!chosen) throw new Error(`no profile has data set ${round.spec.dataset}`)
  return chosen
}

/** Returns the settings with which each of the campaign's profiles reads its data set. */
export function listOffers(
  folder: Pick<CampaignFolder, 'profiles' | 'models'>,
  round: Manifest<FederatedRoundSpec>,
): { profile: string; dataset: NodeDataset }[] {
  const { metadata, spec } = round
  return spec.participants.profiles.flatMap((profile) =>
    folder.profiles
      .filter((each) => each.metadata.name === profile && each.metadata.namespace === metadata.namespace)
      .map((each) => toDataProfile(each).spec.datasets)
      .flatMap((datasets) =>
        datasets
          .filter(({ name }) => name === spec.dataset)
          .map((found) => ({
            profile,
            dataset: buildNodeDataset(found, getCampaignDataConfig(folder, round), datasets),
          })),
      ),
  )
}

/** A profile that converts values repairs some nodes' files, so it reads the test set only if all profiles do so. */
export function chooseTestDataset(datasets: readonly NodeDataset[]): NodeDataset | undefined {
  return datasets.find((dataset) => !hasConversions(dataset)) ?? datasets[0]
}

export function getCampaignDataConfig(
  folder: Pick<CampaignFolder, 'models'>,
  round: Manifest<FederatedRoundSpec>,
): ModelDataConfig {
  const { spec } = round
  const ofModel = getCampaignType(spec).needsModel
    ? getModelDataConfig(getCampaignModel(folder, round).spec)
    : {}
  return getOperatorType(spec).getDataConfig(ofModel, spec)
}
