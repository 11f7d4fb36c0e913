// Orders changes to a campaign. Per-node changes, such as accepting an update, run concurrently so that disk writes
// overlap. All other changes run exclusively and take priority, so a plan never waits behind a thousand updates.

/** A higher limit would delay the next exclusive change. */
const MAX_CONCURRENT = 32

interface QueuedChange {
  readonly node: string
  readonly start: () => void
}

export class ChangeQueue {
  readonly #signal: AbortSignal
  #isExclusiveRunning = false
  readonly #exclusiveQueue: (() => void)[] = []
  readonly #busyNodes = new Set<string>()
  readonly #nodeQueue: QueuedChange[] = []

  /** @param signal once aborted, all queued changes reject with the abort reason */
  constructor(signal: AbortSignal) {
    this.#signal = signal
  }

  async run<Result>(change: () => Promise<Result>): Promise<Result> {
    await new Promise<void>((resolve) => {
      this.#exclusiveQueue.push(resolve)
      this.#startNext()
    })
    try {
      this.#signal.throwIfAborted()
      return await change()
    } finally {
      this.#isExclusiveRunning = false
      this.#startNext()
    }
  }

  /** Runs a change that is independent of other nodes' changes. Changes of one node run in order. */
  async runForNode<Result>(node: string, change: () => Promise<Result>): Promise<Result> {
    await new Promise<void>((resolve) => {
      this.#nodeQueue.push({ node, start: resolve })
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

  /** Resolves when all running changes have finished. Call it after aborting the signal. */
  async drain(): Promise<void> {
    await this.run(() => Promise.resolve()).catch((error: unknown) => {
      if (!this.#signal.aborted) throw error
    })
  }

  #startNext(): void {
    if (this.#isExclusiveRunning) return
    if (this.#exclusiveQueue.length > 0) {
      if (this.#busyNodes.size > 0) return
      this.#isExclusiveRunning = true
      this.#exclusiveQueue.shift()?.()
      return
    }
    while (this.#busyNodes.size < MAX_CONCURRENT) {
      const next = this.#nodeQueue.findIndex(({ node }) => !this.#busyNodes.has(node))
      const [waiting] = next < 0 ? [] : this.#nodeQueue.splice(next, 1)
      if (!waiting) return
      this.#busyNodes.add(waiting.node)
      waiting.start()
    }
  }
}
