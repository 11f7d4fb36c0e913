// Applies the hub's plans serially and retries on failure. Each plan is a full snapshot, so only the newest is kept.
import { SerialQueue } from '#util/serial-queue.ts'
import type { TierPlan } from '#federation/wire/generated/tributary.ts'

const RETRY_MS = 5_000

export interface PlanInboxOptions {
  /** Must be idempotent. */
  readonly apply: (plan: TierPlan) => Promise<void>
  readonly onProblem: (error: unknown) => void
}

export class PlanInbox {
  readonly #options: PlanInboxOptions
  #newest: TierPlan | undefined
  readonly #queue = new SerialQueue()
  #timer: NodeJS.Timeout | undefined
  #stopped = false

  constructor(options: PlanInboxOptions) {
    this.#options = options
  }

  put(plan: TierPlan): void {
    this.#newest = plan
    this.#schedule()
  }

  /** No plan is applied after this resolves. */
  async stop(): Promise<void> {
    this.#stopped = true
    clearTimeout(this.#timer)
    await this.#queue.idle()
  }

  #schedule(): void {
    clearTimeout(this.#timer)
    this.#queue.add(async () => await this.#applyNewest())
  }

  async #applyNewest(): Promise<void> {
    const plan = this.#newest
    if (!plan || this.#stopped) return
    try {
      await this.#options.apply(plan)
      if (this.#newest === plan) this.#newest = undefined
    } catch (error) {
      this.#options.onProblem(error)
      clearTimeout(this.#timer)
      if (!this.#isStopped()) this.#timer = setTimeout(() => this.#schedule(), RETRY_MS)
    }
  }

  #isStopped(): boolean {
    return this.#stopped
  }
}
