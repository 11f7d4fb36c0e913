// Tests the rollout plan sent to the hub and the rollout progress shown in the status.
import { describe, expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import {
  AgentState,
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
  RolloutState,
} from '#federation/wire/generated/tributary.ts'
import { hashRollout } from '#federation/rollout-digest.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { aNode, SECOND, T0 } from '#operator/testing/builders.ts'
import { computeKstatus } from '#operator/testing/kstatus.ts'
import { IMPORTED } from '../testing/imported-source.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'
import { deriveEvents } from './status.ts'

const [V4, V5] = [4, 5].map((version) =>
  ModelVersion.fromPartial({
    version,
    digest: `sha256:${version}`,
    createdUnixMs: T0,
    metrics: { accuracy: version / 10 },
  }),
) as [ModelVersion, ModelVersion]

const CANARY = { matchLabels: { canary: 'yes' } }
const STEPS = [{ nodes: 1, nodeSelector: CANARY }, { nodes: '50%' }]
const EDGE = { site: 'north' }
const HELD = { site: 'north', 'tributary.dev/hold': '' }

const modelWith = (rollout: object | undefined, changes: Partial<EdgeModel> = {}): EdgeModel => ({
  namespace: 'city',
  name: 'digits',
  uid: 'uid-model',
  resourceVersion: '1',
  generation: 1,
  createdAt: T0,
  deleting: false,
  finalizers: [],
  status: { observedGeneration: 1 },
  spec: EdgeModelSpec.parse({
    source: { storageUri: 'configmap://digits/model.onnx' },
    serving: { nodeSelector: { matchLabels: EDGE } },
    ...(rollout && { rollout }),
  }),
  ...changes,
})

const agent = (node: string, version: ModelVersion, changes: Partial<AgentState> = {}) =>
  AgentState.fromPartial({
    node,
    version: version.version,
    digest: version.digest,
    connected: true,
    ...changes,
  })

const MEASURING = {
  stable: 4,
  candidate: 5,
  step: 2,
  steps: 2,
  chosen: 2,
  updated: 4,
  stepSinceUnixMs: T0,
  reason: 'Measuring',
  message: 'two gates have not decided',
}

/** Observes nodes a to d, where a and b serve version 5. */
function anObservation(
  rollout: Partial<RolloutState> | undefined,
  changes: Partial<Observation> = {},
): Observation {
  const agents = [agent('a', V5), agent('b', V5), agent('c', V4), agent('d', V4)]
  const state = ModelState.fromPartial({
    source: IMPORTED,
    uid: 'uid-model',
    phase: Phase.READY,
    versions: [V5, V4],
    agents,
    ...(rollout && { rollout: RolloutState.fromPartial(rollout) }),
  })
  return {
    now: T0 + SECOND,
    model: modelWith({ steps: STEPS }),
    hub: { kind: 'known', state },
    nodes: ['a', 'b', 'c', 'd'].map((name) => aNode(name)),
    campaigns: [],
    agentPods: { serving: new Map(), fetching: new Map() },
    ...changes,
  }
}

function summarize(observed: Observation) {
  const { status, requeueAfterMs } = decide(observed)
  const condition = (type: string) => status?.conditions?.find((each) => each.type === type)
  const [ready, rolledOut, gates] = ['Ready', 'RolledOut', 'GatesPassed'].map(condition)
  const { latestVersion = '', phase = '', updated = '', metric = '', rollout } = status ?? {}
  return {
    row: [latestVersion, phase, updated, metric, rollout?.step ?? '', ready?.reason].join(' '),
    ready: ready?.status,
    rolledOut: `${rolledOut?.status ?? ''} ${rolledOut?.reason ?? ''}: ${rolledOut?.message ?? ''}`,
    gates: gates && `${gates.status} ${gates.reason}: ${gates.message}`,
    agents: status?.agents?.map(({ node, reason, message }) => `${node} ${reason}: ${message}`),
    looksAgain: requeueAfterMs !== undefined,
  }
}

const getPlan = (observed: Observation) =>
  decide(observed).actions.flatMap((action) => (action.kind === 'applyModel' ? [action.plan] : []))[0]

describe('rollout plan', () => {
  it('includes spec.rollout, the nodes that each step selects, and the held nodes', () => {
    const nodes = [
      aNode('a', { labels: { ...EDGE, canary: 'yes' } }),
      aNode('b', { labels: HELD }),
      aNode('c', { labels: { ...EDGE, 'tributary.dev/hold': 'false' } }),
      aNode('elsewhere', { labels: { canary: 'yes', 'tributary.dev/hold': 'yes' } }),
    ]
    const observed = anObservation(MEASURING, { nodes })
    expect(getPlan(observed)?.rollout).toEqual({
      rollout: JSON.stringify(observed.model.spec.rollout),
      steps: [{ step: 0, nodes: ['a'] }],
      heldNodes: ['b'],
    })
  })

  it('is omitted for a model without spec.rollout', () => {
    const nodes = [aNode('a', { labels: HELD })]
    expect(
      Object.keys(getPlan(anObservation(undefined, { model: modelWith(undefined), nodes })) ?? {}),
    ).toEqual([
      'uid',
      'namespace',
      'name',
      'createdUnixMs',
      'storageUri',
      'digest',
      'servingNodes',
      'data',
      'history',
    ])
  })
})

describe('staged rollout status', () => {
  it('shows the candidate version, the step and the number of updated nodes', () => {
    expect(summarize(anObservation(MEASURING))).toEqual({
      row: 'v5 RollingOut 2/4 0.500 2/2 Measuring',
      ready: 'False',
      rolledOut: 'False Measuring: two gates have not decided',
      gates: undefined,
      agents: [],
      looksAgain: true,
    })
  })

  it.each([
    ['RollingOut', 'RollingOut'],
    ['AwaitingPin', 'RollingOut'],
    ['Paused', 'Paused'],
    ['RollingBack', 'RollingBack'],
    ['VersionNotFound', 'Waiting'],
    ['DiskFull', 'Waiting'],
    ['AReasonOfALaterHub', 'RollingOut'],
  ])('maps hub reason %s to phase %s and reports the model as not Ready', (reason, phase) => {
    const { row, ready } = summarize(anObservation({ ...MEASURING, reason }))
    expect({ phase: row.split(' ')[1], ready }).toEqual({ phase, ready: 'False' })
  })

  it.each([
    { reason: 'AllAgentsUpdated', rollout: { stable: 5 }, row: 'v5 Ready 2/4 0.500  AllAgentsUpdated' },
    { reason: 'Pinned', rollout: { stable: 4 }, row: 'v4 Ready 2/4 0.400  Pinned' },
    {
      reason: 'RolledBack',
      rollout: { stable: 4, refused: [5] },
      row: 'v4 RolledBack 2/4 0.400  RolledBack',
    },
  ])('is Ready and stops polling when the hub reports $reason', ({ reason, rollout, row }) => {
    expect(summarize(anObservation({ ...rollout, reason }))).toMatchObject({
      row,
      ready: 'True',
      looksAgain: false,
    })
  })

  const silent = { connected: false, silentSinceUnixMs: T0 - 600 * SECOND }
  it.each([
    { reason: 'RolledBack', agents: [], want: 'Unknown' },
    { reason: 'RolledBack', agents: [agent('a', V5, silent)], want: 'Unknown' },
    { reason: 'AllAgentsUpdated', agents: [agent('offline', V4, silent)], want: 'Unknown' },
    { reason: 'AllAgentsUpdated', agents: [agent('a', V4)], want: 'True' },
  ])(
    'has Ready $want after $reason if Ready nodes lack a connected agent (%#)',
    ({ reason, agents, want }) => {
      const nodes = [aNode('a'), aNode('b'), aNode('offline', { ready: 'Unknown' })]
      const observed = anObservation({ stable: 4, reason }, { nodes, now: T0 + 600 * SECOND })
      if (observed.hub.kind === 'known') observed.hub.state.agents = agents
      expect(summarize(observed).ready).toBe(want)
    },
  )

  it('reports how many nodes are on hold, which ones, and why', () => {
    const observed = anObservation(MEASURING, {
      nodes: ['a', 'b', 'c', 'd'].map((name) => aNode(name, { labels: name === 'd' ? HELD : EDGE })),
    })
    if (observed.hub.kind === 'known') {
      observed.hub.state.agents = [
        agent('a', V5, { heldSinceUnixMs: T0 }),
        agent('b', V5),
        agent('c', V4, { heldSinceUnixMs: T0 }),
        agent('d', V4),
      ]
    }
    expect(summarize(observed).agents).toEqual([
      'c Held: held by a local override since 2026-01-01T00:00:00Z; serving version 4',
      'd Held: held by the label tributary.dev/hold; serving version 4',
    ])
    expect(decide(observed).status?.rollout?.heldNodes).toBe(3)
  })

  it('lists agents that fail to load the candidate or serve an unexpected version', () => {
    const observed = anObservation(MEASURING)
    if (observed.hub.kind === 'known') {
      const failure = { failureReason: 'ModelNotLoadable', failureMessage: 'x', failedVersion: 5 }
      observed.hub.state.agents = [
        agent('a', V5),
        agent('b', V4, failure),
        agent('c', V4),
        agent('d', { ...V4, version: 3 }),
      ]
    }
    expect(summarize(observed).agents).toEqual([
      'b ModelNotLoadable: x',
      'd NotLoadedYet: has loaded version 3; waiting for version 5',
    ])
  })

  it('rebuilds the same status after it was wiped', () => {
    const observed = anObservation({ ...MEASURING, gates: [aGate('Passed')] })
    const before = decide(observed).status
    const wiped = { ...observed, model: modelWith({ steps: STEPS }, { status: { observedGeneration: -1 } }) }
    expect(decide(wiped).status).toEqual(before)
  })
})

const aGate = (verdict: string, total = 100, metric = 'errorRate') => ({
  metric,
  verdict,
  total,
  low: 0.012345,
  high: 0.0456789,
})

describe('rollout gates', () => {
  it.each([
    {
      gates: [aGate('Passed'), aGate('Passed', 9, 'accuracy')],
      says: 'True GatesPassed: passed: errorRate, accuracy',
    },
    {
      gates: [aGate('Undecided'), aGate('Failed', 9, 'accuracy')],
      says: 'False GateFailed: threshold violated for accuracy',
    },
    {
      gates: [aGate('Undecided'), aGate('Undecided', 0, 'accuracy')],
      says: 'Unknown NoMeasurements: no measurements recorded for accuracy',
    },
    {
      gates: [aGate('Undecided'), aGate('Passed', 9, 'accuracy')],
      says: 'Unknown NotEnoughData: too few predictions to evaluate errorRate',
    },
  ])('sets the GatesPassed condition to $says', ({ gates, says }) => {
    expect(summarize(anObservation({ ...MEASURING, gates })).gates).toBe(says)
  })

  it('rounds gate values so that small changes do not alter the status', () => {
    const statusWith = (low: number) =>
      decide(anObservation({ ...MEASURING, gates: [{ ...aGate('Passed', low * 1e6), low }] })).status
    expect(statusWith(0.012345)?.rollout?.gates).toEqual([
      { metric: 'errorRate', verdict: 'Passed', low: 0.012, high: 0.046, count: 12_300 },
    ])
    expect(statusWith(0.01234)).toEqual(statusWith(0.012345))
  })
})

describe('hub that reports no rollout state', () => {
  it('is asked again until it has the plan', () => {
    const fresh = modelWith({ steps: STEPS }, { generation: 2 })
    expect(summarize(anObservation(undefined, { model: fresh }))).toMatchObject({
      row: 'v5 RollingOut 2/4 0.500  RollingOut',
      looksAgain: true,
    })
  })
})

it('keeps the status unchanged until a restarted hub has evaluated the fleet', () => {
  const before = decide(anObservation(MEASURING)).status
  const observed = anObservation({}, { model: modelWith({ steps: STEPS }, { status: before }) })
  expect(decide(observed)).toMatchObject({ status: before, requeueAfterMs: 15_000 })
})

it('emits an event when user action is needed, and a warning when a rollout fails', () => {
  const events = (reason: string) => {
    const [before, after] = [MEASURING, { ...MEASURING, reason, message: 'why' }].map(
      (rollout) => decide(anObservation(rollout)).status,
    )
    return deriveEvents(before, after ?? {}).map(
      ({ type, reason: eventReason, note }) => `${type} ${eventReason}: ${note}`,
    )
  }
  expect(events('Soaking')).toEqual([])
  expect(events('AwaitingPin')).toEqual(['Normal AwaitingPin: why'])
  expect(events('RollingBack')).toEqual(['Warning RollingBack: why'])
  expect(events('DiskFull')).toEqual(['Warning DiskFull: why'])
})

it.each([
  ['Measuring', 'InProgress'],
  ['VersionNotFound', 'Failed'],
  ['RolledBack', 'Current'],
])('kstatus classifies a rollout with reason %s as %s', (reason, want) => {
  const observed = anObservation({ ...MEASURING, reason })
  expect(computeKstatus({ ...observed.model, status: decide(observed).status })).toBe(want)
})

describe('spec.rollout requests', () => {
  const model = modelWith({ steps: STEPS, abort: { version: 5 } })
  const specDigest = hashRollout(JSON.stringify(model.spec.rollout))

  it('sets specPending until the hub has evaluated the request', () => {
    const isPending = (digest: string) =>
      decide(anObservation({ ...MEASURING, specDigest: digest }, { model })).status?.rollout?.specPending
    expect(['earlier', specDigest].map(isPending)).toEqual([true, undefined])
  })

  it("appends the hub's warning to the condition if the request has no effect", () => {
    const observed = anObservation({ ...MEASURING, specDigest, warnings: ['no such version'] }, { model })
    expect(summarize(observed).rolledOut).toBe('False Measuring: two gates have not decided; no such version')
  })
})

it('keeps reporting why a version was rejected after the next rollout starts', () => {
  const lastRejection = 'version 3 failed accuracy on a'
  const before = decide(anObservation(MEASURING)).status
  const after = decide(anObservation({ ...MEASURING, refused: [3], lastRejection })).status!
  expect(after.rollout).toMatchObject({ candidateVersion: 5, lastRejection })
  expect(deriveEvents(before, after)).toEqual([
    { type: 'Warning', reason: 'VersionRejected', note: lastRejection },
  ])
  expect(deriveEvents(after, after)).toEqual([])
})
