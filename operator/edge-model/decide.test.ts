import { describe, expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FINALIZER } from '#crds/common/names.ts'
import {
  AgentState,
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
} from '#federation/wire/generated/tributary.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { aNode, SECOND, T0 } from '#operator/testing/builders.ts'
import { IMPORTED } from '../testing/imported-source.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'
import { deriveEvents } from './status.ts'

const V1 = ModelVersion.fromPartial({ version: 1, digest: 'sha256:1', createdUnixMs: T0 })
const V2 = ModelVersion.fromPartial({
  version: 2,
  digest: 'sha256:2',
  parentDigest: 'sha256:1',
  createdUnixMs: T0,
  campaign: 'uid-round',
  round: 3,
  metrics: { loss: 0.3, accuracy: 0.9417 },
  participants: 4,
  samples: 100,
})

function aModel(
  changes: Partial<EdgeModel> = {},
  serving: object | 'nowhere' = { nodeSelector: { matchLabels: { site: 'north' } } },
): EdgeModel {
  return {
    namespace: 'city',
    name: 'digits',
    uid: 'uid-model',
    resourceVersion: '1',
    generation: 1,
    createdAt: T0,
    deleting: false,
    finalizers: [FINALIZER],
    spec: EdgeModelSpec.parse({
      source: { storageUri: 'configmap://digits/model.onnx' },
      ...(serving === 'nowhere' ? {} : { serving }),
    }),
    status: undefined,
    ...changes,
  }
}

function anObservation(
  state: Partial<ModelState> | 'silent',
  changes: Partial<Observation> = {},
): Observation {
  return {
    now: T0 + SECOND,
    model: aModel(),
    nodes: [aNode('a'), aNode('b'), aNode('elsewhere', { labels: {} })],
    campaigns: [],
    agentPods: { serving: new Map(), fetching: new Map() },
    hub:
      state === 'silent'
        ? { kind: 'unreachable', message: 'refused' }
        : { kind: 'known', state: ModelState.fromPartial({ source: IMPORTED, uid: 'uid-model', ...state }) },
    ...changes,
  }
}

const loaded = (node: string, version: ModelVersion) =>
  AgentState.fromPartial({ node, version: version.version, digest: version.digest, connected: true })

const UNTRAINED = {
  phase: Phase.READY,
  versions: [{ ...V1, untrained: 'has no scales' }],
  agents: [loaded('a', V1), loaded('b', V1)],
}

