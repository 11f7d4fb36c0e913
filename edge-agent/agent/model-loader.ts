// Loads models so that an oversized one cannot take down the others. A new version is first smoke-tested in a child
// process limited to the free memory. A version that has crashed the server twice is not loaded again.
import { ChildEnded, type ChildOptions, inChild } from '#federation/process/child.ts'
import { type Journal, SetAside } from '#federation/process/journal.ts'
import { memoryKills } from '#federation/process/memory.ts'
import type { BlobReference } from '#federation/wire/download.ts'

import type { Rebuilding, Trial } from './model-jobs.ts'
import { DEFAULT_LIMITS, ModelThread } from './model-thread.ts'
import { ModelRefused } from './refusals.ts'
import type { RequestBudget } from './request-budget.ts'

export interface ModelLoader {
  /** Runs work that may crash this process. Rejects with ModelRejectedError if it has already crashed it twice. */
  readonly guarded: <Outcome>(digest: string, work: () => Promise<Outcome>) => Promise<Outcome>
  /** Loads the file and runs it on zeros, in a child process. */
  readonly tryOut: (path: string, model: BlobReference, signal: AbortSignal) => Promise<void>
  /** Builds a version's file from an older one and a delta, in a child process. */
  readonly rebuild: (work: Rebuilding, signal: AbortSignal) => Promise<void>
  /** Loads the bytes into a new thread, which takes ownership of them. */
  readonly load: (bytes: Uint8Array) => Promise<ModelThread>
  /** Whether the previous server process exited while loading this model. */
  readonly wasInterrupted?: (digest: string) => boolean
  /** Clears the model's recorded smoke-test failures and crashes. */
  readonly forget?: (digest: string) => Promise<void>
}

/** Journal key for loading a model as a shadow. It is separate because the model may still fit on its own. */
export function companionKey(digest: string): string {
  return `beside another: ${digest}`
}

export interface CarefulLoaderOptions {
  /** Module that imports worker.ts. */
  readonly entry: URL
  readonly journal: Journal
  readonly softwareVersion: string
  readonly pod?: string | undefined
  /** If set, models use a working GPU. `onLoaded` is called after each load. */
  readonly gpu?: { readonly onLoaded: (whyNoGpu: string | undefined) => void } | undefined
  /** Memory limit, in bytes, shared by this process and its children. */
  readonly memoryBytes: number
  /** Monotonic clock, in milliseconds; defaults to performance.now(). */
  readonly now?: () => number
  /** Holds back large requests while a model is loading. */
  readonly budget?: Pick<RequestBudget, 'whileLoading'>
  /** See ModelThreadLimits. */
  readonly profileFolder?: string
  /** Timeout for a smoke test. */
  readonly trialMs?: number
}

const TRIES = 2
/** Loading takes about three times the file size. A smoke test also needs a Node.js process. */
export const MEMORY_OF_FILE = 3
const PROCESS_BYTES = 128 * 1024 * 1024
/** Failures expire, because a smoke test can also be OOM-killed or time out due to other load on the node. */
const COUNTED_MS = 3_600_000
/** A failed smoke test is retried once free memory has grown by this factor. */
const MORE_MEMORY = 1.1
const REMEDY = 'give agents more memory (agent.resources.limits.memory), or publish another version'
const FASTER = 'give agents more CPU (agent.resources.requests.cpu), or publish another version'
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
      const times = `loading the model crashed the server ${error.deaths} times`
      throw new ModelRefused('ModelSetAside', `${times}; this pod will not retry it; ${REMEDY}`)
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
        throw new ModelRefused(
          'LoadInterrupted',
          'the smoke-test process was terminated by an external signal',
        )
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

  /** A child process may use the memory that this process leaves free. */
  #childLimits(): Pick<ChildOptions, 'entry' | 'memoryBytes' | 'timeoutMs'> {
    const { entry, memoryBytes, trialMs: timeoutMs = DEFAULT_LIMITS.loadMs } = this.#options
    return { entry, memoryBytes: Math.max(0, memoryBytes - process.memoryUsage.rss()), timeoutMs }
  }
}

/** A first kill or timeout may be caused by a busy node or another pod's memory use. */
function isInDoubt({ wasKilled, why }: ChildEnded, times: number): boolean {
  return times < TRIES && (wasKilled || why === 'time')
}

/** A SIGKILL is attributed to the OOM killer only if the kernel's OOM kill count has increased. */
async function isFromOutside(
  { wasStopped, wasKilled }: ChildEnded,
  killsBefore: number | undefined,
): Promise<boolean> {
  return wasStopped || (wasKilled && killsBefore !== undefined && killsBefore === (await memoryKills()))
}
