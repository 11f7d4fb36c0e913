// What is missing in the DeviceProfiles of a campaign: a profile, the data set, or the bandwidth of links.
import type { Reason } from '#crds/reasons.ts'
import type { DataProfile } from '#operator/objects.ts'
import type { Observation } from './decision.ts'
import { isLinkUnknown } from './participants.ts'

export function whatIsUndeclared({
  campaign,
  model,
  profiles,
  missingProfiles,
}: Observation): { reason: Reason; message: string } | undefined {
  const { dataset, participants } = campaign.spec
  if (missingProfiles.length > 0) {
    const message = `there is no DeviceProfile ${missingProfiles.join(', ')} in namespace ${campaign.namespace}`
    return { reason: 'ProfileNotFound', message }
  }
  if (!profiles.some(({ spec }) => spec.datasets.some((entry) => entry.name === dataset))) {
    const message = `no DeviceProfile of ${participants.profiles.join(', ')} has a data set ${dataset}`
    return { reason: 'DatasetNotFound', message }
  }
  const source = model?.data?.later?.dataset
  if (source !== undefined && !hasLabels(profiles, dataset, source)) {
    const message = `labels come from data set ${source} of the same DeviceProfile, as outputs.later of the EdgeModel says: ${participants.profiles.join(', ')} must have both ${dataset} and ${source}, each with a sensor`
    return { reason: 'DatasetNotFound', message }
  }
  const unknown = profiles.filter((profile) => isLinkUnknown(campaign, profile)).map(({ name }) => name)
  if (unknown.length === 0) return undefined
  const message = `transfer.linkFraction needs link.bandwidth of DeviceProfile ${unknown.join(', ')}`
  return { reason: 'LinkUnknown', message }
}

/** Whether a profile has the data set, and the one that its labels come from: readings about the same devices. */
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
