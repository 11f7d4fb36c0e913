// Tests how the status reports agents that are disconnected or not running.
import { describe, expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import {
  AgentState,
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
} from '#federation/wire/generated/tributary.ts'
import { formatTimestamp } from '../runtime/conditions.ts'
import type { AgentPods } from '../runtime/system-pods.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { aNode, aPod, SECOND, T0 } from '#operator/testing/builders.ts'
import { computeKstatus } from '#operator/testing/kstatus.ts'
import { IMPORTED } from '../testing/imported-source.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'

const MINUTE = 60 * SECOND
const V2 = ModelVersion.fromPartial({ version: 2, digest: 'sha256:2', createdUnixMs: T0 })

const model: EdgeModel = {
  namespace: 'city',
  name: 'digits',
  uid: 'uid-model',
  resourceVersion: '1',
  generation: 1,
  createdAt: T0,
  deleting: false,
  finalizers: [],
  status: undefined,
  spec: EdgeModelSpec.parse({
    source: { storageUri: 'configmap://digits/model.onnx' },
    serving: { nodeSelector: { matchLabels: { site: 'north' } } },
  }),
}

const NONE: AgentPods = { serving: new Map(), fetching: new Map() }

const connectedAgent = (node: string) =>
  AgentState.fromPartial({ node, version: 2, digest: 'sha256:2', connected: true })
const disconnectedAgent = (node: string, changes: Partial<AgentState> = {}): AgentState => ({
  ...connectedAgent(node),
  connected: false,
  silentSinceUnixMs: T0,
  ...changes,
})

/** Runs decide ten minutes after T0, with nodes a and b. */
function summarize(agents: AgentState[], changes: Partial<Observation> = {}) {
  const state = ModelState.fromPartial({
    source: IMPORTED,
    uid: 'uid-model',
    phase: Phase.READY,
    versions: [V2],
    agents,
  })
  const observed: Observation = {
    now: T0 + 10 * MINUTE,
    model,
    nodes: [aNode('a'), aNode('b')],
    campaigns: [],
    agentPods: NONE,
    hub: { kind: 'known', state },
    ...changes,
  }
  const { status, requeueAfterMs } = decide(observed)
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  return {
    row: `${status?.phase ?? ''} ${status?.updated ?? ''} ${ready?.status ?? ''} ${ready?.reason ?? ''}`,
    message: ready?.message,
    agents: status?.agents?.map(({ node, reason, message }) => `${node} ${reason}: ${message}`),
    unlistedAgents: status?.unlistedAgents,
    looksAgain: requeueAfterMs !== undefined,
  }
}

describe('disconnected agent', () => {
  it('no longer counts as serving after the grace period, even if its node is Ready', () => {
    expect(summarize([connectedAgent('a'), disconnectedAgent('b')])).toEqual({
      row: 'NotConnected 1/2 Unknown AgentsNotConnected',
      message: '1 of 2 agents serve version 2; the others are not connected to the hub, see status.agents',
      agents: [
        'b NotConnected: the agent has been disconnected from the hub since 2026-01-01T00:00:00Z; last seen serving version 2',
      ],
      looksAgain: true,
    })
  })

  it('is reported as NotConnected, even if it reported another failure earlier', () => {
    const failure = { failureReason: 'DownloadFailed', failureMessage: '401', failedVersion: 2 }
    const { row, agents } = summarize([
      connectedAgent('a'),
      disconnectedAgent('b', { version: 1, digest: 'sha256:1', ...failure }),
    ])
    expect(row).toBe('NotConnected 1/2 False AgentsNotConnected')
    expect(agents).toEqual([
      'b NotConnected: the agent has been disconnected from the hub since 2026-01-01T00:00:00Z; last reported DownloadFailed: 401',
    ])
  })

  it('counts as serving for a two-minute grace period and causes a later reconcile', () => {
    const now = T0 + MINUTE
    expect(summarize([connectedAgent('a'), disconnectedAgent('b')], { now })).toMatchObject({
      row: 'Ready 2/2 True AllAgentsUpdated',
      looksAgain: true,
    })
    expect(summarize([connectedAgent('a'), connectedAgent('b')])).toMatchObject({ looksAgain: false })
  })
})

it.each([
  [V2, 'Ready 2/2 True AllAgentsUpdated'],
  [{ version: 1, digest: 'sha256:1' }, 'AgentsFailing'],
])('lists an agent that is too old, whichever version it serves: %j', ({ version, digest }, row) => {
  const failure = { failureReason: 'ReleaseTooOld', failureMessage: 'too old' }
  const found = summarize([connectedAgent('a'), { ...connectedAgent('b'), version, digest, ...failure }])
  expect(found.row).toContain(row)
  expect(found.agents).toEqual([expect.stringContaining('b ReleaseTooOld: too old')])
})

it('keeps a model Ready whose selector matches no node, and says that nothing serves it', () => {
  expect(summarize([], { nodes: [] })).toMatchObject({
    row: 'Ready 0/0 True AllAgentsUpdated',
    message: 'spec.serving selects no node, so no agent serves version 2',
  })
})

describe('offline node', () => {
  const nodes = [aNode('a'), aNode('b', { ready: 'Unknown' })]

  it('keeps the model Ready if the offline node had loaded the version', () => {
    expect(summarize([connectedAgent('a'), disconnectedAgent('b')], { nodes })).toMatchObject({
      row: 'Ready 1/2 True AllAgentsUpdated',
      message: '1 of 2 agents serve version 2; the other nodes have loaded it and are offline',
      agents: [
        'b NodeUnreachable: the node has been unreachable since 2026-01-01T00:00:00Z; last seen serving version 2',
      ],
    })
  })

  it('keeps the model Ready even if all nodes are offline', () => {
    const all = nodes.map((node) => ({ ...node, ready: 'Unknown' as const }))
    expect(summarize([disconnectedAgent('a'), disconnectedAgent('b')], { nodes: all })).toMatchObject({
      row: 'Ready 0/2 True AllAgentsUpdated',
      message: '0 of 2 agents serve version 2; all nodes have loaded it and are offline',
    })
  })

  it('gives the agent two minutes to reconnect after the node becomes Ready', () => {
    const back = (minutesAgo: number) => ({
      nodes: [aNode('a'), aNode('b', { readySince: formatTimestamp(T0 + (10 - minutesAgo) * MINUTE) })],
    })
    const agents = [connectedAgent('a'), disconnectedAgent('b')]
    expect(summarize(agents, back(1))).toMatchObject({
      row: 'Ready 2/2 True AllAgentsUpdated',
      looksAgain: true,
    })
    expect(summarize(agents, back(2)).row).toBe('NotConnected 1/2 Unknown AgentsNotConnected')
  })

  it('counts an unreachable node as serving while its agent is connected to the hub', () => {
    expect(summarize([connectedAgent('a'), connectedAgent('b')], { nodes }).row).toBe(
      'Ready 2/2 True AllAgentsUpdated',
    )
  })
})

describe('agent pod that is not running', () => {
  it("is reported with the pod's failure reason, even while the node's fetcher is connected", () => {
    const pod = aPod('b', { name: 'tributary-agent-x', reason: 'CrashLoopBackOff', message: 'exit code 137' })
    expect(
      summarize([connectedAgent('a'), connectedAgent('b')], {
        agentPods: { ...NONE, serving: new Map([['b', pod]]) },
      }),
    ).toMatchObject({
      row: 'Degraded 1/2 False AgentsFailing',
      agents: ['b CrashLoopBackOff: agent pod tributary-agent-x is not running: exit code 137'],
    })
  })

  it.each([
    { version: 2, row: 'Ready 2/2 True AllAgentsUpdated', reason: 'AgentUpdateBlocked' },
    { version: 0, row: 'Degraded 1/2 False AgentsFailing', reason: 'CrashLoopBackOff' },
  ])('is $reason in a surge, if the node reports version $version', ({ version, row, reason }) => {
    const pods = new Map([['b', aPod('b', { name: 'x', reason: 'CrashLoopBackOff', message: 'no' })]])
    const agents = [connectedAgent('a'), { ...connectedAgent('b'), version }]
    expect(summarize(agents, { agentPods: { ...NONE, serving: pods, surging: pods } })).toMatchObject({
      row,
      agents: [`b ${reason}: agent pod x is not running: no`],
    })
  })
})

describe('fetcher pod that is not running', () => {
  it('is reported only if the agent is also disconnected', () => {
    const pod = aPod('b', { name: 'tributary-agent-fetcher-x', reason: 'ImagePullBackOff' })
    const agentPods = { ...NONE, fetching: new Map([['b', pod]]) }
    expect(summarize([connectedAgent('a'), connectedAgent('b')], { agentPods }).row).toBe(
      'Ready 2/2 True AllAgentsUpdated',
    )
    expect(summarize([connectedAgent('a'), disconnectedAgent('b')], { agentPods }).agents).toEqual([
      'b NotConnected: the agent has been disconnected from the hub since 2026-01-01T00:00:00Z; fetcher pod tributary-agent-fetcher-x is not running: ImagePullBackOff',
    ])
  })
})

describe('changed keys', () => {
  it('stop an agent from counting at once if its fetcher cannot reconnect', () => {
    const pod = aPod('b', { reason: 'KeysChanged', message: 'delete the pod' })
    const changes = { now: T0, agentPods: { ...NONE, fetching: new Map([['b', pod]]) } }
    expect(summarize([connectedAgent('a'), disconnectedAgent('b')], changes)).toMatchObject({
      row: 'Degraded 1/2 False AgentsFailing',
      agents: ['b KeysChanged: delete the pod'],
    })
    expect(summarize([connectedAgent('a'), connectedAgent('b')], changes).row).toBe(
      'Ready 2/2 True AllAgentsUpdated',
    )
  })

  it('remove the last count of agents, which an ordinary outage of the hub keeps', () => {
    const served = { ...model, status: { updated: '2/2' } }
    const hub = { kind: 'unreachable', message: 'away' } as const
    expect(summarize([], { model: served, hub }).row).toBe('Waiting 2/2 Unknown HubUnreachable')
    expect(summarize([], { model: served, hub: { ...hub, isUntrusted: true } }).row).toBe(
      'Waiting  Unknown HubUnreachable',
    )
  })
})

describe('many failing agents', () => {
  it('lists 50 agents in the status and reports a count per reason for the rest', () => {
    const names = Array.from({ length: 100 }, (_, i) => `node-${100 + i}`)
    const failure = { failureReason: 'ModelNotLoadable', failureMessage: 'x', failedVersion: 2 }
    const agents = names.map((node, i) =>
      i < 90
        ? { ...connectedAgent(node), version: 1, digest: 'sha256:1', ...failure }
        : disconnectedAgent(node, { version: 1 }),
    )
    const {
      message,
      agents: listed,
      unlistedAgents,
    } = summarize(agents, { nodes: names.map((name) => aNode(name)) })
    expect(listed).toHaveLength(50)
    expect(unlistedAgents).toEqual({ ModelNotLoadable: 40, NotConnected: 10 })
    expect(message).toBe(
      '0 of 100 agents have loaded version 2; see status.agents for the failures; 50 not in status.agents: 40 ' +
        'ModelNotLoadable, 10 NotConnected',
    )
  })

  it('lists a failure before the many agents that are only disconnected', () => {
    const names = Array.from({ length: 60 }, (_, i) => `node-${100 + i}`)
    const failure = { failureReason: 'ModelUnusable', failureMessage: 'x', failedVersion: 2 }
    const agents = [
      ...names.map((node) => disconnectedAgent(node, { version: 1 })),
      { ...connectedAgent('z'), version: 1, ...failure },
    ]
    const { unlistedAgents } = summarize(agents, { nodes: [...names, 'z'].map((name) => aNode(name)) })
    expect(unlistedAgents).toEqual({ NotConnected: 11 })
  })
})

it.each([
  [1, 'NotLoadedYet'],
  [2, 'NoAgent'],
  [undefined, 'NoAgent'],
])(
  "reports a second node without a report, if the hub's plan has %s nodes, as %s",
  (servingNodeCount, reason) => {
    const agents = [connectedAgent('a')]
    const state = ModelState.fromPartial({ phase: Phase.READY, versions: [V2], agents, servingNodeCount })
    expect(summarize([], { hub: { kind: 'known', state } }).agents).toEqual([
      expect.stringContaining(`b ${reason}:`),
    ])
  },
)

describe('kstatus', () => {
  it.each([
    { name: 'a rejected model', phase: Phase.REFUSED, want: 'Failed' },
    { name: 'a model that is being read', phase: Phase.ADMITTING, want: 'InProgress' },
    { name: 'an unreachable source', phase: Phase.UNREACHABLE, want: 'InProgress' },
    { name: 'a model that is served', phase: Phase.READY, want: 'Current' },
  ])('classifies an agent (case: $name, expected: $want)', ({ phase, want }) => {
    const state = ModelState.fromPartial({ phase, versions: [V2], agents: [connectedAgent('a')] })
    const { status } = decide({
      now: T0,
      model,
      nodes: [aNode('a')],
      campaigns: [],
      agentPods: NONE,
      hub: { kind: 'known', state },
    })
    expect(computeKstatus({ ...model, status })).toBe(want)
  })
})
