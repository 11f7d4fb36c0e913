// Which nodes hear of a higher version now. Only some fetch it at the same time. An agent of an older release switches at once: it
// hears of the version when the window is open, and never where its owner has to confirm it. Pure.
import { installedOn, portionOf, type FleetNode, type Portion } from './step-nodes.ts'

export interface Telling {
  readonly version: number
  /** Of all nodes that should have the version. */
  readonly places: number
  /** Whether the node would switch no sooner than it may. */
  readonly mayHear: (node: string) => boolean
  /** Whether the agent has fetched the version, and waits. */
  readonly isPrepared: (node: string) => boolean
  /** Whether the agent has failed to load the version, and leaves its place to another. */
  readonly hasGivenUp: (node: FleetNode) => boolean
}

export function placesOf(concurrency: Portion, nodes: number): number {
  return Math.max(1, portionOf(concurrency, nodes, Math.ceil))
}

/** @param nodes that should have the version */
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

/** Nodes that may have the candidate without saying so. One that is held and connected says what it has. */
export function nodesEverTold(nodes: readonly FleetNode[], told: ReadonlySet<string>): string[] {
  const mayHave = (node: FleetNode): boolean =>
    (told.has(node.name) || node.wasTold) && !(node.isHeld && node.isConnected)
  return nodes.filter(mayHave).map(({ name }) => name)
}
