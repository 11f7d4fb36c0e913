// Decides how the file is read. The model describes its columns, and a campaign folder's data set adds the rest.
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { findMediaInput } from '#edge-agent/model-server/media/media-input.ts'
import type { ModelDescription } from '#edge-agent/model-server/runtime/messages.ts'
import { formatList } from '#util/text/shorten.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import { describeInputs, resolveSettings } from '#answers/inputs/settings.ts'
import { getReading } from '#answers/reading.ts'

export interface Source {
  /** As the user wrote it. */
  readonly path: string
  readonly isDirectory: boolean
  readonly keep: readonly string[]
  readonly folder: string | undefined
  readonly profile: string | undefined
}

type Settings = Partial<Omit<NodeDataset, 'hostPath'>>

export async function chooseSettings(
  { path, isDirectory, folder, profile }: Source,
  model: ModelDescription,
): Promise<{ settings: DatasetConfiguration; campaigns: readonly FederatedRoundSpec[] }> {
  const own = describeInputs(model)
  if (profile !== undefined && folder === undefined)
    throw new Error(`--profile ${profile}: add --folder with the campaign folder that has it`)
  const found = folder === undefined ? undefined : await findDataset(folder, profile, own)
  const { conflict } = getReading(model.data) ?? {}
  if (!found && conflict !== undefined)
    throw new Error(
      `the model cannot tell how to read ${path}, because ${conflict}; add --folder, and --profile with the DeviceProfile that fits the file`,
    )
  const {
    files = findMediaInput(model) ? '**/*' : '*',
    labelsFrom: _labels,
    ...dataset
  } = found?.settings ?? {}
  const location = isDirectory ? { path: join(resolve(path), files), files } : { path: resolve(path) }
  const { collected: _collected, ...settings } = resolveSettings(model, location, found && dataset)
  return { settings, campaigns: found?.campaigns ?? [] }
}

async function findDataset(
  folder: string,
  profile: string | undefined,
  own: Pick<DatasetConfiguration, 'featureColumns'>,
): Promise<{ settings: Settings; campaigns: FederatedRoundSpec[] }> {
  // Reading manifests loads much code, which an ordinary file does not need.
  const { readFolderManifests } = await import('#local/folder/campaign-folder.ts')
  const { findCampaignModel } = await import('#local/folder/campaign-model.ts')
  const { listOffers } = await import('#local/folder/dataset.ts')
  const { found } = await readFolderManifests(folder)
  const offers = found.rounds
    .filter((round) => findCampaignModel(found, round))
    .flatMap((round) => listOffers(found, round).map((offer) => ({ ...offer, spec: round.spec })))
    .filter(({ dataset }) =>
      isDeepStrictEqual(dataset.featureColumns?.toSorted(), own.featureColumns?.toSorted()),
    )
  if (offers.length === 0)
    throw new Error(
      `--folder ${folder}: none of its campaigns has a model with these columns; name the folder that trained the model`,
    )
  const names = formatList([...new Set(offers.map((offer) => offer.profile))], 10)
  const chosen = offers.filter((offer) => offer.profile === (profile ?? offer.profile))
  const [first] = chosen
  if (!first) throw new Error(`--profile ${profile}: the campaigns of ${folder} use only ${names}`)
  const other = chosen.find(({ spec }) => spec.dataset !== first.spec.dataset)
  if (other)
    throw new Error(
      `--folder ${folder}: its data sets ${first.spec.dataset} and ${other.spec.dataset} both fit the model; use a copy of the folder with only one campaign`,
    )
  // One site's conversions or filters would spoil another site's file.
  const toReading = ({
    dataset: { hostPath: _path, files: _files, labelsFrom: _labels, ...reading },
  }: typeof first) => reading
  if (
    chosen.some(
      (offer) => offer.spec === first.spec && !isDeepStrictEqual(toReading(offer), toReading(first)),
    )
  )
    throw new Error(
      `--folder ${folder}: its DeviceProfiles read their files differently; add --profile with that of this file's site: ${names}`,
    )
  const { hostPath: _hostPath, ...settings } = first.dataset
  return { settings, campaigns: chosen.map(({ spec }) => spec) }
}
