// Keeps edge controllers running after a campaign completes, until their zones' agents have the published version, so
// that the version crosses each zone's uplink only once. Pure.
import type { AgentState } from '#federation/wire/generated/tributary.ts'
import { isTrue } from '#operator/conditions.ts'
import type { Observation } from '../decision.ts'
import { publishedVersion } from '../progress.ts'
import type { Situation } from '../situation.ts'
import { stateOf } from './placement.ts'
import type { Placement } from './placement.ts'

/** Maximum retention after the campaign ends. Slower agents fetch the version from the hub. */
const LONGEST_MS = 10 * 60_000

/**
 * Returns the retention deadline in Unix milliseconds. Undefined if the controllers have nothing to distribute: the
 * campaign is not complete or published nothing, or no connected agent still needs the version.
 */
export function rollOutEnd(seen: Observation, situation: Situation, placed: Placement[]): number | undefined {
  if (situation.kind !== 'ended' || situation.outcome === 'Failed') return undefined
  const end = completedAt(seen) + LONGEST_MS
  if (seen.edgeControllers.length === 0 || !seen.model || seen.now >= end) return undefined
  const { agents } = seen.model
  // Keep the edge controllers running through a hub restart.
  if (seen.hub.kind === 'unreachable' || agents === undefined) return end
  const version = publishedVersion(seen)
  return version !== undefined && agents.some(awaits(version, servedBy(seen, placed))) ? end : undefined
}

/** Lists the nodes whose edge controller is connected. */
function servedBy(seen: Observation, placed: Placement[]): Set<string> {
  const there = placed.filter((placement) => stateOf(seen, placement)?.connected)
  return new Set(there.flatMap(({ members }) => members))
}

function awaits(published: number, served: Set<string>): (agent: AgentState) => boolean {
  return ({ node, connected, version, failedVersion }) =>
    connected && served.has(node) && version < published && failedVersion !== published
}

/** Returns the current time if this reconcile completes the campaign. */
function completedAt({ campaign, now }: Observation): number {
  const { conditions } = campaign.status ?? {}
  if (!isTrue(conditions, 'Complete')) return now
  return Date.parse(conditions?.find(({ type }) => type === 'Complete')?.lastTransitionTime ?? '')
}
