// In a shadow trial, the next version handles mirrored requests before it is activated. The trial ends after 100
// requests or one hour. The version is rejected if it fails most requests or crashes the process three times.
import type { InferenceStats } from '../monitoring/inference-stats.ts'
import type { ActiveModel } from './catalog.ts'
import { CrashLoopGuard, type CrashLoopGuardOptions } from './crash-loop-guard.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import { type ModelName, modelKey } from '../store/verify.ts'

const TRIAL_REQUESTS = 100
const MAX_TRIAL_MS = 3_600_000

interface Trial {
  readonly digest: string
  readonly untilMs: number
  readonly rejection?: ModelRejectedError
}

export interface ShadowTrialsOptions extends Pick<CrashLoopGuardOptions, 'store' | 'circumstances'> {
  readonly counts: InferenceStats
  /** Monotonic clock, in milliseconds. */
  readonly now?: () => number
}

export class ShadowTrials {
  readonly #counts: InferenceStats
  readonly #now: () => number
  /** Counts the crashes during a trial. The count survives restarts. */
  readonly #crashGuard: CrashLoopGuard
  readonly #trials = new Map<string, Trial>()
  /** Models whose next version is loaded for its trial. */
  readonly #running = new Set<string>()

  constructor({ store, circumstances, counts, now = () => performance.now() }: ShadowTrialsOptions) {
    this.#counts = counts
    this.#now = now
    const period = 'during its shadow trial'
    const file = 'unseen-minutes.json'
    this.#crashGuard = new CrashLoopGuard({ store, circumstances, file, period })
  }

  async begin(
    next: ActiveModel['manifest'],
    load: () => Promise<ActiveModel['thread']>,
  ): Promise<ActiveModel['thread']> {
    const { digest } = next.model
    try {
      await this.#crashGuard.assertAllowed(next, digest)
    } catch (error) {
      if (error instanceof ModelRejectedError)
        this.#trials.set(modelKey(next), { digest, untilMs: 0, rejection: error })
      throw error
    }
    const observer = await this.#crashGuard.begin(next, digest, { isNew: true })
    const thread = await load()
    thread.observe(observer)
    this.#running.add(modelKey(next))
    this.#counts.begin(next)
    this.#trials.set(modelKey(next), { digest, untilMs: this.#now() + MAX_TRIAL_MS })
    return thread
  }

  /** Call when the two versions do not fit in memory together. */
  skip({ model, ...name }: ActiveModel['manifest']): void {
    if (this.#trials.get(modelKey(name))?.digest !== model.digest)
      this.#trials.set(modelKey(name), { digest: model.digest, untilMs: 0 })
  }

  /** Call when the next version stops receiving shadow requests, for any reason. */
  end(model: ModelName): void {
    this.#running.delete(modelKey(model))
    this.#crashGuard.end(model)
  }

  /** Allows a new trial. A running trial continues, because its thread stays loaded. */
  async forget(next: ActiveModel['manifest']): Promise<void> {
    const { digest } = next.model
    const key = modelKey(next)
    if (this.#trials.get(key)?.digest === digest && !this.#running.has(key)) this.#trials.delete(key)
    await this.#crashGuard.forget(next, digest)
  }

  /** Whether the trial needs more requests. */
  isOpen(next: ActiveModel['manifest']): boolean {
    try {
      return !this.isOver(next)
    } catch {
      return false
    }
  }

  /** Call before a graceful shutdown. */
  close(): void {
    this.#crashGuard.close()
  }

  /** Throws ModelRejectedError if the version failed its trial. */
  isOver(next: ActiveModel['manifest']): boolean {
    const trial = this.#trials.get(modelKey(next))
    if (trial?.digest !== next.model.digest) return false
    if (trial.rejection) throw trial.rejection
    const { bad, total } = this.#counts.get(next, 'errorRate')
    if (total < TRIAL_REQUESTS) return this.#now() >= trial.untilMs
    if (bad <= total / 2) return true
    throw new ModelRejectedError('ModelUnusable', `the version failed ${bad} of ${total} shadow requests`)
  }
}
