// Tests the status of a zone without a working controller.
import { expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import {
  aHubState,
  anEdgeController,
  aNode,
  aCampaign,
  aRoundState,
  anObservation,
  aZoneStatus,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import type { Observation } from '../types.ts'

const labels = { site: 'north', 'topology.kubernetes.io/zone': 'north' }
const nodes = ['a', 'b', 'c'].map((name) => aNode(name, { labels }))

function observe(changes: Partial<Observation>, status?: FederatedRoundStatus): Observation {
  const campaign = aCampaign({ hierarchy: { type: 'Zones', zones: {} } }, { status })
  return anObservation({ campaign, nodes, hub: aHubState({ current: aRoundState() }), ...changes })
}

const zone = (observed: Observation) => decide(observed).status?.tiers?.[0]
const available = (observed: Observation) =>
  decide(observed).status?.conditions?.find(({ type }) => type === 'ControllersAvailable')

it('reports a zone as Starting before the first round is planned', () => {
  const observed = observe(
    { model: undefined, hub: aHubState() },
    { tiers: [aZoneStatus('', { epoch: 0, pod: '' })] },
  )
  expect(zone(observed)).toMatchObject({ state: 'Starting', message: 'no round has started yet' })
  expect(available(observed)).toMatchObject({ status: 'Unknown', reason: 'ControllersStarting' })
})

it('reports NoNode both during and between rounds if no node can run the controller', () => {
  const cordoned = nodes.map((node) => ({ ...node, unschedulable: true }))
  const status = { tiers: [aZoneStatus('', { epoch: 0, pod: '' })] }
  const phases = [Phase.COLLECTING, Phase.DONE, Phase.SHORT]
  const states = phases.map((phase) => {
    const hub = aHubState({ current: aRoundState({ phase, closedUnixMs: T0 }) })
    return zone(observe({ nodes: cordoned, hub }, status))?.state
  })
  expect(states).toEqual(['NoNode', 'NoNode', 'NoNode'])
})

it('reports NoZones if no node has the zone label', () => {
  expect(available(observe({ nodes: [aNode('d')] }))).toMatchObject({ status: 'False', reason: 'NoZones' })
})

it('reports a zone as Lost if its controller pod was deleted and all nodes are drained', () => {
  const drained = nodes.map((node) => ({ ...node, unschedulable: true }))
  const message = `pod ${anEdgeController('a').name} was deleted`
  // The state must be the same during a round, between rounds and during backoff, so that the operator warns only once.
  for (const phase of [Phase.COLLECTING, Phase.DONE, Phase.SHORT]) {
    const hub = aHubState({ current: aRoundState({ phase, closedUnixMs: T0 + 9 * SECOND }) })
    const observed = observe({ nodes: drained, hub }, { tiers: [aZoneStatus('a')] })
    expect(zone(observed)).toMatchObject({ state: 'Lost', message, epoch: 1 })
    expect(available(observed)).toMatchObject({ status: 'False', reason: 'ControllersMissing' })
  }
})
