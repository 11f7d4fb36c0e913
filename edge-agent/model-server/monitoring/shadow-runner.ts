// Mirrors a sample of requests to a shadow model (the previous or next version) to measure agreement. The comparison
// runs after the response, and is skipped if either version is busy or memory is low.
import { isDeepStrictEqual } from 'node:util'

import type { Logger } from 'pino'

import { memoryLimit } from '#util/process/memory.ts'
import { getErrorMessage } from '#util/errors.ts'

import { formatMiB } from '#util/text/bytes.ts'
import type { InferenceStats } from './inference-stats.ts'
import type { ActiveModel } from '../install/catalog.ts'
import { estimateWorkingBytes } from '../runtime/input-checks.ts'
import type { ModelDescription } from '../runtime/messages.ts'
import type { TensorValue } from '#answers/tensors.ts'
import { LOAD_MEMORY_FACTOR } from '../runtime/loader.ts'
import { InferenceError } from '../runtime/model-thread.ts'
import { countDifferences, toPredictions } from '#answers/outputs/predictions.ts'
import type { CachedPrediction } from '../http/prediction-cache.ts'
import type { MediaDecoder } from '../media/decoder.ts'
import { findMediaInput } from '../media/media-input.ts'
import type { RequestBudget, Reservation } from '../http/request-budget.ts'
import { type ModelName, modelKey } from '../store/verify.ts'

export interface CompletedInference extends CachedPrediction {
  readonly thread: ActiveModel['thread']
  readonly inputs: readonly TensorValue[]
  /** The files that `inputs` were made from, if any. */
  readonly files?: readonly Uint8Array[] | undefined
  /** Requested output names; empty means all. */
  readonly names: readonly string[]
}

/** A stored version that should receive mirrored requests. */
export interface ShadowModel {
  readonly manifest: ActiveModel['manifest']
  /** Percentage of requests to mirror. */
  readonly percent: number
  /** True for the next version, false for the previous one. */
  readonly isNext: boolean
  readonly load: () => Promise<ActiveModel['thread']>
}

interface LoadedShadow extends ShadowModel {
  /** Undefined if loading failed; the load is not retried. */
  readonly thread: ActiveModel['thread'] | undefined
}

interface RunningShadow extends ShadowModel {
  readonly thread: ActiveModel['thread']
}

export interface ShadowOptions {
  readonly counts: InferenceStats
  readonly log: Logger
  /** A comparison needs as much memory as the original request. */
  readonly budget?: RequestBudget | undefined
  readonly decoder?: MediaDecoder | undefined
  /** Uniform in [0, 1). */
  readonly random?: () => number
  /** Returns the bytes still available to this process. */
  readonly memoryLeft?: () => number
}

export class ShadowRunner {
  readonly #options: ShadowOptions & Required<Pick<ShadowOptions, 'random' | 'memoryLeft'>>
  readonly #loaded = new Map<string, LoadedShadow>()

  constructor(options: ShadowOptions) {
    const memoryLeft = () => memoryLimit() - process.memoryUsage.rss()
    this.#options = { random: Math.random, memoryLeft, ...options }
  }

  /** Starts mirroring requests to this version. Logs the reason and returns false if it cannot be loaded. */
  async start(shadowModel: ShadowModel): Promise<boolean> {
    const key = modelKey(shadowModel.manifest)
    const loaded = this.#loaded.get(key)
    const canReuse = loaded && isSame(loaded, shadowModel) && loaded.thread?.alive !== false
    const thread = canReuse ? loaded.thread : await this.#load(shadowModel)
    this.#loaded.set(key, { ...shadowModel, thread })
    return thread !== undefined
  }

  async retainOnly(models: readonly ShadowModel[]): Promise<void> {
    for (const [key, loaded] of this.#loaded) {
      if (models.some((shadowModel) => isSame(shadowModel, loaded))) continue
      this.#loaded.delete(key)
      await loaded.thread?.retire()
    }
  }

