// The nodes of a rollout's steps. Each step has those of the steps before it. Pure.

export interface FleetNode {
  readonly name: string
  readonly isConnected: boolean
  /** It was connected a moment ago, or the hub has just started. */
  readonly isExpected: boolean
  /** It was told of the version on its way, so it may have it without saying so. */
  readonly wasTold: boolean
  /** Its owner, or a label, keeps the version that it has. */
  readonly isHeld: boolean
  /** The version that answers there; 0: none. */
  readonly version: number
  /** Since when it does. */
  readonly sinceMs: number
  readonly lastReportMs: number
  /** While no version answers, as during a restart of the agent: the one that did before. */
  readonly lastVersion?: number | undefined
  /** The version that it tried, and that failed in loading, shadowing or serving; 0: none. */
  readonly failedVersion: number
  /** Any failure that its agent reports, also one that is not the version's fault. */
  readonly problem?:
    { readonly version: number; readonly reason: string; readonly message: string } | undefined
  /** It has reconnected and not reported since. */
  readonly isReportStale?: boolean
  /** It has not connected since the hub started, so `lastReportMs` may be too early. */
  readonly isUnseen?: boolean
}

/** Failures that agents overcome by themselves. */
const TRANSIENT = ['DownloadFailed', 'AgentSilent']

export function installedOn({ version, lastVersion = 0 }: FleetNode): number {
  return version > 0 ? version : lastVersion
}

/** Whether the node will not load the version until someone repairs it. */
export function isBlocked({ problem }: FleetNode, version: number): boolean {
  return problem?.version === version && !TRANSIENT.includes(problem.reason)
}

/** A number of nodes, or a percentage. */
export type Portion = number | string

export interface Step {
  /** Changes when the step is edited. */
  readonly key: string
  /** How many nodes have the version, those of earlier steps included. */
  readonly nodes: Portion
  /** The only nodes to choose from; absent: all. */
  readonly selected?: ReadonlySet<string> | undefined
  readonly minReadyMs: number
}

export function portionOf(portion: Portion, all: number, round: (count: number) => number): number {
  if (typeof portion === 'number') return Math.min(portion, all)
  return round((Number.parseInt(portion, 10) * all) / 100)
}

/**
 * The nodes of the last of these steps. Those that have the version, or were told of it, keep their place: otherwise a version that takes
 * nodes down would walk through the fleet. The others are drawn from connected nodes first, as a silent or held one tells nothing.
 * @param nodes in the order in which they are drawn
 */
export function stepNodes(nodes: readonly FleetNode[], steps: readonly Step[], version: number): FleetNode[] {
  const drawn = new Set(
    nodes.filter((node) => installedOn(node) === version || (node.wasTold && !node.isHeld)),
  )
  const canTell = (node: FleetNode): boolean => node.isConnected && !node.isHeld
  const inOrder = [...nodes.filter(canTell), ...nodes.filter((node) => !canTell(node))]
  for (const { nodes: portion, selected } of steps) {
    const eligible = selected ? inOrder.filter(({ name }) => selected.has(name)) : inOrder
    const open = eligible.filter((node) => !drawn.has(node))
    const places = portionOf(portion, eligible.length, Math.ceil) - (eligible.length - open.length)
    for (const node of open.slice(0, Math.max(0, places))) drawn.add(node)
  }
  return nodes.filter((node) => drawn.has(node))
}
