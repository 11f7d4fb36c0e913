// An async latch that blocks callers while it is closed. The latch can be closed and reopened at any time.
import { raceAbort } from './sleep.ts'

export class Latch {
  #isOpen = false
  #opening = Promise.withResolvers<undefined>()

  open(): void {
    this.#isOpen = true
    this.#opening.resolve(undefined)
  }

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#opening = Promise.withResolvers<undefined>()
  }

  /** Resolves once the latch is open. Rejects with the signal's reason on abort. */
  async wait(signal: AbortSignal): Promise<void> {
    while (!this.#isOpen) {
      await raceAbort(this.#opening.promise, signal).catch(() => signal.throwIfAborted())
    }
    signal.throwIfAborted()
  }
}
