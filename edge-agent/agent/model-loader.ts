// Loads models so that one that takes too much harms no other. A version that is new to the node is first tried in a process of its
// own, with the memory that is left. A version that has ended the serving process twice is not loaded again.
import { ChildEnded, type ChildOptions, inChild } from '#federation/process/child.ts'
import { type Journal, SetAside } from '#federation/process/journal.ts'
import { memoryKills } from '#federation/process/memory.ts'
import type { BlobReference } from '#federation/wire/download.ts'

import type { Rebuilding, Trial } from './model-jobs.ts'
import { DEFAULT_LIMITS, ModelThread } from './model-thread.ts'
import { ModelRefused } from './refusals.ts'
import type { RequestBudget } from './request-budget.ts'

export interface ModelLoader {
  /** Does what may end this process. Rejects with ModelRefused when the same has ended it twice. */
  readonly guarded: <Outcome>(digest: string, work: () => Promise<Outcome>) => Promise<Outcome>
  /** Loads the file and tries it on zeros, in a process that may fail. */
  readonly tryOut: (path: string, model: BlobReference, signal: AbortSignal) => Promise<void>
  /** Makes the file of a version from an older one, in a process that may fail. */
  readonly rebuild: (work: Rebuilding, signal: AbortSignal) => Promise<void>
  /** Loads exactly these bytes, which are the thread's from then on. */
  readonly load: (bytes: Uint8Array) => Promise<ModelThread>
  /** Whether the process before this one ended while it loaded this model. */
  readonly wasInterrupted?: (digest: string) => boolean
  /** Clears the failed trials and crashes of this model. */
  readonly forget?: (digest: string) => Promise<void>
}

/** What guards the loading of a model beside another version: the node may still be able to serve it alone. */
export function companionKey(digest: string): string {
  return `beside another: ${digest}`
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
  /** Holds large requests back while a model is loaded. */
  readonly budget?: Pick<RequestBudget, 'whileLoading'>
  /** See ModelThreadLimits. */
  readonly profileFolder?: string
  /** How long a trial may take. */
  readonly trialMs?: number
}

const TRIES = 2
/** Loading takes about three times the file (docs/edge.md), and a trial a Node.js process on top. */
export const MEMORY_OF_FILE = 3
const PROCESS_BYTES = 128 * 1024 * 1024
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
    try {
      return await this.#options.journal.run(this.#keyOf(digest), work)
    } catch (error) {
      if (!(error instanceof SetAside)) throw error
      const times = `loading it has ended the serving process ${error.deaths} times`
      throw new ModelRefused('ModelSetAside', `${times}, and is not tried again by this pod; ${REMEDY}`)
    }
  }

  wasInterrupted(digest: string): boolean {
    return this.#options.journal.wasInterrupted(this.#keyOf(digest))
  }

  async forget(digest: string): Promise<void> {
    this.#failures.delete(digest)
    for (const key of [digest, companionKey(digest)]) await this.#options.journal.forget(this.#keyOf(key))
  }

  async tryOut(path: string, model: BlobReference, signal: AbortSignal): Promise<void> {
    await this.#withMemory(model.size, PROCESS_BYTES, async () => await this.#tryOut(path, model, signal))
  }

  async #tryOut(path: string, { digest, size }: BlobReference, signal: AbortSignal): Promise<void> {
    const limits = this.#childLimits()
    const { memoryBytes } = limits
    const { now = () => performance.now() } = this.#options
    const last = this.#failures.get(digest)
    const before = last && now() - last.failedMs < COUNTED_MS ? last : undefined
    if (before && before.times >= TRIES && memoryBytes < before.memoryBytes * MORE_MEMORY)
      throw before.refusal
    const killsBefore = await memoryKills()
    try {
      const trial: Trial = { path, digest, size, gpu: this.#options.gpu !== undefined }
      await inChild(trial, { ...limits, role: 'trial', signal })
      this.#failures.delete(digest)
    } catch (error) {
      if (!(error instanceof ChildEnded)) throw error
      const message = `loading the model failed: ${error.message}${REMEDIES[error.why]}`
      if (await isFromOutside(error, killsBefore))
        throw new ModelRefused('LoadInterrupted', 'the trial process was terminated by an external signal')
      const times = (before?.times ?? 0) + 1
      const refusal = new ModelRefused(isInDoubt(error, times) ? 'LoadInterrupted' : 'ModelUnusable', message)
      this.#failures.set(digest, { times, failedMs: now(), memoryBytes, refusal })
      throw refusal
    }
  }

  async rebuild(work: Rebuilding, signal: AbortSignal): Promise<void> {
    const rebuild = async () => await inChild(work, { ...this.#childLimits(), role: 'rebuilding', signal })
    await this.#withMemory(work.next.size, PROCESS_BYTES, rebuild)
  }

  async load(bytes: Uint8Array): Promise<ModelThread> {
    const { entry, gpu, profileFolder } = this.#options
    const load = async () =>
      await ModelThread.load(entry, bytes, { ...DEFAULT_LIMITS, profileFolder }, gpu !== undefined)
    const thread = await this.#withMemory(bytes.byteLength, 0, load)
    gpu?.onLoaded(thread.description.whyNoGpu)
    return thread
  }

  #keyOf(digest: string): string {
    const { softwareVersion, memoryBytes, pod = '' } = this.#options
    return `${digest} ${memoryBytes} ${softwareVersion} ${pod}`
  }

  async #withMemory<Outcome>(
    fileBytes: number,
    moreBytes: number,
    work: () => Promise<Outcome>,
  ): Promise<Outcome> {
    const { budget } = this.#options
    return await (budget ? budget.whileLoading(fileBytes * MEMORY_OF_FILE + moreBytes, work) : work())
  }

  /** The memory that this process leaves. */
  #childLimits(): Pick<ChildOptions, 'entry' | 'memoryBytes' | 'timeoutMs'> {
    const { entry, memoryBytes, trialMs: timeoutMs = DEFAULT_LIMITS.loadMs } = this.#options
    return { entry, memoryBytes: Math.max(0, memoryBytes - process.memoryUsage.rss()), timeoutMs }
  }
}

/** The first time, a busy node or another pod's memory may be the cause. */
function isInDoubt({ wasKilled, why }: ChildEnded, times: number): boolean {
  return times < TRIES && (wasKilled || why === 'time')
}

/** A SIGKILL is the kernel's only if its count of out-of-memory kills has grown. */
async function isFromOutside(
  { wasStopped, wasKilled }: ChildEnded,
  killsBefore: number | undefined,
): Promise<boolean> {
  return wasStopped || (wasKilled && killsBefore !== undefined && killsBefore === (await memoryKills()))
}
