// Loads models so that one that takes too much harms no other. A version that is new to the node is first tried in a process of its
// own, with the memory that is left. A version that has ended the serving process twice is not loaded again.
import { ChildEnded, type ChildOptions, inChild } from '#federation/process/child.ts'
import { type Journal, SetAside } from '#federation/process/journal.ts'
import type { BlobReference } from '#federation/wire/download.ts'

import type { Rebuilding, Trial } from './model-jobs.ts'
import { DEFAULT_LIMITS, ModelThread } from './model-thread.ts'
import { ModelRefused } from './refusals.ts'

export interface ModelLoader {
  /** Does what may end this process. Rejects with ModelRefused when the same has ended it twice. */
  readonly guarded: <Outcome>(digest: string, work: () => Promise<Outcome>) => Promise<Outcome>
  /** Loads the file and tries it on zeros, in a process that may fail. */
  readonly tryOut: (path: string, model: BlobReference, signal: AbortSignal) => Promise<void>
  /** Makes the file of a version from an older one, in a process that may fail. */
  readonly rebuild: (work: Rebuilding, signal: AbortSignal) => Promise<void>
  /** Loads exactly these bytes, which are the thread's from then on. */
  readonly load: (bytes: Uint8Array) => Promise<ModelThread>
}

export interface CarefulLoaderOptions {
  /** Module that imports thread.ts. */
  readonly entry: URL
  readonly journal: Journal
  readonly softwareVersion: string
  readonly pod?: string | undefined
  /** Present: models answer on a GPU where one works. It hears of each that is loaded. */
  readonly gpu?: { readonly onLoaded: (whyNoGpu: string | undefined) => void } | undefined
  /** Bytes that this process and its trials may use. */
  readonly memoryBytes: number
  /** Milliseconds of a clock that does not jump; that of the process unless given. */
  readonly now?: () => number
  /** How long a trial may take. */
  readonly trialMs?: number
}

const TRIES = 2
/** A trial is the first process that a node short of memory ends, whoever took it, and a busy node may let one run out of time. */
const COUNTED_MS = 3_600_000
/** With so much more memory a trial may end differently. */
const MORE_MEMORY = 1.1
const REMEDY = 'give agents more memory (agent.resources.limits.memory), or publish another version'
const FASTER = 'give agents more of the processor (agent.resources.requests.cpu), or publish another version'
const REMEDIES = { memory: `; ${REMEDY}`, time: `; ${FASTER}`, crash: '' }

interface Failure {
  readonly times: number
  readonly failedMs: number
  readonly memoryBytes: number
  readonly refusal: ModelRefused
}

export class CarefulLoader implements ModelLoader {
  readonly #options: CarefulLoaderOptions
  readonly #failures = new Map<string, Failure>()

  constructor(options: CarefulLoaderOptions) {
    this.#options = options
  }

  async guarded<Outcome>(digest: string, work: () => Promise<Outcome>): Promise<Outcome> {
    const { journal, softwareVersion, memoryBytes, pod = '' } = this.#options
    try {
      return await journal.run(`${digest} ${memoryBytes} ${softwareVersion} ${pod}`, work)
    } catch (error) {
      if (!(error instanceof SetAside)) throw error
      const times = `loading it has ended the serving process ${error.deaths} times`
      throw new ModelRefused('ModelSetAside', `${times}, and is not tried again by this pod; ${REMEDY}`)
    }
  }

  async tryOut(path: string, { digest, size }: BlobReference, signal: AbortSignal): Promise<void> {
    const limits = this.#childLimits()
    const { memoryBytes } = limits
    const { now = () => performance.now() } = this.#options
    const last = this.#failures.get(digest)
    const before = last && now() - last.failedMs < COUNTED_MS ? last : undefined
    if (before && before.times >= TRIES && memoryBytes < before.memoryBytes * MORE_MEMORY)
      throw before.refusal
    try {
      const trial: Trial = { path, digest, size, gpu: this.#options.gpu !== undefined }
      await inChild(trial, { ...limits, role: 'trial', signal })
      this.#failures.delete(digest)
    } catch (error) {
      if (!(error instanceof ChildEnded)) throw error
      const message = `loading the model failed: ${error.message}${REMEDIES[error.why]}`
      const refusal = new ModelRefused('ModelUnusable', message)
      const times = (before?.times ?? 0) + 1
      this.#failures.set(digest, { times, failedMs: now(), memoryBytes, refusal })
      throw refusal
    }
  }

  async rebuild(work: Rebuilding, signal: AbortSignal): Promise<void> {
    await inChild(work, { ...this.#childLimits(), role: 'rebuilding', signal })
  }

  async load(bytes: Uint8Array): Promise<ModelThread> {
    const { entry, gpu } = this.#options
    const thread = await ModelThread.load(entry, bytes, DEFAULT_LIMITS, gpu !== undefined)
    gpu?.onLoaded(thread.description.whyNoGpu)
    return thread
  }

  /** The memory that this process leaves. */
  #childLimits(): Pick<ChildOptions, 'entry' | 'memoryBytes' | 'timeoutMs'> {
    const { entry, memoryBytes, trialMs: timeoutMs = DEFAULT_LIMITS.loadMs } = this.#options
    return { entry, memoryBytes: Math.max(0, memoryBytes - process.memoryUsage.rss()), timeoutMs }
  }
}
