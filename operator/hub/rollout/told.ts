// Which of the chosen nodes hear of the version now. Only some fetch it at the same time. An agent of an older release switches at once: it
// hears of the version when the window is open. Pure.
import { portionOf, type FleetNode, type Portion } from './step-nodes.ts'

export interface Telling {
  readonly version: number
  readonly chosen: ReadonlySet<string>
  readonly concurrency: Portion
  readonly isWindowOpen: boolean
  /** Whether the agent waits for its window by itself. */
  readonly canWait: (node: string) => boolean
  /** Whether the agent has fetched the version, and waits. */
  readonly isPrepared: (node: string) => boolean
}

export function toldNodes(nodes: readonly FleetNode[], telling: Telling): ReadonlySet<string> {
  const { version, chosen, isWindowOpen, canWait, isPrepared } = telling
  const places = Math.max(1, portionOf(telling.concurrency, chosen.size, Math.ceil))
  const told = new Set<string>()
  let fetching = 0
  for (const { name, isConnected, version: loaded, failedVersion } of nodes) {
    if (!chosen.has(name)) continue
    const isDone = loaded === version || failedVersion === version || isPrepared(name)
    if (!isDone && (fetching >= places || !(isWindowOpen || canWait(name)))) continue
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
