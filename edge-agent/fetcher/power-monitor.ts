// Limits how often the node's power is read, and thereby reported. A stuck driver never holds up a report for long.
import type { Logger } from 'pino'

import type { Power } from '#federation/wire/generated/tributary.ts'

import { readPower } from './power-supply.ts'

const INTERVAL_MS = 30_000
const TIMEOUT_MS = 2_000

export interface PowerOptions {
  /** Stands in for /sys/class/power_supply. */
  readonly powerSupplyDir?: string | undefined
  readonly log: Logger
}

export class PowerMonitor {
  readonly #options: PowerOptions
  readonly #now: () => number
  #power: Power | undefined
  #readAtMs = Number.NEGATIVE_INFINITY
  /** Set while a read is in progress. Resolves when it ends or times out. */
  #reading: Promise<void> | undefined
  #hasFailed = false

  /** `now` is a monotonic clock in milliseconds. */
  constructor(options: PowerOptions, now: () => number = () => performance.now()) {
    this.#options = options
    this.#now = now
  }

  /** Returns the last known state if reading fails. */
  async get(): Promise<Power | undefined> {
    if (this.#now() - this.#readAtMs >= INTERVAL_MS) this.#reading ??= this.#startReading()
    await this.#reading
    return this.#power
  }

  async #startReading(): Promise<void> {
    this.#readAtMs = this.#now()
    const timeout = Promise.withResolvers<undefined>()
    const timer = setTimeout(() => timeout.resolve(undefined), TIMEOUT_MS).unref()
    await Promise.race([this.#read(), timeout.promise])
    clearTimeout(timer)
  }

  async #read(): Promise<void> {
    const { powerSupplyDir: dir = '/sys/class/power_supply', log } = this.#options
    try {
      this.#power = await readPower(dir)
      this.#hasFailed = false
    } catch (error) {
      if (!this.#hasFailed) log.warn({ dir, error: String(error) }, 'failed to read the power supplies')
      this.#hasFailed = true
    }
    this.#reading = undefined
  }
}
