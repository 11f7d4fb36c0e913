// Says why a campaign waits for its participants' schedule, allowance or charge, and what that means on one machine.
import { sanitize } from '#insights/sanitize.ts'
import { toKey } from '#operator/kube/types.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'

const REMEDIES: Readonly<Record<string, string>> = {
  OutsideWindow: "A local run follows this machine's clock; to train now, remove participants.windows.",
  LowCharge: "Every local node reports this machine's battery; plug it in, or remove participants.minCharge.",
  DataAllowanceUsed:
    'A local run counts its traffic too; to go on now, raise link.bytesPerDay and run again.',
  TooSlow: "A local run plans with the profile's link; `tributary plan` compares the codecs.",
}

/** Returns a function that prints a campaign's wait once. */
export function createWaitReporter(print: (line: string) => void): (round: FederatedRoundResource) => void {
  const shown = new Map<string, string | undefined>()
  return ({ metadata, status }) => {
    const { reason = '', message = '' } =
      status?.conditions?.find((each) => each.type === 'ParticipantsAvailable' && each.status === 'False') ??
      {}
    const remedy = status?.phase === 'Waiting' ? REMEDIES[reason] : undefined
    if (remedy !== undefined && shown.get(toKey(metadata)) !== remedy)
      print(`${sanitize(`${metadata.name} waits: ${reason}: ${message}`)}\n  ${remedy}`)
    shown.set(toKey(metadata), remedy)
  }
}
