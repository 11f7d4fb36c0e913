/* Restarts the process under test when it exits. All rounds share a restarter, as an exit may be noticed late. */
import type { Victim } from './victim.ts'

export interface Crash<Snapshot> {
  /** The state captured before the restart. */
  readonly scene: Snapshot
  /** Resolves to the `performance.now()` time at which the restart completed. */
  readonly back: Promise<number>
}

export class Restarter<Snapshot> {
  readonly #process: Victim['process']
  readonly #inspect: () => Snapshot
  readonly #watching: Promise<void>
  #onCrash: (crash: Crash<Snapshot>) => void = () => undefined
  #restarted: Promise<unknown> = Promise.resolve()
  #isStopped = false

  /** @param inspect called after each exit, before the restart */
  constructor({ process }: Victim, inspect: () => Snapshot) {
    this.#process = process
    this.#inspect = inspect
    this.#watching = this.#watch()
  }

  async nextCrash(): Promise<Crash<Snapshot>> {
    return new Promise((resolve) => (this.#onCrash = resolve))
  }

  /** Kills the victim without restarting it. */
  async end(): Promise<void> {
    this.#isStopped = true
    // If the process is starting, wait for it. Killing it now would only trigger another attempt to start it.
    await this.#restarted
    this.#process.sendKill()
    await this.#watching
  }

  async #watch(): Promise<void> {
    for (;;) {
      await this.#process.waitForExit()
      if (this.#isStopped) return
      const scene = this.#inspect()
      const back = this.#process.start().then(() => performance.now())
      this.#restarted = back
      this.#onCrash({ scene, back })
      await back
    }
  }
}
