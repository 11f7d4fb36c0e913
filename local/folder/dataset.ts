// What the nodes of a campaign are told of their data: where it lies, and which columns the model takes of it.
import type { FederatedRoundSpec } from '#crds/federated-round.ts'
import { dataProfileOf } from '#operator/views.ts'
import { type DatasetPart, datasetPart, modelPart } from '#operator/federated-round/model-part.ts'
import type { CampaignFolder, Manifest } from './campaign-folder.ts'
import { modelOf } from './model-of.ts'

/** That of the first profile which has it; the folder was refused where none has. */
export function datasetOf(
  folder: Pick<CampaignFolder, 'profiles' | 'models'>,
  round: Manifest<FederatedRoundSpec>,
): DatasetPart {
  const { metadata, spec } = round
  const [datasets] = spec.participants.profiles
    .flatMap((name) =>
      folder.profiles.filter(
        (profile) => profile.metadata.name === name && profile.metadata.namespace === metadata.namespace,
      ),
    )
    .map((profile) => dataProfileOf(profile).spec.datasets)
    .filter((held) => held.some(({ name }) => name === spec.dataset))
  const found = datasets?.find(({ name }) => name === spec.dataset)
  if (!found) throw new Error(`no profile has a data set ${spec.dataset}`)
  return datasetPart(found, modelPart(modelOf(folder, round).spec), datasets)
}
