// If a node resends an accepted update with different content, the status and one event report the conflict.
import { expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Conflict } from '#federation/wire/generated/tributary.ts'
import { aHubState, aRoundState, anObservation } from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import { deriveEvents } from './events.ts'

const digest = (of: string): string => `sha256:${of.repeat(64)}`
const conflict = (node: string, roundNumber = 1): Conflict => ({
  round: roundNumber,
  node,
  acceptedDigest: digest('a'),
  refusedDigest: digest('b'),
})

function statusWith(...conflicts: Conflict[]): FederatedRoundStatus {
  const { status } = decide(anObservation({ hub: aHubState({ current: aRoundState(), conflicts }) }))
  if (!status) throw new Error('unreachable: a round that is not deleted has a status')
  return status
}

const listConflictEvents = (before: FederatedRoundStatus, after: FederatedRoundStatus): string[] =>
  deriveEvents(before, after).flatMap(({ type, reason, note }) =>
    reason === 'OtherBytesRefused' ? [`${type} ${note}`] : [],
  )

it('reports a conflicting update with both digests, once per node and round', () => {
  const none = statusWith()
  const first = statusWith(conflict('x'))
  const later = statusWith(conflict('y'), conflict('x', 2), conflict('x'))
  expect(none.refusedUpdates).toBeUndefined()
  expect(first.refusedUpdates).toEqual([conflict('x')])
  expect(listConflictEvents(none, first)).toEqual([
    `Warning x: update for round 1 was already accepted with ${digest('a')}; rejected ${digest('b')}`,
  ])
  expect(listConflictEvents(first, first)).toEqual([])
  expect(listConflictEvents(first, later).map((note) => note.slice(0, 31))).toEqual([
    'Warning y: update for round 1 w',
    'Warning x: update for round 2 w',
  ])
})

it('lists at most ten conflicting updates in the status', () => {
  const many = Array.from({ length: 12 }, (_, i) => conflict(`n${i}`))
  expect(statusWith(...many).refusedUpdates).toEqual(many.slice(0, 10))
})
