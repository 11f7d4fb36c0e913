// Checks and describes the container trainers of a folder. `check` loads this module, so it must not import the operator.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getContainerTrainer, getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { Manifest } from './campaign-folder.ts'
import { escapeControlChars } from './escape.ts'
import { type Finding, inField } from './finding.ts'
import { listProfiles, listRoles } from './roles.ts'

export const NO_GRAPH =
  'the model is a safetensors file, which has no graph for the built-in engine; set spec.trainer, or use an ONNX file'

export const runsUserCode = ({ spec }: Manifest<FederatedRoundSpec>): boolean =>
  getCampaignType(spec).runsUserCode

/** Formats a command as it would be typed into a shell. */
export function formatCommand(command: readonly string[]): string {
  const quote = (word: string): string =>
    /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
  return escapeControlChars(command.map(quote).join(' '))
}

/** Returns an error for each of the campaign's profiles whose data set is closed to its trainer. */
export function findClosedDatasets(
  round: Manifest<FederatedRoundSpec>,
  profiles: readonly Manifest<DeviceProfileSpec>[],
): Finding[] {
  if (!runsUserCode(round)) return []
  return listRoles(round).flatMap((role) =>
    listProfiles(role, profiles).flatMap(({ metadata, spec }) => {
      const { dataset } = role.spec
      const found = spec.datasets.find(({ name }) => name === dataset)
      if (!found || found.allowTrainers) return []
      const remedy =
        found.sensor === undefined ? 'set allowTrainers: true on it' : 'use files instead of a sensor'
      const subject = `data set ${JSON.stringify(dataset)} of DeviceProfile ${JSON.stringify(metadata.name)}`
      return [inField(role, role.fields.dataset, `${subject} does not allow container trainers; ${remedy}`)]
    }),
  )
}

/** Returns the chart's value, in YAML, that allows these campaigns' trainers. */
export function formatAllowedTrainers(rounds: readonly Manifest<FederatedRoundSpec>[]): string[] {
  const entries = rounds.flatMap(({ metadata: { namespace = 'default' }, spec }) => {
    const container = getContainerTrainer(spec)
    if (!container) return []
    const { image, command, supplementalGroups } = container
    const fields = Object.entries({ image, namespaces: [namespace], command, supplementalGroups })
      .filter(([, value]) => value !== undefined)
      .map(([field, value]) => escapeControlChars(`${field}: ${JSON.stringify(value)}`))
    return [`    - ${fields.join('\n      ')}`]
  })
  return entries.length === 0 ? [] : ['trainers:', '  allowed:', ...new Set(entries)]
}
