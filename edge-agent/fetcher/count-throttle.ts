// Throttles updates to the inference counts, so that not every request triggers a report. The counts are refreshed once
// a minute, when the loaded version changes, and on every report during a rollout step.
import type { ServedModel } from '#federation/wire/generated/tributary.ts'

import { modelKey } from '../model-server/store/verify.ts'

const INTERVAL_MS = 60_000

export class CountThrottle {
  readonly #random: () => number
  readonly #now: () => number
  #refreshAtMs = 0
  #loaded = ''
  #lastReported: readonly ServedModel[] = []

  /** `random` is uniform in [0, 1); `now` is a monotonic clock in milliseconds. */
  constructor(random: () => number, now: () => number = () => performance.now()) {
    this.#random = random
    this.#now = now
  }

  /** Returns the models with their last reported inference counts, or with new counts if a refresh is due. */
  apply(models: readonly ServedModel[], isMeasuring = false): ServedModel[] {
    const loaded = JSON.stringify(models.map((model) => [modelKey(model), model.version, model.digest]))
    if (isMeasuring || loaded !== this.#loaded || this.#now() >= this.#refreshAtMs) {
      this.#loaded = loaded
      this.#lastReported = models
      // Add jitter, so that agents do not report in lockstep after they receive a version at the same time.
      this.#refreshAtMs = this.#now() + INTERVAL_MS * (0.75 + this.#random() / 2)
    }
    return models.map(({ details, ...model }, index) => {
      const counts = this.#lastReported[index]?.details?.counts ?? []
      return details ? { ...model, details: { ...details, counts } } : model
    })
  }
}
