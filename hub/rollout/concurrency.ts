// Decides which nodes are sent a higher version now, within the concurrency limit. Pure.
import {
  getInstalledVersion,
  resolveCount,
  type FleetNode,
  type CountOrPercent,
} from './planner/step-nodes.ts'

export interface NotifyOptions {
  readonly version: number
  readonly maxConcurrent: number
  /** Whether nodes can be sent the version without switching earlier than allowed. */
  readonly canNotify: boolean
  /** Whether the agent has failed to load the version. Such a failure frees the node's download slot. */
  readonly hasFailedToLoad: (node: FleetNode) => boolean
}

export function getMaxConcurrent(concurrency: CountOrPercent, nodes: number): number {
  return Math.max(1, resolveCount(concurrency, nodes, Math.ceil))
}

/** `nodes` lists every node that should eventually have the version. */
export function selectNodesToNotify(
  nodes: readonly FleetNode[],
  options: NotifyOptions,
): ReadonlySet<string> {
  const { version, maxConcurrent, canNotify, hasFailedToLoad } = options
  const notified = new Set<string>()
  let fetching = 0
  for (const node of nodes) {
    const { name, isConnected } = node
    const loaded = getInstalledVersion(node)
    if (loaded !== version && !canNotify) continue
    const isDone = loaded === version || hasFailedToLoad(node) || node.preparedVersion === version
    if (!isDone && fetching >= maxConcurrent) continue
    notified.add(name)
    if (!isDone && isConnected) fetching += 1
  }
  return notified
}

/** Returns the nodes that may have received the candidate, except for connected nodes on hold. */
export function listEverNotified(nodes: readonly FleetNode[], notified: ReadonlySet<string>): string[] {
  const mayHave = (node: FleetNode): boolean =>
    (notified.has(node.name) || node.wasNotified) && !(node.isHeld && node.isConnected)
  return nodes.filter(mayHave).map(({ name }) => name)
}
