// Warns about campaigns that rank their rounds although their data can change between rounds.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { listUnrankedEffects } from '#crds/federated-round/spec-access.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { formatKindAndName } from '#local/folder/manifests.ts'
import { toManifest, type Checked } from './checked.ts'

export function checkRanking(valid: readonly Checked[]): string[] {
  const ofKind = (kind: string) => valid.filter(({ object }) => object['kind'] === kind)
  const reread = ofKind('DeviceProfile').flatMap(({ object }) => {
    const { metadata, spec } = toManifest<DeviceProfileSpec>(object)
    const { namespace = 'default', name } = metadata
    const { datasets } = withFiles({ namespace, name, spec })
    return datasets
      .filter((dataset) => dataset.reread === 'EachRound')
      .map((dataset) => ({ namespace, profile: name, dataset: dataset.name }))
  })
  return ofKind('FederatedRound').flatMap(({ file, object }) => {
    const { metadata, spec } = toManifest<FederatedRoundSpec>(object)
    const effects = listUnrankedEffects(spec)
    const found = reread.find(
      ({ namespace, profile, dataset }) =>
        namespace === (metadata.namespace ?? 'default') &&
        dataset === spec.dataset &&
        spec.participants.profiles.includes(profile),
    )
    if (!found || effects.length === 0) return []
    const when = spec.privacy?.guarantee ? 'With privacy.guarantee' : 'Once its held-out samples change'
    const message =
      `data set ${found.dataset} of DeviceProfile ${found.profile} is reread in each round. ${when}, the rounds are ` +
      `not comparable: ${effects.join(', and ')}. To rank rounds, train on files without reread`
    return escapeControlChars(`${file}: ${formatKindAndName(object)}: warning: ${message}`)
  })
}
