// Tests that a condition names the node at fault, and that the ATTENTION column says the same in fewer words.
import { describe, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { summarizeCampaign } from '#crds/problems/attention/attention.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { PodView } from '#operator/runtime/types.ts'
import {
  aCampaign,
  aHubState,
  aNode,
  anObservation,
  aParticipant,
  aPod,
  aRoundState,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import type { Observation } from '../types.ts'

const NODES = ['a', 'b', 'c']
const NO_DATA = { failureReason: 'DatasetUnreadable', failureMessage: 'no file' }

function show(changes: Partial<Observation>) {
  const observed = anObservation({ pods: NODES.map((node) => aPod(node)), ...changes })
  const { status = {} } = decide(observed)
  const message = (type: string): string | undefined => findCondition({ status }, type)?.message
  return { status, message, attention: summarizeCampaign(observed.campaign.spec, status) }
}

const hubWith = (ofC: object, state: object = {}): Observation['hub'] =>
  aHubState({
    current: aRoundState(),
    participants: [aParticipant('a'), aParticipant('b'), aParticipant('c', ofC)],
    ...state,
  })

describe('a node without data', () => {
  const uncounted = (nodes: string[]) => ({
    uncounted: { nodes, count: nodes.length, rounds: 3, others: 0, sinceRound: 1, isEarly: false },
  })

  it('is named while the round runs, before an offline node', () => {
    const nodes = [aNode('a'), aNode('b'), aNode('c'), aNode('aa', { ready: 'Unknown' })]
    const { message, attention } = show({ hub: hubWith(NO_DATA), nodes })
    expect(message('Ready')).toMatch(/2 of 3 nodes training.*; c DatasetUnreadable: no file$/)
    expect(attention).toBe('c has no data, or it is invalid')
  })

  it('is not told to take more time', () => {
    expect(show({ hub: hubWith(NO_DATA, uncounted(['c'])) }).message('NodesCounted')).toMatch(
      /metrics are good; c DatasetUnreadable: no file$/,
    )
  })

  it('stays named in a round that does not ask it', () => {
    const { status } = show({ hub: hubWith(NO_DATA) })
    const current = aRoundState({ round: 2, participants: ['a', 'b'] })
    const next = show({
      campaign: aCampaign({}, { status }),
      hub: hubWith({}, { current, ...uncounted(['c']) }),
    })
    expect(next.message('NodesCounted')).toMatch(/; c DatasetUnreadable: no file$/)
    expect(next.attention).toBe('c has no data, or it is invalid')
  })

  it('leaves the advice for another node that may be slow', () => {
    expect(show({ hub: hubWith(NO_DATA, uncounted(['b', 'c'])) }).message('NodesCounted')).toContain(
      'c DatasetUnreadable: no file; if the others are slow, give them time',
    )
  })
})

it('names the offline node that a failed attempt lacked', () => {
  const current = aRoundState({ phase: Phase.SHORT, received: 1, closedUnixMs: T0 + 9000 })
  const nodes = [aNode('a'), aNode('b'), aNode('c', { ready: 'Unknown' })]
  const { message, attention } = show({ hub: hubWith({ connected: false }, { current }), nodes })
  expect(message('Ready')).toContain('; c NodeUnreachable: ')
  expect(attention).toBe('c is offline')
})

it('does not blame an offline node that was not asked', () => {
  const current = aRoundState({ phase: Phase.SHORT, closedUnixMs: T0 + 9000 })
  const nodes = [...NODES.map((node) => aNode(node)), aNode('spare', { ready: 'Unknown' })]
  const { message, attention } = show({ hub: hubWith({}, { current }), nodes })
  expect(message('Ready')).toContain('; a Late: ')
  expect(attention).toBe('too few updates arrived in time; repeats the round')
})

it.each<[string, number, Partial<PodView>, string | undefined]>([
  ['has just started', 29, { startedAt: T0 }, undefined],
  ['has started after a long pull', 300, { startedAt: T0 + 290_000 }, undefined],
  ["has just started, and its node's clock is wrong", 10, { startedAt: 0 }, undefined],
  [
    'starts again after a crash',
    5,
    { startedAt: T0, lastCrash: { reason: 'OOMKilled', message: '' } },
    'pod on c: OOMKilled',
  ],
  ['has run for 30 s', 30, { startedAt: T0 }, 'c is not connected to the hub'],
  ['is pulling its image', 300, { phase: 'Pending' }, undefined],
  ['cannot pull its image', 5, { phase: 'Pending', reason: 'ErrImagePull' }, 'pod on c: ErrImagePull'],
])('shows a silent pod that %s', (_name, seconds, pod, text) => {
  const pods = [aPod('a'), aPod('b'), aPod('c', { createdAt: T0, ...pod })]
  expect(show({ hub: hubWith({ connected: false }), pods, now: T0 + seconds * 1000 }).attention).toBe(text)
})

it.each([
  [undefined, 10, undefined],
  ['SourceUnreachable', 10, 'waits for EdgeModel digits (source unreachable)'],
  ['SourceUnreachable', 4000, 'timed out while waiting (source unreachable)'],
])('shows a model that is blocked by %s after %i s', (blocker, seconds, text) => {
  const model = { uid: 'uid-model', admitted: 'NotYet', message: '', agents: [], blocker } as const
  const { status } = show({ model: { ...model, agents: [] } })
  const later = {
    model: { ...model, agents: [] },
    campaign: aCampaign({}, { status }),
    now: T0 + seconds * 1000,
  }
  expect(show(later).attention).toBe(text)
})

it.each([
  ['True', undefined],
  ['Unknown', 'waits for c (offline)'],
] as const)('shows whether a deletion waits for a node whose Ready is %s', (ready, text) => {
  const campaign = { ...aCampaign(), deleting: true, deletedAt: T0 }
  expect(show({ campaign, nodes: [aNode('a'), aNode('b'), aNode('c', { ready })] }).attention).toBe(text)
})

it.each([
  ['cannot be scheduled', { phase: 'Pending', reason: 'Unschedulable', isBound: false }, true],
  ['keeps crashing', { reason: 'CrashLoopBackOff' }, true],
  ['runs', {}, false],
] as const)('replaces a pod that lacks an edit and %s', (_name, state, isReplaced) => {
  const pod = aPod('c', { ...state, settingsHash: 'earlier' })
  const { actions } = decide(anObservation({ hub: hubWith({}), pods: [aPod('a'), aPod('b'), pod] }))
  expect(actions.some((action) => action.kind === 'deletePod' && action.name === pod.name)).toBe(isReplaced)
})
