import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase, type RoundState } from '#federation/wire/generated/tributary.ts'
import {
  aCampaign,
  aHubState,
  aNode,
  aParticipant,
  aPod,
  aRoundState,
  anObservation,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import type { Observation } from '../types.ts'

describe('status.participants', () => {
  const causes = (observed: Observation) =>
    decide(observed).status?.participants?.map(({ node, reason }) => `${node} ${reason}`)

  it.each([
    ['has not reported yet', 'DatasetUnreadable', {}, ['a DatasetUnreadable']],
    ['trains again', 'DatasetUnreadable', { steps: 1 }, []],
    ['has delivered', 'DatasetUnreadable', { updateAccepted: true }, []],
    ['trains, but may again fail to store its update', 'DiskUnusable', { steps: 1 }, ['a DiskUnusable']],
    ['has stored its update', 'DiskUnusable', { updateAccepted: true }, []],
    ['may not fail again', 'TrainingDiverged', {}, []],
    ['fails otherwise', 'DatasetUnreadable', { failureReason: 'DiskFull' }, ['a DiskFull']],
  ])('follows a failed node into the next round, where it %s', (_, reason, state, want) => {
    const inRound = (round: number, ofA: object, status?: Observation['campaign']['status']) =>
      anObservation({
        campaign: aCampaign({}, { status }),
        pods: ['a', 'b', 'c'].map((node) => aPod(node)),
        hub: aHubState({
          current: aRoundState({ round }),
          participants: [
            aParticipant('a', { round, ...ofA }),
            ...['b', 'c'].map((node) => aParticipant(node, { round })),
          ],
        }),
      })
    const next = inRound(2, state, decide(inRound(1, { failureReason: reason })).status)
    expect(causes(next)).toEqual(want)
    expect(decide(next).status?.conditions?.[0]?.message).toContain(
      `: ${want.length > 0 ? '2 of ' : ''}3 nodes training`,
    )
  })

  it('reports an unreachable node rather than its disconnected pod', () => {
    const nodes = [aNode('a', { ready: 'Unknown' }), aNode('b'), aNode('c')]
    const hub = aHubState({
      current: aRoundState(),
      participants: [aParticipant('b', { updateAccepted: true }), aParticipant('c')],
    })
    expect(causes(anObservation({ nodes, hub, pods: [aPod('a'), aPod('b'), aPod('c')] }))).toEqual([
      'a NodeUnreachable',
    ])
  })

  it.each([
    {
      name: 'the failure that the pod reported',
      pods: [aPod('a')],
      state: { failureReason: 'DatasetUnreadable', failureMessage: 'no file' },
      want: ['a DatasetUnreadable'],
    },
    {
      name: 'an image that cannot be pulled',
      pods: [aPod('a', { phase: 'Pending', reason: 'ImagePullBackOff' })],
      state: { connected: false },
      want: ['a PodPending'],
    },
    {
      name: 'a crashing pod',
      pods: [aPod('a', { phase: 'Running', reason: 'CrashLoopBackOff' })],
      state: { connected: false },
      want: ['a PodPending'],
    },
    {
      name: 'a disconnected pod',
      pods: [aPod('a')],
      state: { connected: false },
      want: ['a NotConnected'],
    },
    { name: 'a deleted node', pods: [], nodes: [], state: { connected: false }, want: ['a NodeGone'] },
    { name: 'a missing pod', pods: [], state: { connected: false }, want: ['a PodPending'] },
    { name: 'no issue for a node that is training', pods: [aPod('a')], state: {}, want: [] },
    {
      name: 'no issue for a node whose update was accepted',
      pods: [aPod('a')],
      state: { updateAccepted: true, connected: false },
      want: [],
    },
    {
      name: 'no issue for a failure in an earlier round',
      pods: [aPod('a')],
      state: { round: 0, failureReason: 'TrainingDiverged' },
      want: [],
    },
  ])('lists $name', ({ pods, state, want, ...rest }) => {
    const hub = aHubState({
      current: aRoundState({ participants: ['a'] }),
      participants: [aParticipant('a', state)],
    })
    expect(causes(anObservation({ hub, pods, ...rest }))).toEqual(want)
  })

  it('reports how many late updates were used or dropped, but only for rounds with late updates', () => {
    const current = aRoundState({ round: 3, received: 2, late: { counted: 1, dropped: 0 } })
    const done = (roundNumber: number, changes: Partial<RoundState> = {}): RoundState =>
      aRoundState({ round: roundNumber, phase: Phase.DONE, closedUnixMs: T0, ...changes })
    const history = [
      done(2, { late: { counted: 0, dropped: 4 } }),
      done(1, { late: { counted: 0, dropped: 0 } }),
    ]
    const { status } = decide(anObservation({ hub: aHubState({ current, history }) }))
    expect(status?.updates).toEqual({ received: 2, wanted: 3, late: { counted: 1, dropped: 0 } })
    expect(status?.history?.map(({ late }) => late)).toEqual([{ counted: 0, dropped: 4 }, undefined])
  })

  it('marks a node as Late if its update had not arrived when the round closed', () => {
    const hub = aHubState({
      current: aRoundState({ phase: Phase.EVALUATING, participants: ['a', 'b'] }),
      participants: [aParticipant('a', { updateAccepted: true }), aParticipant('b')],
    })
    expect(causes(anObservation({ hub, pods: [aPod('a'), aPod('b')] }))).toEqual(['b Late'])
  })

  it('lists at most 50 entries for 10,000 nodes', () => {
    const nodes = Array.from({ length: 10_000 }, (_, index) => aNode(`n${index}`, { ready: 'Unknown' }))
    expect(decide(anObservation({ nodes })).status?.participants).toHaveLength(50)
  })
})
