// Builds the hub's plan for each edge controller: its member nodes, quorum and deadline. Pure.
import { getZoneDeadline, getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import type { Zones } from '#crds/federated-round/hierarchy.ts'
import type { TierNode } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'
import type { Observation } from '../types.ts'
import type { Placement } from './placement.ts'

/** Omits zones without an edge controller; their nodes connect directly to the hub. */
export function buildZonePlans(
  { campaign }: Observation,
  placements: Placement[],
  participants: string[],
): TierNode[] {
  const zones = getZoneSettings(campaign.spec.hierarchy)
  if (!zones) return []
  return placements
    .filter(({ node, isNodeDeleted }) => node !== '' && !isNodeDeleted)
    .map(({ zone, node, pod, epoch, members, isAwaited }) => ({
      name: zone,
      parent: '',
      node,
      pod,
      epoch,
      nodes: members,
      minimumUpdates: getZoneQuorum(zones, countSelected(members, participants)),
      deadlineSeconds: getZoneDeadline(zones, campaign.spec.completion.deadlineSeconds),
      replacedWhenLost: isAwaited,
    }))
}

const toSet = memoize((names: readonly string[]) => new Set(names))

export function countSelected(members: readonly string[], participants: readonly string[]): number {
  const wanted = toSet(participants)
  return members.filter((node) => wanted.has(node)).length
}

function getZoneQuorum({ minUpdates }: Zones, participants: number): number {
  const wanted =
    typeof minUpdates === 'number'
      ? minUpdates
      : Math.ceil((Number.parseInt(minUpdates, 10) * participants) / 100)
  return Math.max(1, Math.min(wanted, participants))
}
