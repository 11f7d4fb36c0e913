// Table tests of whether edge controllers are retained after their campaign ends, given the agents' versions.
import { describe, expect, it } from 'vitest'
import { AgentState, RoundState_Phase as Phase, TierState } from '#federation/wire/generated/tributary.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import {
  aHubState,
  anEdgeController,
  aNode,
  aPod,
  aCampaign,
  aRoundState,
  anObservation,
  aZoneStatus,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import type { Observation } from '../types.ts'

const MINUTE = 60 * SECOND
const LABEL = 'topology.kubernetes.io/zone'

const agent = (node: string, changes: Partial<AgentState> = {}): AgentState =>
  AgentState.fromPartial({ node, version: 1, connected: true, ...changes })

interface Given {
  /** Undefined if the hub did not return the model's state. */
  agents: AgentState[] | undefined
  /** Completion time in the status; if absent, this reconcile completes the campaign. */
  completedAt?: number
  connected?: boolean
  publishedVersion?: number
  changes?: Partial<Observation>
  spec?: object
}

/**
 * Zone north has nodes a and b, and its controller runs on node a. Node c has no zone. The campaign's only round
 * published version 2.
 */
function observe(given: Given): Observation {
  const { agents, completedAt, connected = true, publishedVersion = 2 } = given
  return anObservation({
    now: T0 + 20 * MINUTE,
    campaign: ended({ hierarchy: { type: 'Zones', zones: {} }, rounds: 1, ...given.spec }, completedAt),
    model: { uid: 'uid-model', admitted: 'Yes', message: '', agents },
    nodes: [inNorth('a'), inNorth('b'), aNode('c')],
    pods: ['a', 'b', 'c'].map((node) => aPod(node)),
    edgeControllers: [anEdgeController('a')],
    hub: aHubState({
      current: aRoundState({ phase: Phase.DONE, closedUnixMs: T0 }),
      tiers: [TierState.fromPartial({ name: 'north', epoch: 1, connected })],
      ...(publishedVersion > 0 && { publishedRound: 1, publishedVersion }),
    }),
    ...given.changes,
  })
}

const inNorth = (name: string) => aNode(name, { labels: { site: 'north', [LABEL]: 'north' } })

function ended(spec: object, completedAt: number | undefined, type = 'Complete'): FederatedRound {
  const at = completedAt === undefined ? undefined : new Date(completedAt).toISOString()
  const condition = { type, status: 'True' as const, reason: 'RoundsDone', message: '' }
  const conditions = at === undefined ? [] : [{ ...condition, lastTransitionTime: at, observedGeneration: 1 }]
  return aCampaign(spec, { status: { tiers: [aZoneStatus('a')], conditions } })
}

function outcome(observed: Observation) {
  const { actions, requeueAfterMs } = decide(observed)
  const plan = actions.flatMap((action) => (action.kind === 'applyCampaign' ? [action.plan] : []))[0]
  const deleted = actions.flatMap((action) => (action.kind === 'deletePod' ? [action.uid] : []))
  return {
    told: plan && { finished: plan.finished, stay: plan.controllersStay, tiers: plan.tiers.length },
    trainingPodsGo: ['uid-a', 'uid-b', 'uid-c'].every((uid) => deleted.includes(uid)),
    controllerGoes: deleted.includes('uid-north-1'),
    requeueAfterMs,
  }
}

describe('edge controller retention after completion', () => {
  const behind = [agent('a', { version: 2 }), agent('b')]

  it.each<{ name: string; given: Given }>([
    { name: 'in the reconcile that completes the campaign', given: { agents: behind } },
    { name: 'later', given: { agents: behind, completedAt: T0 + 11 * MINUTE } },
    { name: "while the model's state is unavailable", given: { agents: undefined } },
    {
      name: 'while the hub is unreachable',
      given: {
        agents: undefined,
        completedAt: T0 + 11 * MINUTE,
        changes: { hub: { kind: 'unreachable', message: 'refused' } },
      },
    },
  ])(
    'keeps the controllers, but no other pods, while an agent may still need the version: $name',
    ({ given }) => {
      const { trainingPodsGo, controllerGoes, requeueAfterMs } = outcome(observe(given))
      expect({ trainingPodsGo, controllerGoes }).toEqual({ trainingPodsGo: true, controllerGoes: false })
      expect(requeueAfterMs).toBeGreaterThan(0)
    },
  )

  it('includes controllers in the final plan, so that they keep distributing the version', () => {
    expect(outcome(observe({ agents: behind })).told).toEqual({ finished: true, stay: true, tiers: 1 })
  })

  it.each<{ name: string; given: Given }>([
    {
      name: 'every agent has the version',
      given: { agents: [agent('a', { version: 2 }), agent('b', { version: 3 })] },
    },
    { name: 'an agent cannot load the version', given: { agents: [agent('b', { failedVersion: 2 })] } },
    {
      name: 'the only outdated agent is disconnected',
      given: { agents: [agent('b', { connected: false })] },
    },
    { name: 'the only outdated agent is not in a zone', given: { agents: [agent('c')] } },
    { name: 'the controller is disconnected', given: { agents: behind, connected: false } },
    {
      name: 'nothing was published',
      given: { agents: behind, publishedVersion: 0, spec: { publish: 'Never' } },
    },
    { name: 'ten minutes have passed', given: { agents: behind, completedAt: T0 + 10 * MINUTE } },
    {
      name: 'the hub has been unreachable for ten minutes',
      given: { agents: undefined, completedAt: T0 + 10 * MINUTE },
    },
  ])('deletes controllers when $name', ({ given }) => {
    expect(outcome(observe(given))).toEqual({
      told: { finished: true, stay: false, tiers: 1 },
      trainingPodsGo: true,
      controllerGoes: true,
      requeueAfterMs: undefined,
    })
  })

  it('reports the same final zone status whether or not the pod UID was observed', () => {
    const observed = observe({ agents: behind })
    const unseen = { ...aZoneStatus('a'), podUid: undefined }
    const campaign = { ...observed.campaign, status: { ...observed.campaign.status, tiers: [unseen] } }
    const statuses = [[], observed.edgeControllers].map(
      (edgeControllers) => decide({ ...observed, campaign, edgeControllers }).status?.tiers,
    )
    expect(statuses[0]).toEqual(statuses[1])
    expect(statuses[0]).toMatchObject([{ zone: 'north', node: 'a', epoch: 1, pod: aZoneStatus('a').pod }])
  })

  it('deletes the controllers of a failed campaign, even if it published a version', () => {
    const observed = observe({ agents: behind })
    const campaign = ended(observed.campaign.spec, T0 + 19 * MINUTE, 'Failed')
    expect(outcome({ ...observed, campaign }).controllerGoes).toBe(true)
  })

  it('stops requeuing once the controllers are gone', () => {
    const observed = observe({
      agents: behind,
      completedAt: T0 + 11 * MINUTE,
      changes: { edgeControllers: [] },
    })
    expect(decide(observed).requeueAfterMs).toBeUndefined()
  })
})
