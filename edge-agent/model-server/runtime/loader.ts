// Loads models without letting an oversized model crash the server. A new version is first smoke-tested in a child
// process, which may use only the free memory. A version that has crashed the server twice is not loaded again.
import { ChildProcessError, type ChildOptions, runInChild } from '#util/process/child.ts'
import { type CrashJournal, QuarantinedError } from '#util/process/crash-journal.ts'
import { memoryKills } from '#util/process/memory.ts'
import type { BlobReference } from '#federation/wire/blob-files.ts'

import type { DeltaJob, PersonalizeJob, SmokeTestJob } from './messages.ts'
import { DEFAULT_LIMITS, ModelThread } from './model-thread.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import type { RequestBudget } from '../http/request-budget.ts'

export interface ModelLoader {
  /** Runs a task that may crash this process. Rejects with ModelRejectedError after two such crashes. */
  readonly runGuarded: <Outcome>(digest: string, work: () => Promise<Outcome>) => Promise<Outcome>
  /** Loads the file in a child process and runs the model on an all-zero input. */
  readonly smokeTest: (path: string, model: BlobReference, signal: AbortSignal) => Promise<void>
  /** Builds a version's file in a child process, by applying a delta to an older version's file. */
  readonly rebuild: (work: DeltaJob, signal: AbortSignal) => Promise<void>
  /** Whether the free memory is enough to rebuild a safetensors file of this size. */
  readonly canRebuild?: (fileBytes: number) => boolean
  /** Loads the bytes into a new thread, which takes ownership of them. */
  readonly load: (bytes: Uint8Array, threads?: number) => Promise<ModelThread>
  /** Whether the previous server process exited while loading this model. */
  readonly wasInterrupted?: (digest: string) => boolean
  /** Clears the model's recorded smoke-test failures and crashes. */
  readonly forget?: (digest: string) => Promise<void>
}

/** Shadow loads get their own crash journal key: a model that crashes as a shadow may fit in memory alone. */
export function shadowJournalKey(digest: string): string {
  return `beside another: ${digest}`
}

export interface IsolatedLoaderOptions {
  /** Module that imports worker.ts. */
  readonly entry: URL
  readonly journal: CrashJournal
  readonly softwareVersion: string
  readonly pod?: string | undefined
  /** If set, models run on the GPU when a working one is available. `onLoaded` is called after each load. */
  readonly gpu?: { readonly onLoaded: (whyNoGpu: string | undefined) => void } | undefined
  /** Memory limit, in bytes, shared by this process and its children. */
  readonly memoryBytes: number
  /** Monotonic clock, in milliseconds; defaults to performance.now(). */
  readonly now?: () => number
  /** Rejects large requests that would compete with a model load for memory. */
  readonly budget?: Pick<RequestBudget, 'whileLoading'>
  readonly profileFolder?: string
  readonly smokeTestMs?: number
}

const MAX_ATTEMPTS = 2
/** Loading takes about three times the file size. A smoke test also needs a Node.js process. */
export const LOAD_MEMORY_FACTOR = 3
/** A rebuild holds both files, and up to four copies of the weights as float32, which doubles 16-bit weights. */
const REBUILD_MEMORY_FACTOR = 10
const PROCESS_BYTES = 128 * 1024 * 1024
/** Failures expire, because other load on the node can also cause an OOM kill or a timeout. */
const FAILURE_TTL_MS = 3_600_000
/** A failed smoke test is retried once free memory has grown by this factor. */
const RETRY_MEMORY_FACTOR = 1.1
const MEMORY_REMEDY = 'give agents more memory (agent.resources.limits.memory), or publish another version'
const CPU_REMEDY = 'give agents more CPU (agent.resources.requests.cpu), or publish another version'
const REMEDIES = { memory: `; ${MEMORY_REMEDY}`, time: `; ${CPU_REMEDY}`, crash: '' }

interface Failure {
  readonly times: number
  readonly failedAtMs: number
  readonly memoryBytes: number
  readonly rejection: ModelRejectedError
}

export class IsolatedLoader implements ModelLoader {
  readonly #options: IsolatedLoaderOptions
  readonly #failures = new Map<string, Failure>()

  constructor(options: IsolatedLoaderOptions) {
    this.#options = options
  }

  async runGuarded<Outcome>(digest: string, work: () => Promise<Outcome>): Promise<Outcome> {
    try {
      return await this.#options.journal.run(this.#journalKey(digest), work)
    } catch (error) {
      if (!(error instanceof QuarantinedError)) throw error
      const times = `loading the model crashed the server ${error.deaths} times`
      throw new ModelRejectedError('ModelSetAside', `${times}; this pod will not retry it; ${MEMORY_REMEDY}`)
    }
  }

  wasInterrupted(digest: string): boolean {
    return this.#options.journal.wasInterrupted(this.#journalKey(digest))
  }

