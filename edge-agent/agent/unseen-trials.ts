// Shadow trials: if the hub requests it, the next version handles mirrored requests before activation, 100 of them or
// as many as arrive in an hour. A version that fails most of them, or crashes the process three times, is rejected.
import type { AnswerCounts } from './answer-counts.ts'
import type { Serving } from './catalogue.ts'
import { FirstMinutes, type FirstMinutesOptions } from './first-minutes.ts'
import { ModelRefused } from './refusals.ts'
import { type ModelName, keyOf } from './verify.ts'

const REQUESTS = 100
const UNSEEN_MS = 3_600_000

interface Trial {
  readonly digest: string
  readonly untilMs: number
  readonly refusal?: ModelRefused
}

export interface UnseenTrialsOptions extends Pick<FirstMinutesOptions, 'store' | 'circumstances'> {
  readonly counts: AnswerCounts
  /** Monotonic clock, in milliseconds. */
  readonly now?: () => number
}

export class UnseenTrials {
  readonly #counts: AnswerCounts
  readonly #now: () => number
  /** Counts crashes during a trial across restarts. */
  readonly #minutes: FirstMinutes
  readonly #trials = new Map<string, Trial>()
  /** Models whose next version is loaded for its trial. */
  readonly #running = new Set<string>()

  constructor({ store, circumstances, counts, now = () => performance.now() }: UnseenTrialsOptions) {
    this.#counts = counts
    this.#now = now
    const period = 'during its shadow trial'
    const file = 'unseen-minutes.json'
    this.#minutes = new FirstMinutes({ store, circumstances, file, period })
  }

  /** Loads the version and starts its trial. */
  async begin(next: Serving['manifest'], load: () => Promise<Serving['thread']>): Promise<Serving['thread']> {
    const { digest } = next.model
    try {
      await this.#minutes.admit(next, digest)
    } catch (error) {
      if (error instanceof ModelRefused) this.#trials.set(keyOf(next), { digest, untilMs: 0, refusal: error })
      throw error
    }
    const observer = await this.#minutes.begin(next, digest, { isNew: true })
    const thread = await load()
    thread.observe(observer)
    this.#running.add(keyOf(next))
    this.#counts.begin(next)
    this.#trials.set(keyOf(next), { digest, untilMs: this.#now() + UNSEEN_MS })
    return thread
  }

  /** Skips the trial, because both versions do not fit in memory. */
  skip({ model, ...name }: Serving['manifest']): void {
    if (this.#trials.get(keyOf(name))?.digest !== model.digest)
      this.#trials.set(keyOf(name), { digest: model.digest, untilMs: 0 })
  }

  /** Call when the next version stops receiving shadow requests, for any reason. */
  end(model: ModelName): void {
    this.#running.delete(keyOf(model))
    this.#minutes.end(model)
  }

  /** Allows a new trial. A running trial continues, because its thread stays loaded. */
  async forget(next: Serving['manifest']): Promise<void> {
    const { digest } = next.model
    const key = keyOf(next)
    if (this.#trials.get(key)?.digest === digest && !this.#running.has(key)) this.#trials.delete(key)
    await this.#minutes.forget(next, digest)
  }

  /** Whether the trial needs more requests. */
  isOpen(next: Serving['manifest']): boolean {
    try {
      return !this.isOver(next)
    } catch {
      return false
    }
  }

  /** Call before a graceful shutdown. */
  close(): void {
    this.#minutes.close()
  }

  /** Throws ModelRejectedError if the version failed its trial. */
  isOver(next: Serving['manifest']): boolean {
    const trial = this.#trials.get(keyOf(next))
    if (trial?.digest !== next.model.digest) return false
    if (trial.refusal) throw trial.refusal
    const { bad, total } = this.#counts.of(next, 'errorRate')
    if (total < REQUESTS) return this.#now() >= trial.untilMs
    if (bad <= total / 2) return true
    throw new ModelRefused('ModelUnusable', `the version failed ${bad} of ${total} shadow requests`)
  }
}
