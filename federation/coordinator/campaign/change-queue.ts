// In which order a campaign changes. A change of one node, such as its accepted update, runs beside those of other nodes, so that the disk
// writes many at a time. All other changes run alone, and ahead of the nodes' that wait: a plan is not held up by a thousand updates.

/** More would hold up the next change that runs alone. */
const MOST_SIDE_BY_SIDE = 32

interface Waiting {
  readonly node: string
  readonly start: () => void
}

export class ChangeQueue {
  readonly #signal: AbortSignal
  #runsAlone = false
  readonly #alone: (() => void)[] = []
  readonly #busyNodes = new Set<string>()
  readonly #ofNodes: Waiting[] = []

  /** @param signal once it is aborted no change begins: each rejects with the signal's reason */
  constructor(signal: AbortSignal) {
    this.#signal = signal
  }

  /** Runs a change while no other runs. */
  async run<Result>(change: () => Promise<Result>): Promise<Result> {
    await new Promise<void>((resolve) => {
      this.#alone.push(resolve)
      this.#startNext()
    })
    try {
      this.#signal.throwIfAborted()
      return await change()
    } finally {
      this.#runsAlone = false
      this.#startNext()
    }
  }

  /** Runs a change that neither reads nor writes what those of other nodes write. Those of one node keep their order. */
  async runForNode<Result>(node: string, change: () => Promise<Result>): Promise<Result> {
    await new Promise<void>((resolve) => {
      this.#ofNodes.push({ node, start: resolve })
      this.#startNext()
    })
    try {
      this.#signal.throwIfAborted()
      return await change()
    } finally {
      this.#busyNodes.delete(node)
      this.#startNext()
    }
  }

  /** Resolves once the signal is aborted and no change runs any more. */
  async ended(): Promise<void> {
    await this.run(() => Promise.resolve()).catch((error: unknown) => {
      if (!this.#signal.aborted) throw error
    })
  }

  #startNext(): void {
    if (this.#runsAlone) return
    if (this.#alone.length > 0) {
      if (this.#busyNodes.size > 0) return
      this.#runsAlone = true
      this.#alone.shift()?.()
      return
    }
    while (this.#busyNodes.size < MOST_SIDE_BY_SIDE) {
      const next = this.#ofNodes.findIndex(({ node }) => !this.#busyNodes.has(node))
      const [waiting] = next < 0 ? [] : this.#ofNodes.splice(next, 1)
      if (!waiting) return
      this.#busyNodes.add(waiting.node)
      waiting.start()
    }
  }
}
