// Decides which edge controller pods to create and delete for the given placements. Pure.
import type { EdgeControllerView } from '#operator/objects.ts'
import type { Action, Observation } from '../decision.ts'
import { poolByName } from '../pool.ts'
import { isFinished, type Placement } from './placement.ts'

/** Lists pods that match no placement. A pod of a later epoch is kept, as it means that the observation is stale. */
export function superseded({ edgeControllers }: Observation, placed: Placement[]): EdgeControllerView[] {
  return edgeControllers.filter((pod) => {
    const placement = placed.find(({ zone }) => zone === pod.zone)
    return placement === undefined || (pod.epoch <= placement.epoch && pod.name !== placement.pod)
  })
}

export function createEdgeControllers(seen: Observation, placed: Placement[]): Action[] {
  const { edgeControllers } = seen
  return placed
    .filter(({ node, lost, podUid }) => node !== '' && lost === undefined && podUid === undefined)
    .filter(
      ({ zone, node }) =>
        !edgeControllers.some((pod) => pod.zone === zone && pod.node === node && !isFinished(pod)),
    )
    .map(({ pod, node, zone, epoch, members }) => ({
      kind: 'createEdgeController',
      edgeController: { name: pod, node, zone, epoch, ...rateAt(seen, node, members) },
    }))
}

/** Uses the node's own limit. A non-training node has none, so use the zone's lowest: they likely share a link. */
function rateAt(seen: Observation, node: string, members: string[]): { bytesPerSecond?: number } {
  const pool = poolByName(seen)
  const known = (pool.has(node) ? [node] : members).map((name) => pool.get(name)?.bytesPerSecond ?? Infinity)
  const bytesPerSecond = Math.min(...known)
  return bytesPerSecond < Infinity ? { bytesPerSecond } : {}
}
