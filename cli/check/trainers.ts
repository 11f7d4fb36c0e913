// Checks the campaigns that have a container trainer against the profiles and the chart that a cluster needs.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Fields } from '#crds/validation/schema.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { formatKindAndName } from '#local/folder/manifests.ts'
import { findClosedDatasets, formatAllowedTrainers } from '#local/folder/trainers.ts'
import { toManifest, type Checked } from './checked.ts'

export interface TrainerFindings {
  readonly warnings: readonly string[]
  /** The chart's values in YAML. Absent if there is no container trainer. */
  readonly chartValues?: string
}

export function checkTrainers(valid: readonly Checked[]): TrainerFindings {
  const ofKind = (kind: string) => valid.filter(({ object }) => object['kind'] === kind)
  const toRound = (object: Fields) => toManifest<FederatedRoundSpec>(object)
  const profiles = ofKind('DeviceProfile').map(({ object }) => toManifest<DeviceProfileSpec>(object))
  const rounds = ofKind('FederatedRound')
  const warnings = rounds.flatMap(({ file, object }) =>
    findClosedDatasets(toRound(object), profiles).map((message) =>
      escapeControlChars(`${file}: ${formatKindAndName(object)}: warning: ${message}`),
    ),
  )
  const values = formatAllowedTrainers(rounds.map(({ object }) => toRound(object)))
  return { warnings, ...(values.length > 0 && { chartValues: values.join('\n') }) }
}
