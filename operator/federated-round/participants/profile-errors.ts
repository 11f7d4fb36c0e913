// Checks that a campaign's DeviceProfiles exist and declare the data sets and link bandwidth that it needs.
import type { Reason } from '#crds/reasons.ts'
import type { DataProfile } from '#operator/runtime/types.ts'
import type { Observation } from '../types.ts'
import { findDataMismatch } from './data-mismatch.ts'
import { getCampaignDataConfig, isLinkUnknown } from './participants.ts'

export function findProfileError({
  campaign,
  model,
  profiles,
  missingProfiles,
}: Observation): { reason: Reason; message: string } | undefined {
  const { dataset, participants } = campaign.spec
  if (missingProfiles.length > 0) {
    const message = `DeviceProfile ${missingProfiles.join(', ')} not found in namespace ${campaign.namespace}`
    return { reason: 'ProfileNotFound', message }
  }
  if (!profiles.some(({ spec }) => spec.datasets.some((entry) => entry.name === dataset))) {
    const message = `data set ${dataset} not found in DeviceProfile ${participants.profiles.join(', ')}`
    return { reason: 'DatasetNotFound', message }
  }
  const source = model?.data?.later?.dataset
  if (source !== undefined && !hasLabels(profiles, dataset, source)) {
    const message = `the EdgeModel's outputs.later reads labels from data set ${source} of the same DeviceProfile: ${participants.profiles.join(', ')} must have both ${dataset} and ${source}, each with a sensor`
    return { reason: 'DatasetNotFound', message }
  }
  const mismatch = findMismatchedProfile({ campaign, model, profiles })
  if (mismatch !== undefined) return { reason: 'DataMismatch', message: mismatch }
  const unknown = profiles.filter((profile) => isLinkUnknown(campaign, profile)).map(({ name }) => name)
  if (unknown.length === 0) return undefined
  const message = `transfer.linkFraction needs link.bandwidth of DeviceProfile ${unknown.join(', ')}`
  return { reason: 'LinkUnknown', message }
}

function findMismatchedProfile({
  campaign,
  model,
  profiles,
}: Pick<Observation, 'campaign' | 'model' | 'profiles'>): string | undefined {
  if (campaign.spec.modelRef && !model) return undefined
  const config = getCampaignDataConfig(campaign, model?.data)
  for (const { name, spec } of profiles) {
    const dataset = spec.datasets.find((entry) => entry.name === campaign.spec.dataset)
    const problem = dataset && findDataMismatch(dataset, config, spec.datasets)
    if (problem !== undefined) return `DeviceProfile ${name}: ${problem}`
  }
  return undefined
}

/** Whether the same profile collects the data set and its labels from sensors, so that the devices match. */
export function hasLabels(
  profiles: readonly Pick<DataProfile, 'spec'>[],
  dataset: string,
  source: string,
): boolean {
  return profiles.some(({ spec }) =>
    [dataset, source].every((wanted) =>
      spec.datasets.some(({ name, collected }) => name === wanted && collected),
    ),
  )
}
