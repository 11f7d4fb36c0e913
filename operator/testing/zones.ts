import type { FederatedRoundStatus as Status } from '#crds/federated-round/status.ts'
import { type CampaignPlan, TierState } from '#federation/wire/generated/tributary.ts'
import { decide } from '#operator/federated-round/decide.ts'
import type { Observation } from '../federated-round/types.ts'
import type { ZoneStatus } from '#operator/federated-round/edge-controllers/placement.ts'
import type { NodeView } from '../runtime/types.ts'
import { aCampaign, aHubState, aNode, aPod, aRoundState, anObservation } from './builders.ts'

export const LABEL = 'topology.kubernetes.io/zone'
export const inZone = (zone: string, name: string, changes: Partial<NodeView> = {}): NodeView =>
  aNode(name, { labels: { site: 'north', [LABEL]: zone }, ...changes })
export const nodes = [inZone('north', 'a'), inZone('north', 'b'), inZone('south', 'c'), aNode('d')]

export interface Given {
  zones?: object
  nodes?: NodeView[]
  tiers?: ZoneStatus[]
  controllers?: Observation['edgeControllers']
  states?: Partial<TierState>[]
  spec?: object
}

/** Builds an observation of a round that runs on nodes a to d. The status includes `tiers`, if given. */
export function observeZones(given: Given): Observation {
  const status = given.tiers && { tiers: given.tiers }
  const fleet = given.nodes ?? nodes
  return anObservation({
    campaign: aCampaign(
      { hierarchy: { type: 'Zones', zones: given.zones ?? {} }, ...given.spec },
      { status },
    ),
    nodes: fleet,
    pods: fleet.map(({ name }) => aPod(name)),
    edgeControllers: given.controllers ?? [],
    hub: aHubState({
      current: aRoundState({ participants: ['a', 'b', 'c', 'd'], wanted: 4 }),
      tiers: (given.states ?? []).map((state) =>
        TierState.fromPartial({ name: 'north', epoch: 1, ...state }),
      ),
    }),
  })
}

interface ZoneDecision {
  tiers: NonNullable<Status['tiers']>
  status: Status | undefined
  plan: CampaignPlan['tiers']
  created: string[]
  deleted: string[]
}

export function decideZones(observed: Observation): ZoneDecision {
  const { actions, status } = decide(observed)
  const plan = actions.flatMap((action) => (action.kind === 'applyCampaign' ? [action.plan] : []))[0]
  return {
    tiers: status?.tiers ?? [],
    status,
    plan: plan?.tiers ?? [],
    created: actions
      .flatMap((action) => (action.kind === 'createEdgeController' ? [action.edgeController] : []))
      .map(({ zone, epoch }) => `${zone}/${epoch}`),
    deleted: actions.flatMap((action) => (action.kind === 'deletePod' ? [action.name] : [])),
  }
}
