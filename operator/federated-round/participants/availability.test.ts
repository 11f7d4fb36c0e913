// Tests which nodes are selected for a round, and how excluded nodes are reported.
import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { EXIT_REPLACE_POD } from '#federation/wire/protocol.ts'
import type { ContainerStatus, Pod } from '#operator/kube/resources.ts'
import type { NodeView, PodView } from '#operator/runtime/types.ts'
import { toTrainingPodView } from '#operator/runtime/views.ts'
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
import { decide } from '../decide.ts'
import type { Observation } from '../types.ts'

interface Given {
  node?: Partial<NodeView>
  pod?: Partial<PodView>
  connected?: boolean
  template?: object
}

/** Round 1 is done; node a has the given state, and nodes b and c are healthy. */
function observe({ node, pod, connected = false, template = {} }: Given): Observation {
  return anObservation({
    campaign: aCampaign({ template, completion: { minUpdates: 3 } }),
    nodes: [aNode('a', node), aNode('b'), aNode('c')],
    pods: [...(pod ? [aPod('a', pod)] : []), aPod('b'), aPod('c')],
    hub: aHubState({
      current: aRoundState({ phase: Phase.DONE, closedUnixMs: T0 }),
      participants: ['a', 'b', 'c'].map((name) =>
        aParticipant(name, { connected: name !== 'a' || connected, updateAccepted: true }),
      ),
    }),
  })
}

const tainted = { taints: [{ key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' }] }
const pending: Partial<PodView> = { phase: 'Pending', isBound: false }
const noMemory = { ...pending, reason: 'Unschedulable', message: 'Insufficient memory' }

describe('node availability', () => {
  it.each<{ name: string; given: Given; why?: string }>([
    { name: 'that is Ready', given: {} },
    {
      name: 'that is not Ready, whose pod is connected',
      given: { node: { ready: 'Unknown' }, pod: {}, connected: true },
    },
    {
      name: 'that is not Ready, whose pod is not connected',
      given: { node: { ready: 'Unknown' }, pod: {} },
      why: 'NodeUnreachable',
    },
    {
      name: 'that is not Ready, without a pod',
      given: { node: { ready: 'False' }, connected: true },
      why: 'NodeNotReady',
    },
    {
      name: 'that is not Ready, whose pod is terminating',
      given: { node: { ready: 'False' }, pod: { deleting: true }, connected: true },
      why: 'NodeNotReady',
    },
    { name: 'with a taint', given: { node: tainted }, why: 'NodeNotReady' },
    {
      name: 'with a taint and a pending pod',
      given: { node: tainted, pod: pending },
      why: 'NodeNotReady',
    },
    { name: 'that was tainted after its pod was bound', given: { node: tainted, pod: {} } },
    {
      name: 'with a taint that is tolerated',
      given: { node: tainted, template: { tolerations: [{ operator: 'Exists' }] } },
    },
    {
      name: 'that runs Windows',
      given: { node: { labels: { site: 'north', 'kubernetes.io/os': 'windows' } } },
      why: 'NodeNotReady',
    },
    { name: 'that is cordoned', given: { node: { unschedulable: true } }, why: 'NodeNotReady' },
    { name: 'that is cordoned, with a pod', given: { node: { unschedulable: true }, pod: {} } },
    { name: 'whose pod is new', given: { pod: pending } },
    { name: 'without enough memory for its pod', given: { pod: noMemory }, why: 'PodPending' },
  ])('excludes a node with reason $why: $name', ({ given, why }) => {
    const { actions, status } = decide(observe(given))
    const plan = actions.find((action) => action.kind === 'applyCampaign')?.plan
    expect(plan?.round?.participants).toEqual(why === undefined ? ['a', 'b', 'c'] : undefined)
    expect(status?.phase).toBe(why === undefined ? 'Training' : 'Waiting')
    expect(status?.participants?.map(({ reason }) => reason)).toEqual(why === undefined ? [] : [why])
    expect(status?.conditions?.find(({ type }) => type === 'ParticipantsAvailable')?.message).toMatch(
      why === undefined
        ? /^3 of 3 /
        : new RegExp(`^2 of 3 matching nodes can train, a round needs 3; a ${why}: .*; waiting until `),
    )
  })
})

describe('pod rejected by its node', () => {
  const rejected: Partial<PodView> = {
    phase: 'Failed',
    reason: 'OutOfmemory',
    message: 'Pod was rejected: not enough memory',
  }
  const after = (seconds: number, pod: Partial<PodView>) =>
    decide(
      anObservation({
        now: T0 + seconds * SECOND,
        pods: [aPod('a', pod), aPod('b'), aPod('c')],
        hub: aHubState({ current: aRoundState() }),
      }),
    )
  const isReplaced = (seconds: number, pod = rejected): boolean =>
    after(seconds, pod).actions.some(({ kind }) => kind === 'deletePod')

  it('is reported as PodFailed, and replaced after a minute', () => {
    expect([0, 1, 59, 60].map((seconds) => isReplaced(seconds))).toEqual([false, false, false, true])
    expect(after(1, rejected).status?.participants).toContainEqual({
      node: 'a',
      reason: 'PodFailed',
      message: 'Pod was rejected: not enough memory',
    })
  })

  const terminated = { exitCode: EXIT_REPLACE_POD }
  const waiting = { reason: 'CrashLoopBackOff' }
  it.each<[string, Partial<ContainerStatus>, boolean]>([
    ['has just asked for a new pod', { state: { terminated } }, true],
    ['is backing off after asking', { state: { waiting }, lastState: { terminated } }, true],
    ['has recovered', { state: { running: {} }, lastState: { terminated } }, false],
    ['crashes for another reason', { state: { waiting }, lastState: { terminated: { exitCode: 1 } } }, false],
  ])('is likewise replaced only on request, if its container %s', (_name, container, expected) => {
    const status = { phase: 'Running', containerStatuses: [{ name: 'train', ...container }] }
    const { reason, needsReplacement = false } = toTrainingPodView({ metadata: { name: 'a' }, status } as Pod)
    const replaced = [59, 60].map((seconds) => isReplaced(seconds, { reason, needsReplacement }))
    expect(replaced).toEqual([false, expected])
  })

  it("is replaced immediately if the operator's clock is behind the API server's clock", () => {
    expect(isReplaced(-1)).toBe(true)
  })

  it('is replaced immediately if it failed without a reason', () => {
    expect(isReplaced(1, { phase: 'Failed' })).toBe(true)
  })
})
