// Under secure aggregation an update counts only with its group. This tells the round whom it can still wait for.
import { getPlannedMasking } from '../plan/protection.ts'
import type { ReadyNode } from '../store/groups.ts'
import type { Campaign } from './campaign.ts'
import type { RoundFacts } from './decide.ts'
import { getOfflineTimes } from './offline-nodes.ts'
import type { Round } from './round.ts'

/** The nodes that could join a group now, in order of arrival. */
export function listReady({ presence }: Campaign, round: Round): ReadyNode[] {
  return [...round.groups.ready.values()].filter(
    ({ member: { node }, stream }) => presence.get(node).stream === stream && !round.getFailure(node),
  )
}

/** The nodes that are in no group, but may still join one. */
export function listUngrouped(campaign: Campaign, round: Round): string[] {
  const ready = listReady(campaign, round).map(({ member }) => member.node)
  const nodes = new Set([...round.attempt.participants, ...ready])
  return [...nodes].filter((node) => !round.groups.find(node) && !round.getFailure(node))
}

/** The members of a group that ended without a sum get a failure in each attempt. It must not end before they have. */
function listUnexplained(round: Round): string[] {
  const lost = round.groups.all().flatMap(({ record, nodes }) => (record.problem === undefined ? [] : nodes))
  return lost.filter((node) => !round.getFailure(node))
}

/** Stops waiting for nodes without a group once fewer than `minMembers` are online, as no new group can form. */
function endWithLastGroup(
  offlineMs: Map<string, number>,
  ungrouped: readonly string[],
  minMembers: number,
): void {
  const times = ungrouped.flatMap((node) => offlineMs.get(node) ?? []).sort((a, b) => a - b)
  const endsMs = times[ungrouped.length - minMembers]
  if (endsMs === undefined) return
  for (const node of ungrouped) offlineMs.set(node, Math.min(endsMs, offlineMs.get(node) ?? Infinity))
}

export function withGroups(facts: RoundFacts, campaign: Campaign, round: Round): RoundFacts {
  const settings = getPlannedMasking(campaign.plan)
  if (!settings || round.commit) return facts
  const open = round.groups.all().filter(({ isOpen }) => isOpen)
  if (open.length === 0 && facts.accepted.size >= (facts.enoughUpdates ?? Infinity)) return facts
  const ungrouped = listUngrouped(campaign, round)
  const mayDissolve = open.some(({ record }) => record.state !== 'Unmasking')
  const mayForm = mayDissolve || ungrouped.length >= settings.minMembers
  // A group belongs to the round, so its members are awaited even if this attempt did not select them.
  const members = open.flatMap(({ nodes }) => nodes)
  const awaited = new Set([...members, ...listUnexplained(round), ...(mayForm ? ungrouped : [])])
  const participants = [...new Set([...facts.participants, ...awaited])]
  const offlineMs = getOfflineTimes(campaign, round, participants)
  if (!mayDissolve) endWithLastGroup(offlineMs, ungrouped, settings.minMembers)
  return {
    ...facts,
    participants,
    offlineMs,
    failed: new Set(participants.filter((node) => !awaited.has(node))),
    ...(open.length > 0 && { enoughUpdates: undefined, probes: undefined }),
  }
}
