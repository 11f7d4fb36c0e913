// Warns about campaigns that rank their rounds although their data or their nodes can change between rounds.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { listUnrankedEffects } from '#crds/federated-round/spec-access.ts'
import { formatWarning } from '#local/folder/manifests.ts'
import { type Checked, listOfKind } from './checked.ts'

export function checkRanking(valid: readonly Checked[]): string[] {
  const reread = listOfKind<DeviceProfileSpec>(valid, 'DeviceProfile').flatMap(({ metadata, spec }) => {
    const { namespace = 'default', name } = metadata
    const { datasets } = withFiles({ namespace, name, spec })
    return datasets
      .filter((dataset) => dataset.reread === 'EachRound')
      .map((dataset) => ({ namespace, profile: name, dataset: dataset.name }))
  })
  return listOfKind<FederatedRoundSpec>(valid, 'FederatedRound').flatMap((round) => {
    const { metadata, spec } = round
    if (listUnrankedEffects(spec).length === 0) return []
    const found = reread.find(
      ({ namespace, profile, dataset }) =>
        namespace === metadata.namespace &&
        dataset === spec.dataset &&
        spec.participants.profiles.includes(profile),
    )
    return [...(found ? [describeReread(spec, found)] : []), ...describeSampling(spec)].map((message) =>
      formatWarning(round, message),
    )
  })
}

function describeReread(spec: FederatedRoundSpec, found: { profile: string; dataset: string }): string {
  const when = spec.privacy?.guarantee ? 'With privacy.guarantee' : 'Once its held-out samples change'
  return (
    `data set ${found.dataset} of DeviceProfile ${found.profile} is reread in each round. ${when}, the rounds are ` +
    `not comparable: ${listUnrankedEffects(spec).join(', and ')}. To rank rounds, train on files without reread`
  )
}

function describeSampling({ participants: { perRound } }: FederatedRoundSpec): string[] {
  if (perRound === undefined) return []
  return [
    `participants.perRound is ${perRound}: if more nodes match, different nodes evaluate each round, so the round ` +
      'with the easiest nodes may look like the best one. To rank rounds on the same samples, remove perRound',
  ]
}
