// Runs async tasks one at a time, in FIFO order.

export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve()

  /** Returns the task's result. A failed task does not block later tasks. */
  run<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(work)
    this.#last = result.catch(() => undefined)
    return result
  }

  /** @param work a fire-and-forget task, which must handle its own errors */
  add(work: () => Promise<unknown>): void {
    this.#last = this.#last.then(work)
  }

  /** Resolves when all tasks queued so far have finished. */
  async idle(): Promise<void> {
    await this.#last
  }
}
