// The streams of agents, by node. After a change the hub looks at those that it concerns, and tells 100 a second: what ten thousand
// agents fetch then holds up nobody else. A look that finds nothing new costs little, so a canary does not wait behind the fleet.
export interface AgentStream {
  /** Tells the agent what its node should serve, where that has changed. Returns whether it has. */
  update(): boolean
}

/** Looks. */
const IN_A_SECOND = 2_000
const LOOKS_A_MESSAGE = 20

export class Agents {
  readonly #streams = new Map<string, AgentStream>()
  readonly #concerned = new Set<string>()
  /** How many may be looked at until this second is over. */
  #left = IN_A_SECOND
  #second: NodeJS.Timeout | undefined

  /** Something has changed for these nodes. */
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

  /** Returns false when a newer stream of the node has taken its place. */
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
