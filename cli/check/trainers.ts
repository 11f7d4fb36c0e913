// Checks the campaigns that have a container trainer against the profiles and the chart that a cluster needs.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Finding } from '#local/folder/finding.ts'
import { findClosedDatasets, formatAllowedTrainers } from '#local/folder/trainers.ts'
import { type Checked, listOfKind } from './checked.ts'

export function findTrainerBlockers(valid: readonly Checked[]): Finding[] {
  const profiles = listOfKind<DeviceProfileSpec>(valid, 'DeviceProfile')
  return listOfKind<FederatedRoundSpec>(valid, 'FederatedRound').flatMap((round) =>
    findClosedDatasets(round, profiles),
  )
}

/** Returns the chart's values in YAML, or undefined if there is no container trainer. */
export function getChartValues(valid: readonly Checked[]): string | undefined {
  const values = formatAllowedTrainers(listOfKind<FederatedRoundSpec>(valid, 'FederatedRound'))
  return values.length > 0 ? values.join('\n') : undefined
}
