// Builds the hub's plan for each edge controller: its member nodes, quorum and deadline. Pure.
import { zonesOf } from '#crds/hierarchy.ts'
import type { Zones } from '#crds/hierarchy.ts'
import type { TierNode } from '#federation/wire/generated/tributary.ts'
import { once } from '#operator/once.ts'
import type { Observation } from '../decision.ts'
import type { Placement } from './placement.ts'

/** Omits zones without an edge controller; their nodes connect directly to the hub. */
export function edgeControllerPlans(
  { campaign }: Observation,
  placed: Placement[],
  asked: string[],
): TierNode[] {
  const zones = zonesOf(campaign.spec.hierarchy)
  if (!zones) return []
  return placed
    .filter(({ node, gone }) => node !== '' && !gone)
    .map(({ zone, node, pod, epoch, members, awaited }) => ({
      name: zone,
      parent: '',
      node,
      pod,
      epoch,
      nodes: members,
      minimumUpdates: quorumOf(zones, askedOf(members, asked)),
      deadlineSeconds: deadlineOf(zones, campaign.spec.completion.deadlineSeconds),
      replacedWhenLost: awaited,
    }))
}

const setOf = once((names: readonly string[]) => new Set(names))

export function askedOf(members: readonly string[], asked: readonly string[]): number {
  const wanted = setOf(asked)
  return members.filter((node) => wanted.has(node)).length
}

function quorumOf({ minUpdates }: Zones, asked: number): number {
  const wanted =
    typeof minUpdates === 'number' ? minUpdates : Math.ceil((Number.parseInt(minUpdates, 10) * asked) / 100)
  return Math.max(1, Math.min(wanted, asked))
}

function deadlineOf({ deadlineSeconds }: Zones, roundSeconds: number): number {
  return deadlineSeconds ?? Math.max(1, Math.floor(roundSeconds * 0.8))
}
