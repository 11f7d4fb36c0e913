// Open agent streams, by node. Updates are limited to 100 messages per second, so that downloads by 10,000 agents do
// not starve other clients. Checking an unchanged node is cheap, so a canary does not queue behind the fleet.
export interface AgentStream {
  /** Sends the node's desired models if they changed. Returns true if a message was sent. */
  update(): boolean
}

/** Checking a stream costs 1; sending a message costs MESSAGE_COST. */
const BUDGET_PER_SECOND = 2_000
const MESSAGE_COST = 20

export class AgentStreams {
  readonly #streams = new Map<string, AgentStream>()
  readonly #pending = new Set<string>()
  #budget = BUDGET_PER_SECOND
  #refillTimer: NodeJS.Timeout | undefined

  /** Queues an update for each of these nodes that is connected. */
  update(nodes: Iterable<string>): void {
    for (const node of nodes) if (this.#streams.has(node)) this.#pending.add(node)
    this.#drain()
  }

  updateAll(): void {
    this.update(this.#streams.keys())
  }

  add(node: string, stream: AgentStream): void {
    this.#streams.set(node, stream)
  }

  /** Returns false if a newer stream from the same node has replaced this stream. */
  remove(node: string, stream: AgentStream): boolean {
    if (this.#streams.get(node) !== stream) return false
    this.#streams.delete(node)
    return true
  }

  stop(): void {
    clearTimeout(this.#refillTimer)
    this.#streams.clear()
  }

  #drain(): void {
    for (const node of this.#pending) {
      if (this.#budget <= 0) break
      this.#pending.delete(node)
      this.#budget -= this.#streams.get(node)?.update() ? MESSAGE_COST : 1
    }
    if (this.#budget === BUDGET_PER_SECOND) return
    this.#refillTimer ??= setTimeout(() => {
      this.#refillTimer = undefined
      this.#budget = BUDGET_PER_SECOND
      this.#drain()
    }, 1_000)
  }
}
