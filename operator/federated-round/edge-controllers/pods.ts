// Decides which edge controller pods to create and delete for the given placements. Pure.
import type { RateLimits } from '#crds/device-profile/link.ts'
import type { EdgeControllerView } from '#operator/runtime/types.ts'
import type { Action, Observation } from '../types.ts'
import { getPoolByName } from '../participants/pool.ts'
import type { Placement } from './placement.ts'
import { isFinished } from './pod-state.ts'

/** Lists pods that match no placement. Skips pods from a later epoch, which indicate a stale observation. */
export function findSupersededPods(
  { edgeControllers }: Observation,
  placements: Placement[],
): EdgeControllerView[] {
  return edgeControllers.filter((pod) => {
    const placement = placements.find(({ zone }) => zone === pod.zone)
    return placement === undefined || (pod.epoch <= placement.epoch && pod.name !== placement.pod)
  })
}

export function createEdgeControllers(observed: Observation, placements: Placement[]): Action[] {
  const { edgeControllers } = observed
  return placements
    .filter(({ node, lostReason, podUid }) => node !== '' && lostReason === undefined && podUid === undefined)
    .filter(
      ({ zone, node }) =>
        !edgeControllers.some((pod) => pod.zone === zone && pod.node === node && !isFinished(pod)),
    )
    .map(({ pod, node, zone, epoch, members }) => ({
      kind: 'createEdgeController',
      edgeController: { name: pod, node, zone, epoch, ...getControllerRateLimit(observed, node, members) },
    }))
}

/** Uses the node's bandwidth limit. Non-training nodes get the zone's lowest limit, as links are often shared. */
function getControllerRateLimit(observed: Observation, node: string, members: string[]): RateLimits {
  const pool = getPoolByName(observed)
  const nodes = (pool.has(node) ? [node] : members).flatMap((name) => pool.get(name) ?? [])
  const up = Math.min(...nodes.map((each) => each.bytesPerSecond ?? Infinity))
  const down = Math.min(
    ...nodes.map((each) => each.downloadBytesPerSecond ?? each.bytesPerSecond ?? Infinity),
  )
  return up < Infinity ? { bytesPerSecond: up, ...(down !== up && { downloadBytesPerSecond: down }) } : {}
}