  async drop(model: ModelName): Promise<void> {
    await this.retainOnly(
      [...this.#loaded].flatMap(([key, loaded]) => (key === modelKey(model) ? [] : loaded)),
    )
  }

  /** Call after every successful inference. */
  mirror(completed: CompletedInference): void {
    const { random, log } = this.#options
    const loaded = this.#loaded.get(modelKey(completed.manifest))
    const thread = loaded?.thread
    if (!thread || random() * 100 >= loaded.percent) return
    setImmediate(() => {
      const isGone = this.#loaded.get(modelKey(completed.manifest))?.thread !== thread
      if (isGone || completed.thread.isBusy || thread.isBusy) return
      this.#compare({ ...loaded, thread }, completed).catch((error: unknown) => {
        log.debug({ error: String(error) }, 'shadow comparison failed')
      })
    })
  }

  async close(): Promise<void> {
    for (const { thread } of this.#loaded.values()) await thread?.terminate()
  }

  async #load({ manifest, load }: ShadowModel): Promise<ActiveModel['thread'] | undefined> {
    const { log, memoryLeft } = this.#options
    const { namespace, name, version } = manifest
    const needed = manifest.model.size * LOAD_MEMORY_FACTOR
    const left = memoryLeft()
    try {
      if (needed <= left) return await load()
      const sizes = `the shadow model needs ${formatMiB(needed, 'ceil')} of memory, but only ${formatMiB(left, 'ceil')} are free`
      throw new Error(`${sizes}; raise agent.resources.limits.memory`)
    } catch (error) {
      const detail = getErrorMessage(error)
      log.warn({ namespace, name, version, detail }, 'failed to load shadow model; agreement is not measured')
      return undefined
    }
  }

  async #compare({ manifest, isNext, thread }: RunningShadow, completed: CompletedInference): Promise<void> {
    const { names, predictions } = completed
    const memory = this.#options.budget?.open()
    const run = async () => {
      const inputs = await this.#prepareInputs(completed, thread.description, memory)
      memory?.add(estimateWorkingBytes(inputs, thread.description))
      const infer = async () => await thread.run(inputs, names)
      return await (isNext ? this.#runAndCount(manifest, infer) : infer())
    }
    const outputs = await run().finally(() => memory?.shrinkTo(0))
    const others = toPredictions(outputs, thread.description.data)
    // An anomaly detector without a threshold has no class to compare.
    if (predictions.length === 0 || others.length === 0) return
    const evaluated = isNext ? manifest : completed.manifest
    this.#options.counts.add(evaluated, 'agreement', countDifferences(predictions, others))
  }

  /** A recreated EdgeModel may preprocess files differently. Each version must see them as it would when serving. */
  async #prepareInputs(
    { inputs, files, thread }: CompletedInference,
    shadow: ModelDescription,
    memory: Reservation | undefined,
  ): Promise<readonly TensorValue[]> {
    const { decoder } = this.#options
    const input = files && findMediaInput(shadow)
    if (!files || isDeepStrictEqual(input, findMediaInput(thread.description))) return inputs
    if (!input || !decoder || !memory) throw new Error('the shadow model takes no files')
    const { tensor } = await decoder.decode(files, input, { memory })
    return inputs.length === 1 ? [tensor] : inputs.map((each) => (each.name === tensor.name ? tensor : each))
  }

  /** Shadow inferences of the next version count toward its error rate and latency like real ones. */
  async #runAndCount<Outcome>(
    next: ActiveModel['manifest'],
    infer: () => Promise<Outcome>,
  ): Promise<Outcome> {
    const { counts } = this.#options
    try {
      const outcome = await counts.measureLatency(next, infer)
      counts.add(next, 'errorRate', { bad: 0, total: 1 })
      return outcome
    } catch (error) {
      if (error instanceof InferenceError && error.isModelFailure)
        counts.add(next, 'errorRate', { bad: 1, total: 1 })
      throw error
    }
  }
}

function isSame(one: ShadowModel, other: ShadowModel): boolean {
  return one.isNext === other.isNext && one.manifest.model.digest === other.manifest.model.digest
}
