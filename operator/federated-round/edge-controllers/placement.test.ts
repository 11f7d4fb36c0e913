// Table tests of edge controller placement: from an observation to the epoch, node, pods, plan and status.
import { describe, expect, it } from 'vitest'
import { MAX_ZONES } from '#crds/federated-round/status.ts'
import { RoundState_Phase as Phase, type TierState } from '#federation/wire/generated/tributary.ts'
import type { NodeView } from '#operator/runtime/types.ts'
import {
  aHubState,
  anEdgeController,
  aNode,
  aCampaign,
  aRoundState,
  aZoneStatus,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { type Given, inZone, LABEL, nodes, decideZones, observeZones } from '#operator/testing/zones.ts'
import { decide } from '../decide.ts'
import type { Observation } from '../types.ts'
import { deriveEvents } from '../status/events.ts'
import { getControllerPodName } from './pod-state.ts'

const lostSince = (seconds: number): Partial<NodeView> => ({
  ready: 'Unknown',
  readySince: new Date(T0 + 10 * SECOND - seconds * SECOND).toISOString(),
})

const heard: Partial<TierState> = { lastSeenUnixMs: T0 }

const north = (observed: Observation) => decideZones(observed).tiers.find(({ zone }) => zone === 'north')
const available = (observed: Observation) =>
  decide(observed).status?.conditions?.find(({ type }) => type === 'ControllersAvailable')

describe('zones', () => {
  it('places a controller in each zone and lets unlabeled nodes connect directly to the hub', () => {
    const { tiers, plan, created } = decideZones(observeZones({}))
    expect(tiers.map(({ zone, epoch }) => [zone, epoch])).toEqual([
      ['north', 1],
      ['south', 1],
    ])
    expect(['a', 'b']).toContain(tiers[0]?.node)
    expect(tiers[1]?.node).toBe('c')
    expect(created).toEqual(['north/1', 'south/1'])
    expect(plan.map(({ name, parent, nodes: members }) => [name, parent, members])).toEqual([
      ['north', '', ['a', 'b']],
      ['south', '', ['c']],
    ])
  })

  it('groups nodes by the configured nodeLabel', () => {
    const pooled = nodes.map((node) => ({ ...node, labels: { site: 'north', pool: 'p1' } }))
    const { tiers } = decideZones(observeZones({ zones: { nodeLabel: 'pool' }, nodes: pooled }))
    expect(tiers.map(({ zone }) => zone)).toEqual(['p1'])
  })

  it('creates no zones for a campaign without edge controllers', () => {
    const observed = { ...observeZones({}), campaign: aCampaign() }
    expect(decideZones(observed)).toMatchObject({ tiers: [], plan: [], created: [] })
    expect(available(observed)).toBeUndefined()
  })

  it('creates a zone only if it has training nodes, and includes its non-training nodes as members', () => {
    const gateway = aNode('gateway', { labels: { [LABEL]: 'north' } })
    const elsewhere = aNode('office', { labels: { [LABEL]: 'west' } })
    const { tiers, plan } = decideZones(observeZones({ nodes: [...nodes, gateway, elsewhere] }))
    expect(tiers.map(({ zone }) => zone)).toEqual(['north', 'south'])
    expect(plan[0]?.nodes).toEqual(['a', 'b', 'gateway'])
  })

  it('ignores nodes with an empty zone label', () => {
    expect(decideZones(observeZones({ nodes: [inZone('', 'a')] })).tiers).toEqual([])
  })

  it('limits the number of zones, preferring zones that already have a controller', () => {
    const many = Array.from({ length: MAX_ZONES + 3 }, (_, k) => inZone(`z${1000 + k}`, `n${k}`))
    const kept = aZoneStatus('n102', { zone: 'z1102' })
    const observed = observeZones({ nodes: many, tiers: [kept] })
    const { tiers, status } = decideZones(observed)
    expect(tiers).toHaveLength(MAX_ZONES)
    expect(tiers.map(({ zone }) => zone)).toContain('z1102')
    expect(available(observed)?.message).toContain(
      'nodes in 3 more zones (over the zone limit) connect directly to the hub',
    )
    expect(status?.zonesProgress).toBe(`0/${MAX_ZONES}`)
  })
})

describe('controller node selection', () => {
  it('is deterministic, but varies between campaigns', () => {
    const fleet = Array.from({ length: 16 }, (_, k) => inZone('north', `n${k}`))
    const chosen = (uid: string) => {
      const observed = observeZones({ nodes: fleet })
      return north({ ...observed, campaign: { ...observed.campaign, uid } })?.node
    }
    const uids = Array.from({ length: 8 }, (_, k) => `uid-${k}`)
    expect(uids.map(chosen)).toEqual(uids.map(chosen))
    expect(new Set(uids.map(chosen)).size).toBeGreaterThan(3)
  })

  it.each([
    { name: 'matches the selector', changes: { labels: { [LABEL]: 'north', gateway: 'yes' } } },
    { name: 'is Ready', changes: {}, others: { ready: 'False' as const } },
    { name: 'is not cordoned', changes: {}, others: { unschedulable: true } },
  ])('picks a node that $name', ({ changes, others = {} }) => {
    const selected = 'labels' in changes
    const fleet = ['a', 'b', 'e', 'f'].map((name) => inZone('north', name, others))
    const observed = observeZones({
      zones: selected ? { controller: { nodeSelector: { matchLabels: { gateway: 'yes' } } } } : {},
      nodes: [...fleet, inZone('north', 'g', changes)],
    })
    expect(north(observed)?.node).toBe('g')
  })

  it("reports NoNode and lets the zone's nodes connect directly to the hub if no node qualifies", () => {
    const observed = observeZones({
      zones: { controller: { nodeSelector: { matchLabels: { gateway: 'yes' } } } },
    })
    expect(north(observed)).toMatchObject({ state: 'NoNode', node: '', pod: '', epoch: 0 })
    expect(decideZones(observed)).toMatchObject({ plan: [], created: [] })
    expect(available(observed)).toMatchObject({ status: 'False', reason: 'ControllersMissing' })
  })
})

interface Row {
  name: string
  given: Given
  /** Expected node and epoch of zone north. */
  want: [string, number]
  created?: string[]
  deleted?: string[]
  /**
   * `planned`: whether the hub's plan includes the zone. `replaced`: whether the zone's nodes wait for a controller.
   */
  planned?: boolean
  replaced?: boolean
}

const running = { tiers: [aZoneStatus('a')], controllers: [anEdgeController('a')] }
const healthySouth = {
  tiers: [aZoneStatus('c', { zone: 'south' })],
  controllers: [anEdgeController('c', { zone: 'south' })],
}
const withSouthZone = (given: Given): Given => ({
  ...given,
  tiers: [...(given.tiers ?? []), ...healthySouth.tiers],
  controllers: [...(given.controllers ?? []), ...healthySouth.controllers],
})
const unreachable = (seconds: number) => [inZone('north', 'a', lostSince(seconds)), ...nodes.slice(1)]
const oldPod = anEdgeController('a').name

const ROWS: Row[] = [
  { name: 'stays on its node while healthy', given: running, want: ['a', 1] },
  {
    name: 'stays on its node even if that no longer matches the selector',
    given: { ...running, zones: { controller: { nodeSelector: { matchLabels: { gateway: 'yes' } } } } },
    want: ['a', 1],
  },
  {
    name: 'stays while its node has been unreachable for less than lostAfterSeconds',
    given: { ...running, nodes: unreachable(59) },
    want: ['a', 1],
  },
  {
    name: 'stays while connected to the hub, even if its node is unreachable',
    given: { ...running, nodes: unreachable(600), states: [{ connected: true }] },
    want: ['a', 1],
  },
  {
    name: 'stays on an unreachable node if it was connected recently',
    given: { ...running, nodes: unreachable(600), states: [heard] },
    want: ['a', 1],
  },
  {
    name: 'is replaced once its node has been unreachable for lostAfterSeconds',
    given: { ...running, nodes: unreachable(61) },
    want: ['b', 2],
    created: ['north/2'],
    deleted: [oldPod],
    replaced: true,
  },
  {
    name: 'is replaced even if a controller of an earlier epoch is connected',
    given: {
      ...running,
      tiers: [aZoneStatus('a', { epoch: 2 })],
      controllers: [anEdgeController('a', { epoch: 2 })],
      nodes: unreachable(61),
      states: [{ connected: true, epoch: 1 }],
    },
    want: ['b', 3],
    created: ['north/3'],
    deleted: [anEdgeController('a', { epoch: 2 }).name],
  },
  {
    name: 'stays on an unreachable node if no other node is available',
    given: { ...running, nodes: [inZone('north', 'a', lostSince(600)), ...nodes.slice(2)] },
    want: ['a', 1],
  },
  {
    name: 'stays on an unreachable node with whenLost: UseHub',
    given: { ...running, nodes: unreachable(600), zones: { controller: { whenLost: 'UseHub' } } },
    want: ['a', 1],
    replaced: false,
  },
  {
    name: 'is replaced immediately when its node is deleted',
    given: { ...running, nodes: nodes.slice(1) },
    want: ['b', 2],
    created: ['north/2'],
    deleted: [oldPod],
  },
  {
    name: 'is dropped from the plan when its node is deleted with whenLost: UseHub',
    given: { ...running, nodes: nodes.slice(1), zones: { controller: { whenLost: 'UseHub' } } },
    want: ['a', 1],
    planned: false,
  },
  {
    name: 'moves off a node that left the zone',
    given: {
      ...running,
      nodes: [inZone('south', 'a'), ...nodes.slice(1)],
      zones: { controller: { whenLost: 'UseHub' } },
    },
    want: ['b', 2],
    created: ['north/2'],
    deleted: [oldPod],
  },
  {
    name: 'starts a new epoch with a new pod name when its pod is deleted',
    given: { tiers: [aZoneStatus('a')], states: [heard], controllers: [] },
    want: ['a', 2],
    created: ['north/2'],
  },
  {
    name: 'starts a new epoch when another pod has taken its pod name',
    given: {
      tiers: [aZoneStatus('a')],
      states: [heard],
      controllers: [anEdgeController('a', { uid: 'uid-other' })],
    },
    want: ['a', 2],
    created: [],
    deleted: [oldPod],
  },
  {
    name: 'starts a new epoch when its pod fails',
    given: {
      tiers: [aZoneStatus('a')],
      states: [heard],
      controllers: [anEdgeController('a', { phase: 'Failed' })],
    },
    want: ['a', 2],
    created: ['north/2'],
    deleted: [oldPod],
  },
  {
    name: 'keeps its epoch while its terminating pod still uses the state directory',
    given: { tiers: [aZoneStatus('a')], controllers: [anEdgeController('a', { deleting: true })] },
    want: ['a', 1],
  },
  {
    name: 'delays its new pod while a pod of an earlier epoch is still on the node',
    given: {
      tiers: [aZoneStatus('a', { epoch: 3, podUid: undefined })],
      controllers: [anEdgeController('a', { deleting: true })],
    },
    want: ['a', 3],
  },
  {
    name: 'is not recreated while its node is unreachable and its pod is missing',
    given: {
      tiers: [aZoneStatus('a')],
      controllers: [],
      nodes: [inZone('north', 'a', lostSince(5)), ...nodes.slice(2)],
    },
    want: ['a', 1],
  },
  {
    name: 'is created under the same name if its pod was never observed',
    given: { tiers: [aZoneStatus('a', { podUid: undefined })], controllers: [] },
    want: ['a', 1],
    created: ['north/1'],
  },
  {
    name: 'is not deleted if its epoch is newer than the observed status',
    given: {
      tiers: [aZoneStatus('a')],
      controllers: [anEdgeController('a'), anEdgeController('b', { epoch: 2 })],
    },
    want: ['a', 1],
  },
]

describe('edge controller', () => {
  it.each(ROWS)('$name', ({ given, want, created = [], deleted = [], planned = true, replaced }) => {
    const found = decideZones(observeZones(withSouthZone(given)))
    const tier = found.tiers.find(({ zone }) => zone === 'north')
    expect([tier?.node, tier?.epoch]).toEqual(want)
    expect(tier?.pod).toBe(getControllerPodName({ name: 'digits', uid: 'uid-round' }, 'north', want[1]))
    expect(found.created).toEqual(created)
    expect(found.deleted).toEqual(deleted)
    const inPlan = found.plan.find(({ name }) => name === 'north')
    expect(inPlan !== undefined).toBe(planned)
    if (inPlan)
      expect(inPlan).toMatchObject({
        node: want[0],
        epoch: want[1],
        ...(replaced === undefined ? {} : { replacedWhenLost: replaced }),
      })
  })

  it('continues from its last epoch when an empty zone gets training nodes again', () => {
    const empty = observeZones({ ...running, nodes: nodes.slice(2) })
    const { tiers, deleted } = decideZones(empty)
    expect(tiers[0]).toMatchObject({ zone: 'north', state: 'Empty', epoch: 1, node: '', pod: '' })
    expect(deleted).toEqual([oldPod])
    expect(north(observeZones({ tiers }))).toMatchObject({ epoch: 2 })
  })

  it('is not moved while no round is running', () => {
    const observed = observeZones({ ...running, nodes: nodes.slice(1) })
    const waiting: Observation = { ...observed, model: undefined, hub: aHubState({}) }
    expect(north(waiting)).toMatchObject({ node: 'a', epoch: 1 })
  })

  it.each([
    { name: 'the campaign is suspended', spec: { suspend: true }, phase: Phase.DONE },
    { name: 'the campaign has ended', spec: { rounds: 1, publish: 'Never' }, phase: Phase.DONE },
  ])('is deleted with the training pods when $name', ({ spec, phase }) => {
    const observed = observeZones({ ...running, spec })
    const hub = aHubState({ current: aRoundState({ phase }) })
    expect(decideZones({ ...observed, hub }).deleted).toContain(oldPod)
  })

  it('is notified that the campaign ended, even if no training pod is left', () => {
    const observed = observeZones({ ...running, spec: { rounds: 1, publish: 'Never' } })
    const hub = aHubState({ current: aRoundState({ phase: Phase.DONE }) })
    const { actions } = decide({ ...observed, hub, pods: [] })
    expect(actions.map(({ kind }) => kind)).toEqual(['applyCampaign', 'deletePod'])
  })

  it('is deleted with its FederatedRound', () => {
    const observed = observeZones(running)
    expect(
      decideZones({ ...observed, campaign: { ...observed.campaign, deleting: true } }).deleted,
    ).toContain(oldPod)
  })

  it('has a unique, valid pod name for each zone and epoch', () => {
    const round = { name: 'a-very-long-name-of-a-campaign-that-goes-on-and-on-for-63-chars', uid: 'u' }
    const names = ['n', 's'].flatMap((zone) =>
      [1, 2, 100000].map((epoch) => getControllerPodName(round, zone, epoch)),
    )
    expect(new Set(names).size).toBe(6)
    for (const name of names) expect(name).toMatch(/^[a-z0-9][a-z0-9-]{0,61}[a-z0-9]$/)
  })
})

describe('the nodes of a zone', () => {
  const placedAt = (seconds: number) => new Date(T0 + 10 * SECOND - seconds * SECOND).toISOString()
  const lastSeenUnixMs = (seconds: number) => T0 + 10 * SECOND - seconds * SECOND
  it.each([
    { name: 'wait for the controller while it is starting', tier: { placedAt: placedAt(59) }, want: true },
    {
      name: 'fall back to the hub if the controller does not start in time',
      tier: { placedAt: placedAt(60) },
      want: false,
    },
    {
      name: 'wait for the controller while it may be restarting',
      tier: { placedAt: placedAt(600) },
      state: { lastSeenUnixMs: lastSeenUnixMs(59) },
      want: true,
    },
    {
      name: 'fall back to the hub after lostAfterSeconds without contact',
      tier: { placedAt: placedAt(600) },
      state: { lastSeenUnixMs: lastSeenUnixMs(60) },
      want: false,
    },
    {
      name: 'keep using a controller that is connected',
      tier: { placedAt: placedAt(600) },
      state: { connected: true },
      want: true,
    },
    {
      name: 'fall back to the hub immediately with whenLost: UseHub',
      tier: { placedAt: placedAt(1) },
      zones: { controller: { whenLost: 'UseHub' } },
      want: false,
    },
  ])('$name', ({ tier, state, zones = {}, want }) => {
    const observed = observeZones({
      tiers: [aZoneStatus('a', tier)],
      controllers: [anEdgeController('a')],
      states: state ? [state] : [],
      zones,
    })
    expect(decideZones(observed).plan.find(({ name }) => name === 'north')?.replacedWhenLost).toBe(want)
  })
})

describe('zone plan', () => {
  it.each([
    { minUpdates: 1, deadlineSeconds: undefined, want: [1, 48] },
    { minUpdates: 5, deadlineSeconds: 10, want: [3, 10] },
    { minUpdates: '50%', deadlineSeconds: 59, want: [2, 59] },
    { minUpdates: '100%', deadlineSeconds: undefined, want: [3, 48] },
    { minUpdates: '1%', deadlineSeconds: undefined, want: [1, 48] },
  ])(
    'resolves the quorum and deadline (minUpdates: $minUpdates, deadlineSeconds: $deadlineSeconds, expected: $want)',
    ({ want, ...zones }) => {
      // Three of the zone's four nodes are participants; the round's deadline is 60 s.
      const fleet = ['a', 'b', 'c', 'z'].map((name) => inZone('north', name))
      const { plan } = decideZones(observeZones({ zones, nodes: fleet }))
      expect([plan[0]?.minimumUpdates, plan[0]?.deadlineSeconds]).toEqual(want)
    },
  )

  it('has a quorum of 1 if the zone has no participants', () => {
    const { plan } = decideZones(
      observeZones({ zones: { minUpdates: '50%' }, nodes: [inZone('north', 'z')] }),
    )
    expect(plan[0]?.minimumUpdates).toBe(1)
  })
})

describe('zone status', () => {
  it.each([
    { name: 'has no pod yet', controllers: [], want: { state: 'Starting' } },
    {
      name: 'is disconnected',
      controllers: [anEdgeController('a')],
      want: {
        state: 'NotConnected',
        message: 'the edge controller is running but is not connected to the hub',
      },
    },
    {
      name: 'is accepting updates',
      controllers: [anEdgeController('a')],
      states: [{ connected: true, round: 1, received: 1, wanted: 2 }],
      want: { state: 'Connected', received: 1, wanted: 2 },
    },
    {
      name: 'has sent its aggregated update',
      controllers: [anEdgeController('a')],
      states: [{ connected: true, round: 1, received: 2, wanted: 2, delivered: true }],
      want: { state: 'Delivered', received: 2 },
    },
    {
      name: 'last reported on an earlier round',
      controllers: [anEdgeController('a')],
      states: [{ connected: true, round: 0, received: 2, wanted: 1 }],
      want: { state: 'Connected', received: 0, wanted: 2 },
    },
    {
      name: 'has a full disk',
      controllers: [anEdgeController('a')],
      states: [{ connected: true, problemReason: 'DiskFull', problemMessage: '0 bytes left' }],
      want: { state: 'DiskFull', message: '0 bytes left' },
    },
  ])('reports the state of a controller that $name', ({ controllers, states = [], want }) => {
    const podUid = controllers.length === 0 ? undefined : anEdgeController('a').uid
    const observed = observeZones({ tiers: [aZoneStatus('a', { podUid })], controllers, states })
    expect(north(observed)).toMatchObject(want)
    expect(north(observed)?.message).toBe('message' in want ? want.message : undefined)
  })

  it.each([
    {
      name: 'all controllers are connected',
      states: [{}, { name: 'south' }],
      want: ['True', 'AllConnected'],
      shown: '2/2',
    },
    {
      name: 'one controller is disconnected',
      states: [{}],
      want: ['False', 'ControllersMissing'],
      shown: '1/2',
    },
  ])('summarizes the zones when $name', ({ states, want, shown }) => {
    const connected = states.map((state) => ({ ...state, connected: true }))
    const observed = observeZones({ ...withSouthZone(running), states: connected })
    expect([available(observed)?.status, available(observed)?.reason]).toEqual(want)
    expect(decide(observed).status?.zonesProgress).toBe(shown)
  })

  it('reports DiskFull in a condition and a warning, and clears the condition when space is freed', () => {
    const problem = { problemReason: 'DiskFull', problemMessage: '0 bytes left' }
    const [full, healthy] = [problem, {}].map((found) => {
      const states = [
        { connected: true, ...found },
        { name: 'south', connected: true },
      ]
      return observeZones({ ...withSouthZone(running), states })
    }) as [Observation, Observation]
    expect(available(full)).toMatchObject({
      status: 'False',
      reason: 'DiskFull',
      message: '1 of 2 zones have a working edge controller; not working: north (DiskFull)',
    })
    expect(north(full)).toMatchObject({ state: 'DiskFull', message: '0 bytes left' })
    expect(available(healthy)).toMatchObject({ status: 'True', reason: 'AllConnected' })
    const [before, after] = [healthy, full].map((observed) => decide(observed).status ?? {})
    const warned = deriveEvents(before, after ?? {}).filter(({ reason }) => reason === 'DiskFull')
    expect(warned).toMatchObject([{ type: 'Warning' }])
    expect(deriveEvents(after, after ?? {})).toEqual([])
  })

  it('reports ControllersStarting while controllers start', () => {
    expect(available(observeZones({}))).toMatchObject({ status: 'Unknown', reason: 'ControllersStarting' })
  })

  const ago = (seconds: number): number => T0 + 10 * SECOND - seconds * SECOND
  it.each([
    { name: 'has not connected yet', placed: 59, heard: undefined, want: 'Starting' },
    { name: 'has not connected in this epoch yet', placed: 59, heard: 60, want: 'Starting' },
    { name: 'has not connected within lostAfterSeconds', placed: 60, heard: undefined, want: 'NotConnected' },
    { name: 'connected and then disconnected', placed: 59, heard: 58, want: 'NotConnected' },
    {
      name: 'was just placed with lostAfterSeconds: 0',
      placed: 0,
      heard: undefined,
      lost: 0,
      want: 'NotConnected',
    },
  ])('reports $want if a running controller pod $name', ({ placed, heard, lost = 60, want }) => {
    const placedAt = new Date(ago(placed)).toISOString()
    const observed = observeZones({
      tiers: [aZoneStatus('a', { placedAt })],
      controllers: [anEdgeController('a')],
      states: heard === undefined ? [] : [{ lastSeenUnixMs: ago(heard) }],
      zones: { controller: { lostAfterSeconds: lost } },
      nodes: nodes.slice(0, 2),
    })
    expect(north(observed)?.state).toBe(want)
    const verdict = available(observed)
    if (want === 'Starting')
      expect(verdict).toMatchObject({ status: 'Unknown', reason: 'ControllersStarting' })
    else expect(verdict).toMatchObject({ status: 'False', reason: 'ControllersMissing' })
  })

  it('keeps the last known zones while the hub is unreachable', () => {
    const observed = observeZones(withSouthZone(running))
    const hubDown: Observation = { ...observed, hub: { kind: 'unreachable', message: 'refused' } }
    expect(decide(hubDown).status?.tiers).toEqual(observed.campaign.status?.tiers)
    expect(available(hubDown)).toMatchObject({ status: 'Unknown', reason: 'HubUnreachable' })
  })

  it('emits ControllerReplaced once for a replaced controller', () => {
    const observed = observeZones({ ...running, nodes: nodes.slice(1) })
    const before = observed.campaign.status
    const after = decide(observed).status ?? {}
    const replaced = deriveEvents(before, after).filter(({ reason }) => reason === 'ControllerReplaced')
    expect(replaced.map(({ note }) => note)).toEqual([
      'zone north: edge controller replaced; epoch 2 is on node b: node a was deleted',
    ])
    expect(deriveEvents(after, after)).toEqual([])
  })
})
