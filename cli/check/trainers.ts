// Checks the campaigns that have a container trainer against the profiles and the chart that a cluster needs.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { formatWarning } from '#local/folder/manifests.ts'
import { findClosedDatasets, formatAllowedTrainers } from '#local/folder/trainers.ts'
import { type Checked, listOfKind } from './checked.ts'

export interface TrainerFindings {
  readonly warnings: readonly string[]
  /** The chart's values in YAML. Absent if there is no container trainer. */
  readonly chartValues?: string
}

export function checkTrainers(valid: readonly Checked[]): TrainerFindings {
  const profiles = listOfKind<DeviceProfileSpec>(valid, 'DeviceProfile')
  const rounds = listOfKind<FederatedRoundSpec>(valid, 'FederatedRound')
  const warnings = rounds.flatMap((round) =>
    findClosedDatasets(round, profiles).map((message) => formatWarning(round, message)),
  )
  const values = formatAllowedTrainers(rounds)
  return { warnings, ...(values.length > 0 && { chartValues: values.join('\n') }) }
}
