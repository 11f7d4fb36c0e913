// Selects the nodes of a rollout step. Each step includes the nodes of the earlier steps. Pure.

/** How long agents may take to reconnect after a disconnect or a hub restart. */
export const RECONNECT_GRACE_MS = 180_000

export interface FleetNode {
  readonly name: string
  readonly isConnected: boolean
  /** The node is expected to reconnect: it disconnected recently, or the hub has just started. */
  readonly isExpected: boolean
  /** The node was sent the candidate, so it may have loaded it without reporting that yet. */
  readonly wasNotified: boolean
  /** When this process first sent the candidate to the node. */
  readonly notifiedMs?: number | undefined
  /** The candidate version, once it is known to have reached the node. */
  readonly receivedVersion?: number | undefined
  /** A local override or the hold label keeps the node on its current version. */
  readonly isHeld: boolean
  /** The version being served; 0 if none. */
  readonly version: number
  /** When the node started serving `version`. */
  readonly sinceMs: number
  readonly lastReportMs: number
  /** The version that the node served last. Set while it serves nothing, e.g. during an agent restart. */
  readonly lastVersion?: number | undefined
  /** The version that the agent has downloaded and smoke-tested, but has not switched to. */
  readonly preparedVersion?: number | undefined
  /** The version that failed to load, shadow or serve on this node; 0 if none. */
  readonly failedVersion: number
  /** The last `failedVersion` that this process has seen, even if the agent no longer reports the failure. */
  readonly lastFailedVersion?: number | undefined
  /** Any failure that the agent reports, including those not caused by the version. */
  readonly problem?:
    | { readonly version: number; readonly reason: string; readonly message: string }
    | undefined
  /** The node has reconnected but not reported yet. */
  readonly isReportStale?: boolean
  /** The node has not connected since the hub started, so `lastReportMs` may be stale. */
  readonly isUnseen?: boolean
  /** The node is in no step, and gets a version once that is stable. */
  readonly isFollower?: boolean
}

/** Failures that agents recover from without intervention. */
const TRANSIENT = ['DownloadFailed', 'AgentSilent']

export function getInstalledVersion({ version, lastVersion = 0 }: FleetNode): number {
  return version > 0 ? version : lastVersion
}

/** Ignores failures that the node reported before it was sent the version. Those belong to an earlier attempt. */
export function hasFailed(node: FleetNode, version: number): boolean {
  return node.wasNotified && node.failedVersion === version
}

/** Whether the node cannot load the version without manual intervention. */
export function isBlocked({ problem }: FleetNode, version: number): boolean {
  return problem?.version === version && !TRANSIENT.includes(problem.reason)
}

export type CountOrPercent = number | string

export interface Step {
  /** Changes when the step is edited. */
  readonly key: string
  /** Cumulative number of nodes, including those of earlier steps. */
  readonly nodes: CountOrPercent
  /** Nodes that match the step's nodeSelector; all nodes if absent. */
  readonly selected?: ReadonlySet<string> | undefined
  readonly minReadyMs: number
  readonly shadowPercent: number
}

export function resolveCount(portion: CountOrPercent, all: number, round: (count: number) => number): number {
  if (typeof portion === 'number') return Math.min(portion, all)
  return round((Number.parseInt(portion, 10) * all) / 100)
}

/**
 * Selects the nodes of the last step in `steps`, preferring connected nodes that are not held. A node that has received
 * the version stays selected. Otherwise a version that crashes nodes would be sent to one node after another. Only the
 * nodes in `replaced` free their places for others.
 */
export function selectStepNodes(
  nodes: readonly FleetNode[],
  steps: readonly Step[],
  version: number,
  replaced: ReadonlySet<FleetNode> = new Set(),
): FleetNode[] {
  const holders = nodes.filter(
    (node) => getInstalledVersion(node) === version || (node.wasNotified && !node.isHeld),
  )
  const isAvailable = (node: FleetNode): boolean => node.isConnected && !node.isHeld
  const inOrder = [...nodes.filter(isAvailable), ...nodes.filter((node) => !isAvailable(node))]
  const kept = holders.filter((node) => !replaced.has(node))
  const chosen = new Set([...holders, ...fillPlaces(inOrder, steps, kept)])
  return nodes.filter((node) => chosen.has(node))
}

/** Adds nodes to those already chosen (`seated`) until every step has as many as it asks for. */
export function fillPlaces(
  nodes: readonly FleetNode[],
  steps: readonly Step[],
  seated: readonly FleetNode[] = [],
): Set<FleetNode> {
  const chosen = new Set(seated)
  for (const { nodes: portion, selected } of steps) {
    const eligible = selected ? nodes.filter(({ name }) => selected.has(name)) : nodes
    const open = eligible.filter((node) => !chosen.has(node))
    const slots = resolveCount(portion, eligible.length, Math.ceil) - (eligible.length - open.length)
    for (const node of open.slice(0, Math.max(0, slots))) chosen.add(node)
  }
  return chosen
}