describe('decide() for an EdgeModel', () => {
  it('passes the checks of GitOps tools while it waits for its first campaign', () => {
    const conditions = decide(anObservation(UNTRAINED)).status?.conditions ?? []
    const holding = conditions.filter(({ status }) => status === 'True').map(({ type }) => type)
    expect(holding).toEqual(['Ready', 'Admitted', 'RolledOut', 'SourceImported'])
    expect(conditions[0]?.message).toContain('waits for its first campaign')
  })

  it.each([
    {
      name: 'is Admitting while the hub reads the model file',
      state: { phase: Phase.ADMITTING },
      want: 'Admitting Admitting',
    },
    {
      name: 'is Admitting when the hub has no record of the model',
      state: { phase: Phase.UNKNOWN },
      want: 'Admitting Admitting',
    },
    {
      name: 'is Refused when the hub rejects the model',
      state: { phase: Phase.REFUSED, reason: 'OperatorUnsupported', message: 'TopK' },
      want: 'Refused ModelRefused',
    },
    {
      name: 'waits when the model source is unreachable',
      state: { phase: Phase.UNREACHABLE, reason: 'NotFound' },
      want: 'Waiting SourceUnreachable',
    },
    { name: 'waits when the hub is unreachable', state: 'silent' as const, want: 'Waiting HubUnreachable' },
    {
      name: 'is Ready when every agent has loaded the latest version',
      state: { phase: Phase.READY, versions: [V2, V1], agents: [loaded('a', V2), loaded('b', V2)] },
      want: 'Ready AllAgentsUpdated',
    },
    {
      name: 'is Untrained while the agents have a version that answers no requests',
      state: UNTRAINED,
      want: 'Untrained AwaitingTraining',
    },
    {
      name: 'is RollingOut while an agent still has an older version',
      state: { phase: Phase.READY, versions: [V2, V1], agents: [loaded('a', V2), loaded('b', V1)] },
      want: 'RollingOut RollingOut',
    },
    {
      name: 'is RollingOut while an agent has never reported',
      state: { phase: Phase.READY, versions: [V1], agents: [loaded('a', V1)] },
      want: 'RollingOut RollingOut',
    },
    {
      name: 'is Degraded when an agent rejects the version',
      state: {
        phase: Phase.READY,
        versions: [V2],
        agents: [
          loaded('a', V2),
          { ...loaded('b', V1), failureReason: 'SignatureInvalid', failureMessage: 'x', failedVersion: 2 },
        ],
      },
      want: 'Degraded AgentsFailing',
    },
    {
      name: "ignores an agent's failure to load an older version",
      state: {
        phase: Phase.READY,
        versions: [V2],
        agents: [
          loaded('a', V2),
          { ...loaded('b', V1), failureReason: 'SignatureInvalid', failureMessage: 'x', failedVersion: 1 },
        ],
      },
      want: 'RollingOut RollingOut',
    },
    {
      name: 'compares loaded versions by digest, not just by number',
      state: {
        phase: Phase.READY,
        versions: [V2],
        agents: [loaded('a', V2), { ...loaded('b', V2), digest: 'sha256:other' }],
      },
      want: 'RollingOut RollingOut',
    },
  ])('$name', ({ state, want }) => {
    const { status } = decide(anObservation(state))
    const ready = status?.conditions?.find((condition) => condition.type === 'Ready')
    expect(`${status?.phase ?? ''} ${ready?.reason ?? ''}`).toBe(want)
  })

  it('reports NodeUnreachable for a disconnected agent on an unreachable node', () => {
    const nodes = [aNode('a'), aNode('b', { ready: 'Unknown' })]
    const agents = [loaded('a', V2), { ...loaded('b', V1), connected: false }]
    const { status } = decide(anObservation({ phase: Phase.READY, versions: [V2], agents }, { nodes }))
    expect(status?.agents).toEqual([
      {
        node: 'b',
        version: 1,
        reason: 'NodeUnreachable',
        message: 'the node has been unreachable since 2026-01-01T00:00:00Z; last seen serving version 1',
      },
    ])
    expect(status?.updated).toBe('1/2')
    expect(status?.conditions?.find((condition) => condition.type === 'RolledOut')?.reason).toBe(
      'NodesNotReady',
    )
  })

  it('sends the hub the sorted list of serving nodes', () => {
    const nodes = [aNode('b'), aNode('a'), aNode('elsewhere', { labels: {} })]
    const { actions } = decide(anObservation({ phase: Phase.READY, versions: [V1] }, { nodes }))
    expect(actions).toMatchObject([
      { kind: 'applyModel', plan: { uid: 'uid-model', servingNodes: ['a', 'b'] } },
    ])
  })

  it('is Ready without spec.serving', () => {
    const { status, requeueAfterMs } = decide(
      anObservation({ phase: Phase.READY, versions: [V1] }, { model: aModel({}, 'nowhere') }),
    )
    expect(status).toMatchObject({ phase: 'Ready', latestVersion: 'v1', updated: '0/0' })
    expect(requeueAfterMs).toBeUndefined()
  })

  it('shows no metric for a refit, also after its campaign is deleted', () => {
    const state = { phase: Phase.READY, versions: [V2, V1], agents: [] }
    const { status } = decide(anObservation(state, { refits: [V2.campaign] }))
    const later = decide(anObservation(state, { model: { ...aModel(), status } })).status ?? status
    expect([status?.latestVersion, status?.metric, later?.metric]).toEqual(['v2', undefined, undefined])
  })

  it('reports the latest version and its metric in the status', () => {
    const { status } = decide(anObservation({ phase: Phase.READY, versions: [V2, V1], agents: [] }))
    expect(status).toMatchObject({ latestVersion: 'v2', metric: '0.942', updated: '0/2' })
    expect(status?.versions?.[0]).toMatchObject({ version: 2, parentDigest: 'sha256:1', participants: 4 })
    expect(status?.versions?.[1]).toEqual({
      version: 1,
      digest: 'sha256:1',
      createdAt: '2026-01-01T00:00:00Z',
    })
  })

  it('keeps the last known status while the hub is unreachable', () => {
    const before = decide(
      anObservation({ phase: Phase.READY, versions: [V2, V1], agents: [loaded('a', V2), loaded('b', V2)] }),
    ).status
    const unreachable = decide(anObservation('silent', { model: aModel({ status: before }) })).status
    expect(unreachable).toMatchObject({ latestVersion: 'v2', updated: '2/2', phase: 'Waiting' })
  })

  it('returns the same status when nothing has changed', () => {
    const observed = anObservation({ phase: Phase.READY, versions: [V2, V1], agents: [loaded('a', V1)] })
    const first = decide(observed).status
    expect(
      decide({ ...observed, now: observed.now + 60 * SECOND, model: aModel({ status: first }) }).status,
    ).toEqual(first)
  })

  it("deletes the model's data from the hub before removing the finalizer", () => {
    const { actions, status } = decide(anObservation({}, { model: aModel({ deleting: true }) }))
    expect(actions.map((action) => action.kind)).toEqual(['deleteModel', 'removeFinalizer'])
    expect(status).toBeUndefined()
  })
})

