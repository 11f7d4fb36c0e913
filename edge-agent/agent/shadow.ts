// Mirrors a sample of requests to a shadow model (the previous or the next version) to measure how often the two agree.
// Clients never wait for it: the comparison runs after the response, and is skipped if either version is busy or memory
// is low.
import type { Logger } from 'pino'

import { memoryLimit } from '#federation/process/memory.ts'

import type { AnswerCounts } from './answer-counts.ts'
import type { Serving } from './catalogue.ts'
import { workingBytesOf } from './input-traits.ts'
import type { TensorValue } from './model-jobs.ts'
import { MEMORY_OF_FILE } from './model-loader.ts'
import { InferenceError } from './model-thread.ts'
import { differences, predictionsOf } from './predictions.ts'
import type { RememberedAnswer } from './remembered-answers.ts'
import type { RequestBudget } from './request-budget.ts'
import { type ModelName, keyOf } from './verify.ts'

/** A completed inference, with its inputs. */
export interface Answered extends RememberedAnswer {
  readonly thread: Serving['thread']
  readonly inputs: readonly TensorValue[]
  /** Requested output names; empty means all. */
  readonly names: readonly string[]
}

/** A stored version that should receive mirrored requests. */
export interface Companion {
  readonly manifest: Serving['manifest']
  /** Percentage of requests to mirror. */
  readonly percent: number
  /** True for the next version, false for the previous one. */
  readonly isNext: boolean
  readonly load: () => Promise<Serving['thread']>
}

interface Loaded extends Companion {
  /** Undefined if loading failed; the load is not retried. */
  readonly thread: Serving['thread'] | undefined
}

interface Answering extends Companion {
  readonly thread: Serving['thread']
}

export interface ShadowOptions {
  readonly counts: AnswerCounts
  readonly log: Logger
  /** A comparison needs as much memory as the original request. */
  readonly budget?: RequestBudget | undefined
  /** Uniform in [0, 1). */
  readonly random?: () => number
  /** Returns the bytes still available to this process. */
  readonly memoryLeft?: () => number
}

export class Shadow {
  readonly #options: ShadowOptions & Required<Pick<ShadowOptions, 'random' | 'memoryLeft'>>
  readonly #loaded = new Map<string, Loaded>()

  constructor(options: ShadowOptions) {
    const memoryLeft = () => memoryLimit() - process.memoryUsage.rss()
    this.#options = { random: Math.random, memoryLeft, ...options }
  }

  /**
   * Starts mirroring requests to this version. If it cannot be loaded, the reason is logged.
   * @returns whether the shadow model is running
   */
  async accompany(companion: Companion): Promise<boolean> {
    const key = keyOf(companion.manifest)
    const loaded = this.#loaded.get(key)
    const isKept = loaded && isSame(loaded, companion) && loaded.thread?.alive !== false
    const thread = isKept ? loaded.thread : await this.#load(companion)
    this.#loaded.set(key, { ...companion, thread })
    return thread !== undefined
  }

  /** Unloads all shadow models except these. */
  async keep(companions: readonly Companion[]): Promise<void> {
    for (const [key, loaded] of this.#loaded) {
      if (companions.some((companion) => isSame(companion, loaded))) continue
      this.#loaded.delete(key)
      await loaded.thread?.retire()
    }
  }

  /** Unloads this model's shadow. */
  async drop(model: ModelName): Promise<void> {
    await this.keep([...this.#loaded].flatMap(([key, loaded]) => (key === keyOf(model) ? [] : loaded)))
  }

  /** Call after every successful inference. */
  offer(answered: Answered): void {
    const { random, log } = this.#options
    const loaded = this.#loaded.get(keyOf(answered.manifest))
    const thread = loaded?.thread
    if (!thread || random() * 100 >= loaded.percent) return
    setImmediate(() => {
      const isGone = this.#loaded.get(keyOf(answered.manifest))?.thread !== thread
      if (isGone || answered.thread.isBusy || thread.isBusy) return
      this.#compare({ ...loaded, thread }, answered).catch((error: unknown) => {
        log.debug({ error: String(error) }, 'shadow comparison failed')
      })
    })
  }

  async close(): Promise<void> {
    for (const { thread } of this.#loaded.values()) await thread?.terminate()
  }

  async #load({ manifest, load }: Companion): Promise<Serving['thread'] | undefined> {
    const { log, memoryLeft } = this.#options
    const { namespace, name, version } = manifest
    const needed = manifest.model.size * MEMORY_OF_FILE
    const left = memoryLeft()
    try {
      if (needed <= left) return await load()
      const sizes = `the shadow model needs ${mebibytes(needed)} of memory, but only ${mebibytes(left)} are free`
      throw new Error(`${sizes}; raise agent.resources.limits.memory`)
    } catch (error) {
      const detail = error instanceof Error ? error.message : String(error)
      log.warn({ namespace, name, version, detail }, 'failed to load shadow model; agreement is not measured')
      return undefined
    }
  }

  async #compare({ manifest, isNext, thread }: Answering, answered: Answered): Promise<void> {
    const { inputs, names, predictions } = answered
    const memory = this.#options.budget?.open()
    memory?.add(workingBytesOf(inputs, thread.description))
    const infer = async () => await thread.run(inputs, names)
    const outputs = await (isNext ? this.#counted(manifest, infer) : infer()).finally(() =>
      memory?.shrinkTo(0),
    )
    const others = predictionsOf(outputs, thread.description.data)
    const judged = isNext ? manifest : answered.manifest
    this.#options.counts.add(judged, 'agreement', differences(predictions, others))
  }

  /** Shadow inferences of the next version count toward its error rate and latency like real ones. */
  async #counted<Outcome>(next: Serving['manifest'], infer: () => Promise<Outcome>): Promise<Outcome> {
    const { counts } = this.#options
    try {
      const outcome = await counts.timed(next, infer)
      counts.add(next, 'errorRate', { bad: 0, total: 1 })
      return outcome
    } catch (error) {
      if (error instanceof InferenceError && error.isModelFailure)
        counts.add(next, 'errorRate', { bad: 1, total: 1 })
      throw error
    }
  }
}

function isSame(one: Companion, other: Companion): boolean {
  return one.isNext === other.isNext && one.manifest.model.digest === other.manifest.model.digest
}

function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)} MiB`
}
