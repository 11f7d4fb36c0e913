// Extends the condition of a running round with the disconnected nodes that the round is waiting for. Pure.
import { describeDisconnected } from '#crds/problems/campaign/disconnected.ts'
import { MAX_NAMED_NODES } from '#crds/problems/details.ts'
import { type ConditionState, formatTimestamp } from '#operator/runtime/conditions.ts'
import type { Observation } from '../types.ts'

export function withDisconnectedNodes(
  state: ConditionState,
  { hub, now, campaign }: Observation,
): ConditionState {
  const report = hub.kind === 'known' ? hub.state.disconnected : undefined
  // Check the expiry here, because the hub may go on reporting an expired wait while other nodes are still training.
  if (!report || report.untilUnixMs <= now) return state
  const disconnected = {
    nodes: report.nodes.slice(0, MAX_NAMED_NODES),
    count: report.count,
    until: formatTimestamp(report.untilUnixMs),
    areNeeded: report.areNeeded,
  }
  const message = `${state.message}; ${describeDisconnected(disconnected, campaign.spec)}`
  return { ...state, message, details: { disconnected } }
}
