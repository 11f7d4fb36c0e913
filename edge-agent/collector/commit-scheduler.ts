// Schedules the collector's writes. Writes once a second, and also whenever a source is waiting to acknowledge
// messages. Requests that arrive during a write share the next write.

export interface CommitSchedulerOptions {
  /** The periodic write. */
  readonly write: () => Promise<void>
  /** The on-demand write. */
  readonly flush: () => Promise<void>
}

/** Upper bound on the age of unpersisted data when the process is killed. */
const COMMIT_MS = 1_000
/** Timeout for commit requests. A broker waits for acks, so a hung disk would otherwise block actuator input. */
const STALLED_MS = 5_000

export class CommitScheduler {
  readonly #options: CommitSchedulerOptions
  #next: PromiseWithResolvers<void> | undefined
  #wake = () => {}
  #isStalled = false

  constructor(options: CommitSchedulerOptions) {
    this.#options = options
  }

  /** Resolves when a write that started after this call has finished, or when the disk is stalled. */
  async request(): Promise<void> {
    if (this.#isStalled) return
    this.#next ??= Promise.withResolvers()
    this.#wake()
    await this.#next.promise
  }

  /** Runs until the signal aborts, then writes once more and resolves. Rejects if a write fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { write, flush } = this.#options
    signal.addEventListener(
      'abort',
      () => {
        this.#wake()
      },
      { once: true },
    )
    for (let dueMs = 0; !signal.aborted;) {
      const isDue = performance.now() >= dueMs
      if (isDue) dueMs = performance.now() + COMMIT_MS
      await this.#commit(isDue ? write : flush)
      await this.#wait(dueMs, signal)
    }
    await this.#commit(write)
  }

  async #commit(write: () => Promise<void>): Promise<void> {
    const requested = this.#next
    this.#next = undefined
    const timer = setTimeout(() => {
      this.#isStalled = true
      requested?.resolve()
      this.#next?.resolve()
      this.#next = undefined
    }, STALLED_MS)
    try {
      await write()
      requested?.resolve()
    } finally {
      clearTimeout(timer)
      this.#isStalled = false
    }
  }

  async #wait(dueMs: number, signal: AbortSignal): Promise<void> {
    if (this.#next || signal.aborted) return
    const { promise, resolve } = Promise.withResolvers<undefined>()
    this.#wake = () => {
      resolve(undefined)
    }
    const timer = setTimeout(this.#wake, Math.max(0, Math.ceil(dueMs - performance.now())))
    await promise
    clearTimeout(timer)
  }
}