describe('EdgeModel events', () => {
  it('emits publish, admission and rollout events once each', () => {
    const admitting = decide(anObservation({ phase: Phase.ADMITTING })).status
    const ready = decide(
      anObservation(
        { phase: Phase.READY, versions: [V1], agents: [loaded('a', V1), loaded('b', V1)] },
        { model: aModel({ status: admitting }) },
      ),
    ).status
    if (!ready) throw new Error('no status')
    expect(deriveEvents(admitting, ready).map((event) => event.reason)).toEqual([
      'VersionPublished',
      'Admitted',
      'AllAgentsUpdated',
    ])
    expect(deriveEvents(ready, ready)).toEqual([])
  })

  it('emits a warning for a rejected model', () => {
    const refused = decide(
      anObservation({ phase: Phase.REFUSED, reason: 'OperatorUnsupported', message: 'TopK' }),
    ).status
    if (!refused) throw new Error('no status')
    expect(deriveEvents(undefined, refused)).toEqual([
      { type: 'Warning', reason: 'ModelRefused', note: 'OperatorUnsupported: TopK' },
    ])
  })
})

describe('the condition FitsMemory of an EdgeModel', () => {
  const MIB = 2 ** 20
  const large = { ...V1, size: 100 * MIB }
  const served = { phase: Phase.READY, versions: [large], agents: [loaded('a', large), loaded('b', large)] }
  const find = ({ status }: ReturnType<typeof decide>) =>
    status?.conditions?.find(({ type }) => type === 'FitsMemory')

  it.each([
    { name: 'the version fits', state: { ...served, versions: [{ ...V1, size: 82 * MIB }] }, changes: {} },
    { name: 'agents have more memory', state: served, changes: { agentLimitBytes: 1024 * MIB } },
    { name: 'the model is not served', state: served, changes: { model: aModel({}, 'nowhere') } },
  ])('is absent if $name', ({ state, changes }) => {
    expect(find(decide(anObservation(state, changes)))).toBeUndefined()
  })

  it('warns without a campaign, leaves the model ready, and outlasts an outage of the hub', () => {
    const decision = decide(anObservation(served))
    const { status = {} } = decision
    expect(status.phase).toBe('Ready')
    expect(find(decision)).toMatchObject({ status: 'False', reason: 'AgentMemoryLow' })
    expect(find(decision)?.message).toMatch(/about 640Mi .* of 100Mi.* is 512Mi: raise it$/)
    expect(deriveEvents(undefined, status)).toContainEqual(
      expect.objectContaining({ type: 'Warning', reason: 'AgentMemoryLow' }),
    )
    expect(find(decide(anObservation('silent', { model: aModel({ status }) })))).toEqual(find(decision))
  })
})

it.each([
  [{ a: '0.5.0', b: '', elsewhere: '0.5.0' }, { releases: { a: '0.5.0', b: '' } }],
  [{ elsewhere: '0.5.0' }, undefined],
])('plans the old agents %j as %j', (old, agentImages) => {
  const { actions } = decide(anObservation({}, { oldAgents: new Map(Object.entries(old)) }))
  const plans = actions.flatMap((action) => (action.kind === 'applyModel' ? action.plan : []))
  expect(plans.map((plan) => plan.agentImages)).toEqual([agentImages])
})
