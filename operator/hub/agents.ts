// Open agent streams, by node. Updates are limited to 100 messages per second, so that downloads by 10,000 agents do
// not starve other clients. Checking an unchanged node is cheap, so a canary does not queue behind the fleet.
export interface AgentStream {
  /** Sends the node's desired models if they changed. Returns true if a message was sent. */
  update(): boolean
}

/** Checking a stream costs 1; sending a message costs MESSAGE_COST. */
const IN_A_SECOND = 2_000
const LOOKS_A_MESSAGE = 20

export class Agents {
  readonly #streams = new Map<string, AgentStream>()
  readonly #concerned = new Set<string>()
  /** Budget remaining in the current second. */
  #left = IN_A_SECOND
  #second: NodeJS.Timeout | undefined

  /** Queues an update for each of these nodes that is connected. */
  update(nodes: Iterable<string>): void {
    for (const node of nodes) if (this.#streams.has(node)) this.#concerned.add(node)
    this.#updateSome()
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
    clearTimeout(this.#second)
    this.#streams.clear()
  }

  #updateSome(): void {
    for (const node of this.#concerned) {
      if (this.#left <= 0) break
      this.#concerned.delete(node)
      this.#left -= this.#streams.get(node)?.update() ? LOOKS_A_MESSAGE : 1
    }
    if (this.#left === IN_A_SECOND) return
    this.#second ??= setTimeout(() => {
      this.#second = undefined
      this.#left = IN_A_SECOND
      this.#updateSome()
    }, 1_000)
  }
}
