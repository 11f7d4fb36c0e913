// Another version answers some of the requests as well, unseen, to see how often both agree: the one before, or the next one before it
// takes over. Clients have their answers first, and none waits for it: while either version has other work, or where memory is short,
// nothing is compared.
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

/** An answer that a client has. */
export interface Answered extends RememberedAnswer {
  readonly thread: Serving['thread']
  readonly inputs: readonly TensorValue[]
  /** Of the outputs; none means all. */
  readonly names: readonly string[]
}

/** A version on the node's disk that should answer as well. */
export interface Companion {
  readonly manifest: Serving['manifest']
  /** Of the requests. */
  readonly percent: number
  /** It takes over afterwards. */
  readonly isNext: boolean
  readonly load: () => Promise<Serving['thread']>
}

interface Loaded extends Companion {
  /** Undefined where it could not be loaded: it is not tried again. */
  readonly thread: Serving['thread'] | undefined
}

interface Answering extends Companion {
  readonly thread: Serving['thread']
}

export interface ShadowOptions {
  readonly counts: AnswerCounts
  readonly log: Logger
  /** A comparison needs as much memory as its request did. */
  readonly budget?: RequestBudget | undefined
  /** Uniform in [0, 1). */
  readonly random?: () => number
  /** Bytes that this process may still use. */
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
   * From now on this version answers as well. One that cannot be loaded is not compared, and the log says why.
   * @returns whether it answers
   */
  async accompany(companion: Companion): Promise<boolean> {
    const key = keyOf(companion.manifest)
    const loaded = this.#loaded.get(key)
    const isKept = loaded && isSame(loaded, companion) && loaded.thread?.alive !== false
    const thread = isKept ? loaded.thread : await this.#load(companion)
    this.#loaded.set(key, { ...companion, thread })
    return thread !== undefined
  }

  /** Frees the memory of all versions but these. */
  async keep(companions: readonly Companion[]): Promise<void> {
    for (const [key, loaded] of this.#loaded) {
      if (companions.some((companion) => isSame(companion, loaded))) continue
      this.#loaded.delete(key)
      await loaded.thread?.retire()
    }
  }

  /** Frees the memory of this model's other version. */
  async drop(model: ModelName): Promise<void> {
    await this.keep([...this.#loaded].flatMap(([key, loaded]) => (key === keyOf(model) ? [] : loaded)))
  }

  /** To be called with every answer. */
  offer(answered: Answered): void {
    const { random, log } = this.#options
    const loaded = this.#loaded.get(keyOf(answered.manifest))
    const thread = loaded?.thread
    if (!thread || random() * 100 >= loaded.percent) return
    setImmediate(() => {
      const isGone = this.#loaded.get(keyOf(answered.manifest))?.thread !== thread
      if (isGone || answered.thread.isBusy || thread.isBusy) return
      this.#compare({ ...loaded, thread }, answered).catch((error: unknown) => {
        log.debug({ error: String(error) }, 'an answer was not compared')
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
      const sizes = `it needs ${mebibytes(needed)} of memory, and ${mebibytes(left)} are left`
      throw new Error(`${sizes}; give agents more (agent.resources.limits.memory)`)
    } catch (error) {
      const detail = error instanceof Error ? error.message : String(error)
      log.warn({ namespace, name, version, detail }, 'agreement with this version is not counted')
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

  /** What the next version does unseen counts as if a client had seen it. */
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
