import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import {
  aHubState,
  aNode,
  aPod,
  aProfile,
  aCampaign,
  aRoundState,
  anObservation,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import type { Action, Observation } from './types.ts'
import { desiredConfigKey } from './training-pod/profile-config.ts'

const DATASET = { hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }
const done = (roundNumber: number, changes = {}) =>
  aRoundState({
    round: roundNumber,
    phase: Phase.DONE,
    received: 3,
    closedUnixMs: T0 + 5 * SECOND,
    metrics: { accuracy: 0.5, loss: 1 },
    ...changes,
  })

function kinds(actions: Action[]): string[] {
  return actions.map((action) => action.kind)
}

function condition(observed: Observation, type: string) {
  return decide(observed).status?.conditions?.find((entry) => entry.type === type)
}

function plan(observed: Observation) {
  const action = decide(observed).actions.find((entry) => entry.kind === 'applyCampaign')
  return action?.kind === 'applyCampaign' ? action.plan : undefined
}

interface Row {
  name: string
  given: Partial<Observation>
  wantPhase: string
  wantReason: string
  wantActions: string[]
}

const ROWS: Row[] = [
  {
    name: 'plans the first round when the model and nodes are available',
    given: {},
    wantPhase: 'Training',
    wantReason: 'RoundPlanned',
    wantActions: ['createPod', 'createPod', 'createPod', 'applyCampaign'],
  },
  {
    name: 'adds the finalizer before creating anything that needs cleanup',
    given: { campaign: aCampaign({}, { finalizers: [] }) },
    wantPhase: 'Training',
    wantReason: 'RoundPlanned',
    wantActions: ['addFinalizer', 'createPod', 'createPod', 'createPod', 'applyCampaign'],
  },
  {
    name: 'waits for a model that does not exist',
    given: { model: undefined },
    wantPhase: 'Waiting',
    wantReason: 'WaitingForModel',
    wantActions: [],
  },
  {
    name: 'waits for a model that is not admitted yet',
    given: { model: { uid: 'uid-model', admitted: 'NotYet', message: 'reading', agents: [] } },
    wantPhase: 'Waiting',
    wantReason: 'WaitingForModel',
    wantActions: [],
  },
  {
    name: 'fails when the model was rejected',
    given: { model: { uid: 'uid-model', admitted: 'Refused', message: 'operator TopK', agents: [] } },
    wantPhase: 'Failed',
    wantReason: 'Failed',
    wantActions: [],
  },
  {
    name: 'takes no action while the hub is unreachable',
    given: { hub: { kind: 'unreachable', message: 'refused' }, pods: [aPod('a')] },
    wantPhase: 'Waiting',
    wantReason: 'HubUnreachable',
    wantActions: [],
  },
  {
    name: 'waits when a profile is missing',
    given: { profiles: [], missingProfiles: ['gateway'] },
    wantPhase: 'Waiting',
    wantReason: 'WaitingForNodes',
    wantActions: [],
  },
  {
    name: 'waits when fewer nodes are Ready than the quorum needs',
    given: { nodes: [aNode('a'), aNode('b', { ready: 'Unknown' }), aNode('c', { unschedulable: true })] },
    wantPhase: 'Waiting',
    wantReason: 'WaitingForNodes',
    wantActions: [],
  },
  {
    name: 'continues the running round after an operator restart',
    given: { hub: aHubState({ current: aRoundState() }), pods: [aPod('a'), aPod('b'), aPod('c')] },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['applyCampaign'],
  },
  {
    name: 'neither recreates nor deletes the pod of an unreachable node',
    given: {
      nodes: [aNode('a', { ready: 'Unknown' }), aNode('b'), aNode('c')],
      hub: aHubState({ current: aRoundState() }),
      pods: [aPod('a'), aPod('b'), aPod('c')],
    },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['applyCampaign'],
  },
  {
    name: 'replaces a pod that failed',
    given: {
      hub: aHubState({ current: aRoundState() }),
      pods: [aPod('a', { phase: 'Failed' }), aPod('b'), aPod('c')],
    },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['deletePod', 'applyCampaign'],
  },
  {
    name: 'replaces a pod whose profile has changed',
    given: {
      hub: aHubState({ current: aRoundState() }),
      pods: [
        aPod('a', {
          configKey: desiredConfigKey({ dataset: { hostPath: '/wrong.csv', labelColumns: ['label'] } }),
        }),
        aPod('b', { configKey: desiredConfigKey({ dataset: DATASET }) }),
        aPod('c'),
      ],
    },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['deletePod', 'applyCampaign'],
  },
  {
    name: 'waits for a terminating pod to disappear before creating another',
    given: {
      hub: aHubState({ current: aRoundState() }),
      pods: [aPod('a', { deleting: true }), aPod('b'), aPod('c')],
    },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['applyCampaign'],
  },
  {
    name: 'removes the pod of a node that no longer matches',
    given: {
      nodes: [aNode('a', { labels: {} }), aNode('b'), aNode('c')],
      hub: aHubState({ current: aRoundState({ participants: ['b', 'c'] }) }),
      pods: [aPod('a'), aPod('b'), aPod('c')],
    },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['deletePod', 'applyCampaign'],
  },
  {
    name: 'keeps the pods of a running round while its profile is being replaced',
    given: {
      profiles: [],
      missingProfiles: ['gateway'],
      hub: aHubState({ current: aRoundState() }),
      pods: [aPod('a'), aPod('b'), aPod('c')],
    },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['applyCampaign'],
  },
  {
    name: 'plans the next round after one is done',
    given: { hub: aHubState({ current: done(1) }), pods: [aPod('a'), aPod('b'), aPod('c')] },
    wantPhase: 'Training',
    wantReason: 'RoundPlanned',
    wantActions: ['applyCampaign'],
  },
  {
    name: 'publishes after the last round',
    given: { hub: aHubState({ current: done(3) }) },
    wantPhase: 'Publishing',
    wantReason: 'RoundRunning',
    wantActions: ['publishVersion'],
  },
  {
    name: 'publishes before planning the next round with publish: EveryRound',
    given: { campaign: aCampaign({ publish: 'EveryRound' }), hub: aHubState({ current: done(1) }) },
    wantPhase: 'Publishing',
    wantReason: 'RoundRunning',
    wantActions: ['publishVersion'],
  },
  {
    name: 'does not publish before the hub has received spec.rollout',
    given: {
      hub: aHubState({ current: done(3) }),
      model: { uid: 'uid-model', admitted: 'Yes', message: '', agents: [], awaitsRollout: true },
    },
    wantPhase: 'Waiting',
    wantReason: 'WaitingForModel',
    wantActions: [],
  },
  {
    name: 'completes and deletes its pods once the last round is published',
    given: {
      hub: aHubState({ current: done(3), publishedRound: 3, publishedVersion: 2 }),
      pods: [aPod('a')],
    },
    wantPhase: 'Completed',
    wantReason: 'Completed',
    wantActions: ['applyCampaign', 'deletePod'],
  },
  {
    name: 'completes without publishing with publish: Never',
    given: { campaign: aCampaign({ publish: 'Never' }), hub: aHubState({ current: done(3) }) },
    wantPhase: 'Completed',
    wantReason: 'Completed',
    wantActions: [],
  },
  {
    name: 'stops early when the target is reached',
    given: {
      campaign: aCampaign({ publish: 'Never', until: { metric: 'accuracy', atLeast: 0.5 } }),
      hub: aHubState({ current: done(1) }),
    },
    wantPhase: 'Completed',
    wantReason: 'TargetReached',
    wantActions: [],
  },
  {
    name: 'continues when the target is narrowly missed',
    given: {
      campaign: aCampaign({ publish: 'Never', until: { metric: 'loss', atMost: 0.999 } }),
      hub: aHubState({ current: done(1) }),
    },
    wantPhase: 'Training',
    wantReason: 'RoundPlanned',
    wantActions: ['createPod', 'createPod', 'createPod', 'applyCampaign'],
  },
  {
    name: 'finishes the running round when suspended',
    given: {
      campaign: aCampaign({ suspend: true }),
      hub: aHubState({ current: aRoundState() }),
      pods: [aPod('a'), aPod('b'), aPod('c')],
    },
    wantPhase: 'Training',
    wantReason: 'RoundRunning',
    wantActions: ['applyCampaign'],
  },
  {
    name: 'cancels the first round when suspended while the hub is compiling',
    given: { campaign: aCampaign({ suspend: true }), hub: aHubState(), pods: [aPod('a')] },
    wantPhase: 'Suspended',
    wantReason: 'Suspended',
    wantActions: ['applyCampaign', 'deletePod'],
  },
  {
    name: 'starts no new round and deletes the pods when suspended',
    given: {
      campaign: aCampaign({ suspend: true }),
      hub: aHubState({ current: done(1) }),
      pods: [aPod('a')],
    },
    wantPhase: 'Suspended',
    wantReason: 'Suspended',
    wantActions: ['deletePod'],
  },
  {
    name: 'retries a round that missed its quorum',
    given: {
      hub: aHubState({ current: aRoundState({ phase: Phase.SHORT, received: 1 }) }),
      pods: ['a', 'b', 'c'].map((node) => aPod(node)),
    },
    wantPhase: 'Training',
    wantReason: 'RoundPlanned',
    wantActions: ['applyCampaign'],
  },
  {
    name: 'backs off exponentially after an attempt misses its quorum',
    given: {
      hub: aHubState({
        current: aRoundState({ phase: Phase.SHORT, attempt: 2, received: 1, closedUnixMs: T0 - 8 * SECOND }),
      }),
    },
    wantPhase: 'Waiting',
    wantReason: 'RetryingRound',
    wantActions: [],
  },
  {
    name: 'fails when all attempts are exhausted',
    given: {
      hub: aHubState({ current: aRoundState({ phase: Phase.SHORT, attempt: 3, received: 1 }) }),
      pods: [aPod('a')],
    },
    wantPhase: 'Failed',
    wantReason: 'Failed',
    wantActions: ['applyCampaign', 'deletePod'],
  },
  {
    name: 'fails when the training graph cannot be compiled',
    given: { hub: aHubState({ failureReason: 'TrainingNotPossible', failureMessage: 'no gradient' }) },
    wantPhase: 'Failed',
    wantReason: 'Failed',
    wantActions: [],
  },
  {
    name: 'fails at the active deadline',
    given: { campaign: aCampaign({ activeDeadlineSeconds: 10 }) },
    wantPhase: 'Failed',
    wantReason: 'Failed',
    wantActions: [],
  },
]

describe('decide() for a FederatedRound', () => {
  it.each(ROWS)('$name', ({ given, wantPhase, wantReason, wantActions }) => {
    const observed = anObservation(given)
    const { actions, status } = decide(observed)
    expect(status?.phase).toBe(wantPhase)
    expect(status?.conditions?.find((entry) => entry.type === 'Progressing')?.reason).toBe(wantReason)
    expect(kinds(actions)).toEqual(wantActions)
  })

  it.each(ROWS)('returns the same status on a repeated reconcile: $name', ({ given }) => {
    const observed = anObservation(given)
    const first = decide(observed).status
    const again = decide({
      ...observed,
      now: observed.now + 1000,
      campaign: { ...observed.campaign, status: first },
    }).status
    expect(again).toEqual(first)
  })

  it('stays Failed after the cause is removed', () => {
    const failed = decide(anObservation({ campaign: aCampaign({ activeDeadlineSeconds: 10 }) })).status
    const later = decide(
      anObservation({ campaign: aCampaign({}, { status: failed }), hub: aHubState({ current: done(1) }) }),
    )
    expect(later.status?.phase).toBe('Failed')
    expect(later.actions).toEqual([])
    expect(later.requeueAfterMs).toBeUndefined()
  })

  it.each(['TrainingNotPossible', 'MergeDiverged'])(
    "reports the hub's failure reason %s in the Failed condition",
    (failureReason) => {
      const hub = aHubState({ failureReason, failureMessage: 'failure details', current: done(1) })
      const { status } = decide(anObservation({ hub }))
      expect(status?.conditions?.find(({ type }) => type === 'Failed')).toMatchObject({
        status: 'True',
        reason: failureReason,
        message: 'failure details',
      })
    },
  )

  it('fails once startDeadlineSeconds have passed since waitingSince', () => {
    const short = { nodes: [aNode('a')], round: aCampaign({ startDeadlineSeconds: 100 }) }
    const first = decide(anObservation(short))
    expect(first.status?.waitingSince).toBe('2026-01-01T00:00:10Z')
    expect(first.requeueAfterMs).toBe(15 * SECOND)
    const waiting = aCampaign({ startDeadlineSeconds: 100 }, { status: first.status })
    const justBefore = decide(anObservation({ ...short, campaign: waiting, now: T0 + 109.5 * SECOND }))
    expect(justBefore.status?.phase).toBe('Waiting')
    expect(justBefore.requeueAfterMs).toBe(500)
    expect(decide(anObservation({ ...short, campaign: waiting, now: T0 + 110 * SECOND })).status?.phase).toBe(
      'Failed',
    )
  })

  it('keeps waitingSince while the hub is unreachable', () => {
    const first = decide(anObservation({ nodes: [aNode('a')] })).status
    const hub = { kind: 'unreachable', message: 'x' } as const
    const unreachable = decide(anObservation({ campaign: aCampaign({}, { status: first }), hub })).status
    expect(unreachable?.waitingSince).toBe(first?.waitingSince)
  })

  it('keeps the last known round history while the hub is unreachable', () => {
    const before = decide(anObservation({ hub: aHubState({ current: done(2), history: [done(1)] }) })).status
    const unreachable = decide(
      anObservation({
        campaign: aCampaign({}, { status: before }),
        hub: { kind: 'unreachable', message: 'x' },
      }),
    ).status
    expect(unreachable?.round).toBe(2)
    expect(unreachable?.history).toEqual(before?.history)
    expect(unreachable?.metric).toBe('0.500')
  })
})

describe('campaign that cannot continue', () => {
  const getFailedCondition = (observed: Observation) => condition(observed, 'Failed')

  it('fails instead of restarting when the hub has lost its data', () => {
    const status = decide(anObservation({ hub: aHubState({ current: done(2) }) })).status
    const observed = anObservation({ campaign: aCampaign({}, { status }), hub: aHubState({ known: false }) })
    expect(getFailedCondition(observed)).toMatchObject({ status: 'True', reason: 'HubDataLost' })
  })

  it('fails when its model was deleted and recreated', () => {
    const observed = anObservation({
      hub: aHubState({ modelUid: 'uid-of-the-first', current: aRoundState() }),
      pods: [aPod('a')],
    })
    expect(getFailedCondition(observed)).toMatchObject({ status: 'True', reason: 'ModelReplaced' })
    expect(kinds(decide(observed).actions)).toContain('deletePod')
  })

  it('deletes its pods when it ends, even if the model no longer exists', () => {
    const status = decide(anObservation({ campaign: aCampaign({ activeDeadlineSeconds: 10 }) })).status
    const observed = anObservation({
      campaign: aCampaign({}, { status }),
      model: undefined,
      pods: [aPod('a')],
      hub: aHubState(),
    })
    expect(kinds(decide(observed).actions)).toEqual(['deletePod'])
  })

  it('keeps its final status regardless of later changes to nodes, model or hub', () => {
    const ended = decide(
      anObservation({ campaign: aCampaign({ publish: 'Never' }), hub: aHubState({ current: done(3) }) }),
    ).status
    const later = anObservation({
      campaign: aCampaign({ publish: 'Never' }, { status: ended }),
      nodes: [],
      model: undefined,
      hub: aHubState({ known: false }),
    })
    expect(decide(later).status).toEqual(ended)
  })

  it('is Suspended rather than Waiting if suspended before its model exists', () => {
    const observed = anObservation({ campaign: aCampaign({ suspend: true }), model: undefined })
    expect(decide(observed).status?.phase).toBe('Suspended')
  })
})

describe('campaign plan', () => {
  it('includes the round and every training pod that may connect', () => {
    expect(plan(anObservation())).toMatchObject({
      uid: 'uid-round',
      modelUid: 'uid-model',
      participants: [{ node: 'a' }, { node: 'b' }, { node: 'c' }],
      round: {
        round: 1,
        attempt: 1,
        participants: ['a', 'b', 'c'],
        minimumUpdates: 2,
        deadlineSeconds: 60,
        rounds: 3,
        population: 3,
      },
      finished: false,
    })
  })

  it("keeps a running round's participants when nodes join or leave", () => {
    const current = aRoundState({ participants: ['a', 'b'] })
    const observed = anObservation({
      nodes: [aNode('b'), aNode('c'), aNode('d')],
      hub: aHubState({ current }),
      pods: [aPod('b')],
    })
    expect(plan(observed)?.round?.participants).toEqual(['a', 'b'])
  })

  it('samples `perRound` nodes deterministically, with a different sample in each round', () => {
    const names = Array.from({ length: 20 }, (_, index) => `n${String(index).padStart(2, '0')}`)
    const campaign = aCampaign({ participants: { profiles: ['gateway'], perRound: 5 }, rounds: 50 })
    const nodes = names.map((name) => aNode(name))
    const draws = Array.from({ length: 30 }, (_, index) => {
      const hub = index === 0 ? aHubState() : aHubState({ current: done(index) })
      return plan(anObservation({ campaign, nodes, hub }))?.round?.participants ?? []
    })
    expect(draws.every((draw) => draw.length === 5)).toBe(true)
    expect(new Set(draws.flat()).size).toBe(20)
    expect(plan(anObservation({ campaign, nodes: nodes.toReversed() }))?.round?.participants).toEqual(
      draws[0],
    )
  })

  it('uses the data set of the first listed profile that declares it', () => {
    const other = aProfile({
      name: 'other',
      spec: { nodeSelector: {}, datasets: [{ name: 'digits', hostPath: '/x/y.csv', labelColumns: ['l'] }] },
    })
    const campaign = aCampaign({ participants: { profiles: ['other', 'gateway'] } })
    const { actions } = decide(anObservation({ campaign, profiles: [aProfile(), other] }))
    expect(actions.find((action) => action.kind === 'createPod')).toMatchObject({
      pod: { dataset: { hostPath: '/x/y.csv' } },
    })
  })
})
