// Tracks nodes that cannot reach an edge controller that the hub can reach (firewall, wrong address, clock skew). Only
// a node can detect this problem. It falls back to the hub for a while, then retries the controller.

/** Delay before a node retries its controller. Each failed retry costs the node a 30 s timeout. */
export const RETRY_AFTER_MS = 600_000

export class FallbackNodes {
  readonly #onChange: () => void
  /** Fallback timers by zone and node. Undefined means that the node is retrying and the outcome is unknown. */
  readonly #zones = new Map<string, Map<string, NodeJS.Timeout | undefined>>()

  constructor(onChange: () => void) {
    this.#onChange = onChange
  }

  add(zone: string, node: string): void {
    const nodes = this.#zones.getOrInsertComputed(zone, () => new Map<string, NodeJS.Timeout | undefined>())
    clearTimeout(nodes.get(node))
    const retryController = (): void => {
      nodes.set(node, undefined)
      this.#onChange()
    }
    nodes.set(node, setTimeout(retryController, RETRY_AFTER_MS).unref())
  }

  isInFallback(zone: string, node: string): boolean {
    return this.#zones.get(zone)?.get(node) !== undefined
  }

  listNodes(zone: string): string[] {
    return [...(this.#zones.get(zone)?.keys() ?? [])].sort()
  }

  /** Records a controller's report that the node is connected. During a fallback, the report is ignored as stale. */
  markConnected(zone: string, node: string): void {
    if (!this.isInFallback(zone, node)) this.#zones.get(zone)?.delete(node)
  }

  /** Clears a zone, because a reconnecting controller may have restarted. */
  clear(zone: string): void {
    for (const timer of this.#zones.get(zone)?.values() ?? []) clearTimeout(timer)
    this.#zones.delete(zone)
  }

  stop(): void {
    for (const zone of this.#zones.keys()) this.clear(zone)
  }
}
