// The next version of a model answers requests unseen before it takes over, where the hub wants that: a hundred, or as many as come
// within an hour. One that fails most of them, or ends the process three times meanwhile, is refused before any client meets it.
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
  /** Milliseconds of a clock that does not jump. */
  readonly now?: () => number
}

export class UnseenTrials {
  readonly #counts: AnswerCounts
  readonly #now: () => number
  /** Notes, over the death of the process, what it died of. */
  readonly #minutes: FirstMinutes
  readonly #trials = new Map<string, Trial>()
  /** Models whose next version is loaded for its trial. */
  readonly #running = new Set<string>()

  constructor({ store, circumstances, counts, now = () => performance.now() }: UnseenTrialsOptions) {
    this.#counts = counts
    this.#now = now
    const period = 'while it answered requests unseen'
    const file = 'unseen-minutes.json'
    this.#minutes = new FirstMinutes({ store, circumstances, file, period })
  }

  /** Loads the version for its trial, which begins with that. */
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

  /** The node cannot have both versions in memory: the next one takes over without a trial. */
  skip({ model, ...name }: Serving['manifest']): void {
    if (this.#trials.get(keyOf(name))?.digest !== model.digest)
      this.#trials.set(keyOf(name), { digest: model.digest, untilMs: 0 })
  }

  /** The next version answers no more, for whatever reason. */
  end(model: ModelName): void {
    this.#running.delete(keyOf(model))
    this.#minutes.end(model)
  }

  /** The version gets a new trial. One that is under way continues, as its thread stays loaded. */
  async forget(next: Serving['manifest']): Promise<void> {
    const { digest } = next.model
    const key = keyOf(next)
    if (this.#trials.get(key)?.digest === digest && !this.#running.has(key)) this.#trials.delete(key)
    await this.#minutes.forget(next, digest)
  }

  /** Whether the version has to answer further requests. */
  isOpen(next: Serving['manifest']): boolean {
    try {
      return !this.isOver(next)
    } catch {
      return false
    }
  }

  /** Before the process ends in order. */
  close(): void {
    this.#minutes.close()
  }

  /** Throws ModelRefused when the version has failed. */
  isOver(next: Serving['manifest']): boolean {
    const trial = this.#trials.get(keyOf(next))
    if (trial?.digest !== next.model.digest) return false
    if (trial.refusal) throw trial.refusal
    const { bad, total } = this.#counts.of(next, 'errorRate')
    if (total < REQUESTS) return this.#now() >= trial.untilMs
    if (bad <= total / 2) return true
    throw new ModelRefused('ModelUnusable', `it failed ${bad} of ${total} requests that it answered unseen`)
  }
}
