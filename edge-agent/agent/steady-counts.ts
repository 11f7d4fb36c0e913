// Counts change with each answer. They are reported once a minute, at once when another version is loaded, and with every report
// while the node is on a rollout step. In between, a report repeats the last counts, so that it is not sent.
import type { ServedModel } from '#federation/wire/generated/tributary.ts'

import { keyOf } from './verify.ts'

const INTERVAL_MS = 60_000

export class SteadyCounts {
  readonly #random: () => number
  readonly #now: () => number
  #due = 0
  #loaded = ''
  #told: readonly ServedModel[] = []

  /**
   * @param random uniform in [0, 1)
   * @param now milliseconds of a clock that does not jump
   */
  constructor(random: () => number, now: () => number = () => performance.now()) {
    this.#random = random
    this.#now = now
  }

  /** The models with the counts to report now. */
  in(models: readonly ServedModel[], isMeasuring = false): ServedModel[] {
    const loaded = JSON.stringify(models.map((model) => [keyOf(model), model.version, model.digest]))
    if (isMeasuring || loaded !== this.#loaded || this.#now() >= this.#due) {
      this.#loaded = loaded
      this.#told = models
      // Agents that a new version reached together do not go on in step.
      this.#due = this.#now() + INTERVAL_MS * (0.75 + this.#random() / 2)
    }
    return models.map(({ details, ...model }, index) => {
      const counts = this.#told[index]?.details?.counts ?? []
      return details ? { ...model, details: { ...details, counts } } : model
    })
  }
}
