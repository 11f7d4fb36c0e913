// Decides how the file is read. The model describes its columns, and a campaign folder's data set adds the rest.
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { DatasetConfiguration } from '#datasets/configuration.ts'
import { findMediaInput } from '#edge-agent/server/media/media-input.ts'
import type { ModelDescription } from '#edge-agent/server/runtime/messages.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import { mergeInputs } from '#training/data/inputs.ts'

export interface Source {
  /** As the user wrote it. */
  readonly path: string
  readonly isDirectory: boolean
  readonly keep: readonly string[]
  readonly folder: string | undefined
}

type Settings = Partial<Omit<NodeDataset, 'hostPath'>>

export async function resolveSettings(
  { path, isDirectory, folder }: Source,
  model: ModelDescription,
): Promise<DatasetConfiguration> {
  const own = describeInputs(model)
  const {
    files = findMediaInput(model) ? '**/*' : '*',
    collected: _collected,
    ...dataset
  } = folder === undefined ? {} : await findDataset(folder, own)
  return DatasetConfiguration.parse({
    labelColumns: [],
    ...dataset,
    ...own,
    // Only the manifest has the longest gap that a window may span.
    ...(own.window && { window: { ...dataset.window, ...own.window } }),
    ...(isDirectory ? { path: join(resolve(path), files), files } : { path: resolve(path) }),
    unlabeled: true,
  })
}

async function findDataset(folder: string, own: Settings): Promise<Settings> {
  // Reading manifests loads much code, which an ordinary file does not need.
  const { readFolderManifests } = await import('#local/folder/campaign-folder.ts')
  const { findCampaignModel } = await import('#local/folder/campaign-model.ts')
  const { resolveDataset } = await import('#local/folder/dataset.ts')
  const { found } = await readFolderManifests(folder)
  const [dataset, ...others] = found.rounds
    .filter((round) => findCampaignModel(found, round))
    .map((round) => ({ name: round.spec.dataset, ...resolveDataset(found, round) }))
    .filter(({ featureColumns }) =>
      isDeepStrictEqual(featureColumns?.toSorted(), own.featureColumns?.toSorted()),
    )
  if (!dataset)
    throw new Error(
      `--folder ${folder}: none of its campaigns has a model with these columns; name the folder that trained the model`,
    )
  const other = others.find(({ name }) => name !== dataset.name)
  if (other)
    throw new Error(
      `--folder ${folder}: its data sets ${dataset.name} and ${other.name} both fit the model; use a copy of the folder with only one campaign`,
    )
  const { name: _name, hostPath: _hostPath, ...settings } = dataset
  return settings
}

function describeInputs({ inputs }: ModelDescription): Settings {
  const { columns, window } = mergeInputs(inputs)
  if (!columns) return { ...(window && { window }) }
  const all = inputs.flatMap((input) => input.columns ?? [])
  // A column may be missing only if every input that takes it fills it in.
  const required = new Set(all.flatMap(({ name, optional }) => (optional ? [] : name)))
  const byName = <Value>(pick: (column: (typeof all)[number]) => Value | undefined) =>
    Object.fromEntries(
      columns.flatMap((column) => (pick(column) ? [[column.name, pick(column) as Value]] : [])),
    )
  const isNamed = inputs.length > 1
  const named = inputs.map(({ name, columns: own, window: part }) => ({
    name,
    ...(own && { columns: own.map((column) => column.name) }),
    ...(part && { window: part }),
  }))
  return {
    featureColumns: columns.map(({ name }) => name),
    optionalColumns: columns.map(({ name }) => name).filter((name) => !required.has(name)),
    featureCategories: byName(({ categories }) => categories),
    featureSizes: byName(({ size }) => size),
    padding: byName(
      ({ size = 1, padding }) => padding && { ...padding, size, cut: padding.cut ? true : undefined },
    ),
    // Each named input picks its values from these rows in its own order.
    ...(window && { window: isNamed ? { ...window, order: 'RowsFirst' } : window }),
    ...(isNamed && { inputs: named }),
  } as Settings
}
