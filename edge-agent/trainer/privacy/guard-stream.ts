// Guards the stream of a pod that has `privacy` or masks its updates. Its settings come from the operator, so it enforces
// them whatever its parent asks for.
import { getMasking, type Protection, serializeProtection } from '#federation/privacy/settings.ts'
import type { Assignment, ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'

import type { UplinkListener } from '../uplink/uplink.ts'
import { rejectAssignment } from './check-work.ts'
import { discloseMessage, isPrivate } from './disclosure.ts'

const UNCONFIRMED = "the hub or edge controller has not confirmed the pod's privacy settings; upgrade it"

/** Announces the settings, accepts no work from a parent that has not confirmed them, and applies the allow-list of `privacy`. */
export function guardStream(listener: UplinkListener, protection: Protection | undefined): UplinkListener {
  const isMasked = getMasking(protection) !== undefined
  const isFiltered: boolean = isPrivate(protection)
  if (!protection || !(isMasked || isFiltered)) return listener
  const announced = serializeProtection(protection)
  const digest = computeDigest(Buffer.from(announced))
  let send: (message: ParticipantMessage) => void = () => {}
  return {
    ...listener,
    hello: () => ({ ...listener.hello(), protection: announced }),
    attachStream: (write) => {
      send = (message) => {
        const disclosed = isFiltered ? discloseMessage(message, protection) : message
        if (disclosed) write(disclosed)
      }
      listener.attachStream(send)
    },
    admit: (assignment) => {
      if (assignment.protectionDigest !== digest) return toHarmless(assignment, send)
      // A resent update has no mask.
      return isMasked ? { ...assignment, wanted: undefined } : assignment
    },
  }
}

/** Keeps only what makes the pod send nothing, and says why work is not done. */
function toHarmless({ kind }: Assignment, send: (message: ParticipantMessage) => void): Assignment {
  if (!kind || kind.$case === 'idle' || kind.$case === 'finished' || kind.$case === 'parent') return { kind }
  const { reason, message } = rejectAssignment(UNCONFIRMED)
  send({ kind: { $case: 'failure', value: { round: kind.value.round, reason, message } } })
  return { kind: { $case: 'idle', value: { reason: 'SettingsNotConfirmed' } } }
}
