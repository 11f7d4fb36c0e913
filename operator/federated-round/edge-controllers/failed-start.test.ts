// Tests edge controller pods that fail to start on healthy nodes: when they are moved, and how that is reported.
import { describe, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { TierState } from '#federation/wire/generated/tributary.ts'
import type { EdgeControllerView, NodeView } from '#operator/runtime/types.ts'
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
import { deriveEvents } from '../status/events.ts'

const DAY = 86_400 * SECOND
const at = (name: string, changes: Partial<NodeView> = {}): NodeView =>
  aNode(name, { labels: { site: 'north', 'topology.kubernetes.io/zone': 'north' }, ...changes })
const noImage: Partial<EdgeControllerView> = {
  phase: 'Pending',
  reason: 'ImagePullBackOff',
  message: 'no such image',
}

const refused: Partial<EdgeControllerView> = { phase: 'Failed', reason: 'OutOfpods' }

interface Given {
  status?: FederatedRoundStatus | undefined
  /** Seconds since T0, when the campaign was created and the controller was placed. */
  seconds?: number
  nodes?: NodeView[]
  pod?: Partial<EdgeControllerView>
  state?: Partial<TierState>
  controller?: object
}

/** Observes a controller with the given pod. It is in epoch 1 on node a, unless `status` overrides that. */
function observe({ seconds = 0, nodes = [at('a'), at('b')], pod = noImage, ...given }: Given): Observation {
  const tier = aZoneStatus('a', { placedAt: new Date(T0).toISOString() })
  const status = given.status ?? { tiers: [tier] }
  const { node, epoch } = status.tiers?.[0] ?? tier
  const hierarchy = { type: 'Zones', zones: { controller: given.controller ?? {} } }
  const states = given.state ? [TierState.fromPartial({ name: 'north', epoch, ...given.state })] : []
  return anObservation({
    now: T0 + seconds * SECOND,
    campaign: aCampaign({ hierarchy }, { status }),
    nodes,
    pods: nodes.map(({ name }) => aPod(name)),
    edgeControllers: [anEdgeController(node, { epoch, ...pod })],
    hub: aHubState({ current: aRoundState({ participants: ['a', 'b'] }), tiers: states }),
  })
}

const statusAfter = (observed: Observation): FederatedRoundStatus => decide(observed).status ?? {}
const zone = (observed: Observation) => statusAfter(observed).tiers?.[0]
const getNodeAndEpoch = (observed: Observation) => [zone(observed)?.node, zone(observed)?.epoch]

describe('edge controller whose pod fails to start', () => {
  it.each<{ name: string; given: Given; want: [string, number] }>([
    { name: 'stays on its node during the grace period', given: { seconds: 59 }, want: ['a', 1] },
    { name: 'moves to another node after the grace period', given: { seconds: 60 }, want: ['b', 2] },
    {
      name: 'moves once the grace period has passed since its last contact with the hub',
      given: { seconds: 120, state: { lastSeenUnixMs: T0 + 60 * SECOND } },
      want: ['b', 2],
    },
    {
      name: 'stays on its node if it contacted the hub within the grace period',
      given: { seconds: 119, state: { lastSeenUnixMs: T0 + 60 * SECOND } },
      want: ['a', 1],
    },
    {
      name: 'stays on its node while it is connected to the hub',
      given: { seconds: 900, state: { connected: true } },
      want: ['a', 1],
    },
    {
      name: 'stays on its node while the image is being pulled',
      given: { seconds: 900, pod: { phase: 'Pending' } },
      want: ['a', 1],
    },
    {
      name: 'stays on a node that rejects the pod during the grace period',
      given: { seconds: 59, pod: refused },
      want: ['a', 1],
    },
    {
      name: 'moves off a node that rejects the pod after the grace period',
      given: { seconds: 60, pod: refused },
      want: ['b', 2],
    },
    {
      name: 'is retried on a node that rejected the pod if there is no other node',
      given: { seconds: 60, pod: refused, nodes: [at('a')] },
      want: ['a', 2],
    },
    {
      name: 'is recreated immediately on the same node if it had connected to the hub before failing',
      given: { seconds: 2, pod: refused, state: { lastSeenUnixMs: T0 + SECOND } },
      want: ['a', 2],
    },
    {
      name: 'stays on its node if no other node can run it',
      given: { seconds: 900, nodes: [at('a')] },
      want: ['a', 1],
    },
    {
      name: 'stays on its node with whenLost: UseHub',
      given: { seconds: 900, controller: { whenLost: 'UseHub' } },
      want: ['a', 1],
    },
    {
      name: 'stays on its node until lostAfterSeconds have passed',
      given: { seconds: 899, controller: { lostAfterSeconds: 900 } },
      want: ['a', 1],
    },
  ])('$name', ({ given, want }) => {
    expect(getNodeAndEpoch(observe(given))).toEqual(want)
  })

  it("is reported as Starting with the pod's reason, then as NotConnected with a warning", () => {
    const [early, late] = [59, 60].map((seconds) => observe({ seconds, nodes: [at('a')] })) as [
      Observation,
      Observation,
    ]
    const message = 'ImagePullBackOff: no such image'
    expect(zone(early)).toMatchObject({ state: 'Starting', message })
    expect(zone(late)).toMatchObject({ state: 'NotConnected', message })
    const events = deriveEvents(statusAfter(early), statusAfter(late))
    expect(events).toMatchObject([{ type: 'Warning', reason: 'ControllersMissing' }])
  })

  it('emits ControllerReplaced when the controller is moved', () => {
    const observed = observe({ seconds: 60 })
    const note =
      'zone north: edge controller replaced; epoch 2 is on node b: the pod failed to run on node a: ImagePullBackOff: no such image'
    expect(deriveEvents(observed.campaign.status, statusAfter(observed))).toContainEqual({
      type: 'Warning',
      reason: 'ControllerReplaced',
      note,
    })
  })

  it('tries each node of the zone in turn, with exponential backoff, if no node can run the controller', () => {
    const nodes = ['a', 'b', 'c', 'd'].map((name) => at(name))
    let status: FederatedRoundStatus | undefined
    const visitedNodes: string[] = []
    for (let seconds = 0; seconds * SECOND < DAY; seconds += 300) {
      const before = status?.tiers?.[0]?.epoch
      status = statusAfter(observe({ status, seconds, nodes }))
      const { node = '', epoch } = status.tiers?.[0] ?? {}
      if (epoch !== before) visitedNodes.push(node)
    }
    expect(visitedNodes.slice(0, 4).sort()).toEqual(['a', 'b', 'c', 'd'])
    expect(visitedNodes.length).toBeLessThan(32)
  })
})

describe('edge controller placement on tainted nodes', () => {
  const taints = [{ key: 'dedicated', value: 'video', effect: 'NoSchedule' }]
  const placed = (tainted: NodeView[], spec: object = {}) => {
    const observed = observe({ status: {}, nodes: tainted })
    const campaign = aCampaign({ ...observed.campaign.spec, ...spec })
    return zone({ ...observed, campaign, edgeControllers: [] })
  }

  it('skips a node whose taint is not tolerated', () => {
    for (const name of ['a', 'b'])
      expect(placed([at('a', { taints }), at('b', { taints }), at(name, { taints: [] })])?.node).toBe(name)
    expect(placed([at('a', { taints })])).toMatchObject({ state: 'NoNode', node: '' })
  })

  it('uses a node whose taint is tolerated', () => {
    const template = { tolerations: [{ key: 'dedicated', operator: 'Exists' }] }
    expect(placed([at('a', { taints })], { template })?.node).toBe('a')
  })
})
