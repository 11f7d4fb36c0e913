// Tests FedBuff campaigns, in which nodes keep training across round boundaries.
import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import {
  aHubState,
  aNode,
  aParticipant,
  aPod,
  aCampaign,
  aRoundState,
  anObservation,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'

const buffered = (perRound: number) =>
  aCampaign({
    aggregation: { strategy: { type: 'FedBuff', fedBuff: { bufferSize: 2 } } },
    participants: { profiles: ['gateway'], perRound },
    rounds: 50,
  })

function getParticipants(observed: Observation): string[] | undefined {
  const action = decide(observed).actions.find(({ kind }) => kind === 'applyCampaign')
  return action?.kind === 'applyCampaign' ? action.plan.round?.participants : undefined
}

const nodes = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => aNode(name))

describe('FedBuff participant selection', () => {
  const after = (
    trainsFrom: Record<string, number>,
    roundNumber: number,
    changes: Partial<Observation> = {},
  ) =>
    anObservation({
      campaign: buffered(3),
      nodes,
      hub: aHubState({
        current: aRoundState({ round: roundNumber, phase: Phase.DONE, closedUnixMs: T0 }),
        participants: nodes.map(({ name }) =>
          aParticipant(name, { round: roundNumber, trainsFrom: trainsFrom[name] ?? 0 }),
        ),
      }),
      ...changes,
    })

  it.each([1, 2, 3, 4, 5, 6])(
    'keeps nodes that are still training after round %i, and fills the remaining slots',
    (roundNumber) => {
      const participants = getParticipants(after({ d: 1, e: roundNumber }, roundNumber))
      expect(participants).toEqual(expect.arrayContaining(['d', 'e']))
      expect(participants).toHaveLength(3)
    },
  )

  it('gives the slot of a node that is not Ready to another node', () => {
    const unreachable = nodes.map((node) => (node.name === 'd' ? aNode('d', { ready: 'Unknown' }) : node))
    const participants = getParticipants(after({ d: 1, e: 1 }, 1, { nodes: unreachable }))
    expect(participants).toContain('e')
    expect(participants).not.toContain('d')
    expect(participants).toHaveLength(3)
  })

  it.each([Phase.DONE, Phase.SHORT])('frees the slot of a disconnected pod after a %s round', (phase) => {
    const participants = nodes.map(({ name }) =>
      aParticipant(name, { trainsFrom: Number('cdef'.includes(name)), connected: name !== 'd' }),
    )
    const current = aRoundState({ phase, closedUnixMs: T0 - 60 * SECOND })
    expect(getParticipants(after({}, 1, { hub: aHubState({ current, participants }) }))).toEqual([
      'c',
      'e',
      'f',
    ])
  })

  it('continues with too few Ready nodes if buffered updates complete the quorum', () => {
    const two = [aNode('a'), aNode('b', { ready: 'Unknown' })]
    const campaign = (countsNext: boolean): Observation['hub'] =>
      aHubState({
        current: aRoundState({ phase: Phase.DONE, closedUnixMs: T0 }),
        participants: [aParticipant('a'), aParticipant('b', { countsNext, connected: false })],
      })
    expect(getParticipants(after({}, 1, { nodes: two, hub: campaign(true) }))).toEqual(['a', 'b'])
    expect(getParticipants(after({}, 1, { nodes: two, hub: campaign(false) }))).toBeUndefined()
  })

  it('drops a node that no longer matches', () => {
    expect(getParticipants(after({ gone: 1, e: 1 }, 1))).not.toContain('gone')
  })
})

describe('FedBuff status', () => {
  const evaluating = aHubState({
    current: aRoundState({ phase: Phase.EVALUATING, received: 2, wanted: 2 }),
    participants: [
      aParticipant('a', { updateAccepted: true }),
      aParticipant('b', { updateAccepted: true }),
      aParticipant('c', { trainsFrom: 1 }),
    ],
  })
  const pods = [aPod('a'), aPod('b'), aPod('c')]

  it('does not report a node that is still training as late', () => {
    expect(
      decide(anObservation({ campaign: buffered(3), hub: evaluating, pods })).status?.participants,
    ).toEqual([])
  })

  it('still reports disconnected nodes', () => {
    const { state } = evaluating as Extract<typeof evaluating, { kind: 'known' }>
    const participants = state.participants.map((one) =>
      one.node === 'c' ? { ...one, connected: false } : one,
    )
    const hub = aHubState({ ...state, participants })
    const { status } = decide(anObservation({ campaign: buffered(3), hub, pods }))
    expect(status?.participants?.map(({ node, reason }) => [node, reason])).toEqual([['c', 'NotConnected']])
  })

  it('reports how many updates are needed to close the round', () => {
    const hub = aHubState({ current: aRoundState({ wanted: 2, minimumUpdates: 1 }) })
    const { status } = decide(anObservation({ now: T0 + SECOND, campaign: buffered(3), hub, pods }))
    expect(status?.updatesProgress).toBe('0/2')
    expect(status?.conditions?.find(({ type }) => type === 'Progressing')?.message).toBe(
      'round 1, attempt 1: 3 nodes training; the round closes after 2 updates, or at 2026-01-01T00:01:00Z with at least 1',
    )
  })
})
