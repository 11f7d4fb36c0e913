// Adds the local remedy to a campaign's progress line, which says that it waits for a window, an allowance or charge.
import { toKey } from '#operator/kube/types.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'

const REMEDIES: Readonly<Record<string, string>> = {
  OutsideWindow: "a local run follows this machine's clock; to train now, remove participants.windows",
  LowCharge: "a local node's battery is data/<device>/power_supply/; raise its capacity there",
  DataAllowanceUsed:
    'a local run counts its traffic too; to finish now, raise link.bytesPerDay and run again',
  TooSlow: "a local run plans with the profile's link; `tributary plan` compares the codecs",
}

/** Returns a function that prints the remedy once for each wait. */
export function createWaitReporter(print: (line: string) => void): (round: FederatedRoundResource) => void {
  const shown = new Map<string, string | undefined>()
  return ({ metadata, status }) => {
    const { reason = '' } =
      status?.conditions?.find((each) => each.type === 'ParticipantsAvailable' && each.status === 'False') ??
      {}
    const remedy = status?.phase === 'Waiting' ? REMEDIES[reason] : undefined
    if (remedy !== undefined && shown.get(toKey(metadata)) !== remedy)
      print(`note: ${metadata.name}: ${remedy}`)
    shown.set(toKey(metadata), remedy)
  }
}
