import { describe, expect, it } from 'vitest'

import { type Protection, serializeProtection } from '#federation/privacy/settings.ts'
import { Assignment, ParticipantHello, ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'

import { guardStream } from './guard-stream.ts'

const MASKED: Protection = { maskedSums: { minMembers: 3 } }
const TRAIN = Assignment.fromPartial({
  kind: { $case: 'train', value: { round: 2 } },
  wanted: { rounds: [1] },
  masking: { round: 2 },
})

const confirm = (protection: Protection): string =>
  computeDigest(Buffer.from(serializeProtection(protection)))

function connect(protection: Protection) {
  const sent: ParticipantMessage[] = []
  let send: (message: ParticipantMessage) => void = () => {}
  const listener = {
    hello: () => ParticipantHello.fromPartial({}),
    attachStream: (write: typeof send) => (send = write),
    receive: () => {},
    settled: () => {},
    wanted: () => {},
  }
  const guarded = guardStream(listener, protection)
  guarded.attachStream((message) => sent.push(message))
  return { guarded, sent, send }
}

describe('a pod that masks its integers', () => {
  it('announces its settings, and never resends an update without its mask', () => {
    const { guarded } = connect(MASKED)
    expect(guarded.hello().protection).toBe('{"maskedSums":{"minMembers":3}}')
    const confirmed = { ...TRAIN, protectionDigest: confirm(MASKED) }
    expect(guarded.admit?.(confirmed)).toEqual({ ...confirmed, wanted: undefined })
  })

  it.each([
    { name: 'no settings', protectionDigest: undefined },
    { name: 'other settings', protectionDigest: confirm({ maskedSums: { minMembers: 4 } }) },
  ])('takes no work from a parent that confirms $name', ({ protectionDigest }) => {
    const { guarded, sent } = connect(MASKED)
    expect(guarded.admit?.({ ...TRAIN, protectionDigest })).toEqual({
      kind: { $case: 'idle', value: { reason: 'SettingsNotConfirmed' } },
    })
    expect(sent).toMatchObject([{ kind: { value: { round: 2, reason: 'AssignmentRejected' } } }])
  })

  it.each([
    { protection: MASKED, count: 1 },
    { protection: { secureAggregation: { minMembers: 3, maxChange: 1 } }, count: 0 },
  ])('sends its survey, unlike a pod with privacy: $protection', ({ protection, count }) => {
    const { sent, send } = connect(protection)
    send(ParticipantMessage.fromPartial({ kind: { $case: 'summary', value: { samples: 30 } } }))
    expect(sent).toHaveLength(count)
  })
})
