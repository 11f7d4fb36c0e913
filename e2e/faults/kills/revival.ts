/*
 * Restarts the victim whenever it exits. Watches across rounds, because an exit may only be noticed after its round has
 * finished.
 */
import type { Victim } from './victim.ts'

export interface Death<Scene> {
  /** The state captured before the restart. */
  readonly scene: Scene
  /** Resolves to the `performance.now()` time at which the restart completed. */
  readonly back: Promise<number>
}

export class Revival<Scene> {
  readonly #process: Victim['process']
  readonly #inspect: () => Scene
  readonly #whenOver: Promise<void>
  #onDeath: (death: Death<Scene>) => void = () => undefined
  #back: Promise<unknown> = Promise.resolve()
  #isOver = false

  /** @param inspect called after each exit, before the restart */
  constructor({ process }: Victim, inspect: () => Scene) {
    this.#process = process
    this.#inspect = inspect
    this.#whenOver = this.#watch()
  }

  /** Resolves at the next exit. */
  async death(): Promise<Death<Scene>> {
    return new Promise((resolve) => (this.#onDeath = resolve))
  }

  /** Kills the victim without restarting it. */
  async end(): Promise<void> {
    this.#isOver = true
    // Wait for a pending start, which would retry if it were killed now.
    await this.#back
    this.#process.strike()
    await this.#whenOver
  }

  async #watch(): Promise<void> {
    for (;;) {
      await this.#process.gone()
      if (this.#isOver) return
      const scene = this.#inspect()
      const back = this.#process.start().then(() => performance.now())
      this.#back = back
      this.#onDeath({ scene, back })
      await back
    }
  }
}
