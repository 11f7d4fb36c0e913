// After a campaign completes, keeps each edge controller running until the agents in its zone have the published
// version. The version then crosses each zone's uplink only once. Pure.
import type { AgentState } from '#federation/wire/generated/tributary.ts'
import { isConditionTrue } from '#operator/runtime/conditions.ts'
import type { Observation } from '../types.ts'
import { getPublishedVersion } from '../progress.ts'
import type { Situation } from '../situation.ts'
import { findControllerState } from './placement.ts'
import type { Placement } from './placement.ts'

/** Maximum retention after the campaign ends. Slower agents fetch the version from the hub. */
const MAX_RETENTION_MS = 10 * 60_000

/** Returns when to stop the controllers (Unix ms), or undefined if they have nothing to distribute. */
export function getRetentionDeadline(
  observed: Observation,
  situation: Situation,
  placements: Placement[],
): number | undefined {
  if (situation.kind !== 'ended' || situation.outcome === 'Failed') return undefined
  const end = getCompletionTime(observed) + MAX_RETENTION_MS
  if (observed.edgeControllers.length === 0 || !observed.model || observed.now >= end) return undefined
  const { agents } = observed.model
  // Keep the edge controllers running through a hub restart.
  if (observed.hub.kind === 'unreachable' || agents === undefined) return end
  const version = getPublishedVersion(observed)
  return version !== undefined && agents.some(needsVersion(version, listServedNodes(observed, placements)))
    ? end
    : undefined
}

/** Lists the nodes whose edge controller is connected. */
function listServedNodes(observed: Observation, placements: Placement[]): Set<string> {
  const connected = placements.filter((placement) => findControllerState(observed, placement)?.connected)
  return new Set(connected.flatMap(({ members }) => members))
}

function needsVersion(published: number, served: Set<string>): (agent: AgentState) => boolean {
  return ({ node, connected, version, failedVersion }) =>
    connected && served.has(node) && version < published && failedVersion !== published
}

/** Returns when the campaign completed, or the current time if it completes in this reconcile. */
function getCompletionTime({ campaign, now }: Observation): number {
  const { conditions } = campaign.status ?? {}
  if (!isConditionTrue(conditions, 'Complete')) return now
  return Date.parse(conditions?.find(({ type }) => type === 'Complete')?.lastTransitionTime ?? '')
}
