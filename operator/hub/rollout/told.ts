// Decides which nodes are sent a higher version now, within the concurrency limit. Older agents switch immediately, so
// they are sent the version only during a window, and never if confirmation is required. Pure.
import { installedOn, portionOf, type FleetNode, type Portion } from './step-nodes.ts'

export interface Telling {
  readonly version: number
  /** Maximum number of concurrent downloads. */
  readonly places: number
  /** Whether the node can be sent the version without switching earlier than allowed. */
  readonly mayHear: (node: string) => boolean
  /** Whether the agent has downloaded the version and is waiting to switch. */
  readonly isPrepared: (node: string) => boolean
  /** Whether the agent has failed to load the version, which frees its download slot. */
  readonly hasGivenUp: (node: FleetNode) => boolean
}

export function placesOf(concurrency: Portion, nodes: number): number {
  return Math.max(1, portionOf(concurrency, nodes, Math.ceil))
}

/** @param nodes the nodes that should have the version */
export function toldNodes(nodes: readonly FleetNode[], telling: Telling): ReadonlySet<string> {
  const { version, places, mayHear, isPrepared, hasGivenUp } = telling
  const told = new Set<string>()
  let fetching = 0
  for (const node of nodes) {
    const { name, isConnected } = node
    const loaded = installedOn(node)
    if (loaded !== version && !mayHear(name)) continue
    const isDone = loaded === version || hasGivenUp(node) || isPrepared(name)
    if (!isDone && fetching >= places) continue
    told.add(name)
    if (!isDone && isConnected) fetching += 1
  }
  return told
}

/** Returns the nodes that may have the candidate without reporting it. Held, connected nodes report reliably. */
export function nodesEverTold(nodes: readonly FleetNode[], told: ReadonlySet<string>): string[] {
  const mayHave = (node: FleetNode): boolean =>
    (told.has(node.name) || node.wasTold) && !(node.isHeld && node.isConnected)
  return nodes.filter(mayHave).map(({ name }) => name)
}