  async forget(digest: string): Promise<void> {
    this.#failures.delete(digest)
    for (const key of [digest, shadowJournalKey(digest)])
      await this.#options.journal.forget(this.#journalKey(key))
  }

  async smokeTest(path: string, model: BlobReference, signal: AbortSignal): Promise<void> {
    await this.#withMemory(model.size, PROCESS_BYTES, async () => await this.#smokeTest(path, model, signal))
  }

  async #smokeTest(path: string, { digest, size }: BlobReference, signal: AbortSignal): Promise<void> {
    const limits = this.#childLimits()
    const { memoryBytes } = limits
    const { now = () => performance.now() } = this.#options
    const last = this.#failures.get(digest)
    const before = last && now() - last.failedAtMs < FAILURE_TTL_MS ? last : undefined
    if (before && before.times >= MAX_ATTEMPTS && memoryBytes < before.memoryBytes * RETRY_MEMORY_FACTOR)
      throw before.rejection
    const killsBefore = await memoryKills()
    try {
      const trial: SmokeTestJob = { path, digest, size, gpu: this.#options.gpu !== undefined }
      await runInChild(trial, { ...limits, role: 'trial', signal })
      this.#failures.delete(digest)
    } catch (error) {
      if (!(error instanceof ChildProcessError)) throw error
      const message = `loading the model failed: ${error.message}${REMEDIES[error.failure]}`
      if (await isExternalKill(error, killsBefore))
        throw new ModelRejectedError(
          'LoadInterrupted',
          'the smoke-test process was terminated by an external signal',
        )
      const times = (before?.times ?? 0) + 1
      const rejection = new ModelRejectedError(
        isInconclusive(error, times) ? 'LoadInterrupted' : 'ModelUnusable',
        message,
      )
      this.#failures.set(digest, { times, failedAtMs: now(), memoryBytes, rejection })
      throw rejection
    }
  }

  async rebuild(work: DeltaJob, signal: AbortSignal): Promise<void> {
    const rebuild = async () => await runInChild(work, { ...this.#childLimits(), role: 'rebuilding', signal })
    await this.#withMemory(work.next.size, PROCESS_BYTES, rebuild)
  }

  canRebuild(fileBytes: number): boolean {
    return fileBytes * REBUILD_MEMORY_FACTOR + PROCESS_BYTES <= this.#childLimits().memoryBytes
  }

  /** Returns the personalized model's bytes, built and smoke-tested in a child process. */
  async personalize(job: PersonalizeJob): Promise<Uint8Array> {
    const work: PersonalizeJob = { ...job, gpu: this.#options.gpu !== undefined }
    const build = async () => await runInChild(work, { ...this.#childLimits(), role: 'personalizing' })
    // The child holds the version, its parameters and the result in addition to the loaded model.
    return (await this.#withMemory(2 * job.manifest.model.size, PROCESS_BYTES, build)) as Uint8Array
  }

  async load(bytes: Uint8Array, threads?: number): Promise<ModelThread> {
    const { entry, gpu, profileFolder } = this.#options
    const load = async () =>
      await ModelThread.load(
        entry,
        bytes,
        { ...DEFAULT_LIMITS, profileFolder, threads, allowsInline: true },
        gpu !== undefined,
      )
    const thread = await this.#withMemory(bytes.byteLength, 0, load)
    gpu?.onLoaded(thread.description.whyNoGpu)
    return thread
  }

  #journalKey(digest: string): string {
    const { softwareVersion, memoryBytes, pod = '' } = this.#options
    return `${digest} ${memoryBytes} ${softwareVersion} ${pod}`
  }

  async #withMemory<Outcome>(
    fileBytes: number,
    moreBytes: number,
    work: () => Promise<Outcome>,
  ): Promise<Outcome> {
    const { budget } = this.#options
    return await (budget ? budget.whileLoading(fileBytes * LOAD_MEMORY_FACTOR + moreBytes, work) : work())
  }

  /** A child process may use the memory that this process leaves free. */
  #childLimits(): Pick<ChildOptions, 'entry' | 'memoryBytes' | 'timeoutMs'> {
    const { entry, memoryBytes, smokeTestMs: timeoutMs = DEFAULT_LIMITS.loadMs } = this.#options
    return { entry, memoryBytes: Math.max(0, memoryBytes - process.memoryUsage.rss()), timeoutMs }
  }
}

/** The first kill or timeout is not conclusive: a busy node or another pod's memory use may have caused it. */
function isInconclusive({ wasKilled, failure }: ChildProcessError, times: number): boolean {
  return times < MAX_ATTEMPTS && (wasKilled || failure === 'time')
}

/** A SIGKILL is attributed to the OOM killer only if the kernel's OOM kill count has increased. */
async function isExternalKill(
  { wasStopped, wasKilled }: ChildProcessError,
  killsBefore: number | undefined,
): Promise<boolean> {
  return wasStopped || (wasKilled && killsBefore !== undefined && killsBefore === (await memoryKills()))
}
