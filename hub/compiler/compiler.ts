// Runs compiler jobs one at a time in child processes, so they never block the hub's event loop. A job is killed when
// it reaches its time or memory limit. A job that has crashed the hub twice is quarantined.
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { ChildProcessError, runInChild } from '#util/process/child.ts'
import { type CrashJournal, QuarantinedError } from '#util/process/crash-journal.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { ModelRejectedError, type ModelCompiler } from '#federation/coordinator/compiler.ts'
import { raceAbort } from '#util/sleep.ts'
import { listDirectory, temporaryPath } from '#util/files/records.ts'
import { retryOnFullDisk } from '#util/files/reclaim-space.ts'
import { formatMiB } from '#util/text/bytes.ts'
import type { CompilerJob, CompilerResults } from './jobs.ts'
import { HubMemory } from '../memory.ts'

export interface ModelCompilerOptions {
  /** Entry module that loads worker.ts, such as a bundle. Defaults to worker.ts itself. */
  readonly entry?: URL
  readonly timeoutMs?: number
  /** Returns the current memory limit of a job. */
  readonly memoryBytes?: () => number
  /** Directory for job outputs. Should be on the same volume as the blobs. */
  readonly folder?: string
  readonly journal?: Pick<CrashJournal, 'run'>
  readonly onWarning?: ((warning: string) => void) | undefined
}

const TIMEOUT_MS = 10 * 60_000
/** How long a delta job may wait in the queue. After that, the round continues without the optional delta. */
const DELTA_QUEUE_TIMEOUT_MS = 30_000
/** After this many worker crashes, the model is assumed to be the cause. */
const MAX_CRASHES = 2

const TIMEOUT_REMEDY = 'use a smaller model, or give the hub more CPU (hub.resources.requests.cpu)'

const JOB_FAILURES = {
  admit: { reason: 'ModelNotServable', doing: 'validating the model' },
  inspect: { reason: 'ModelNotServable', doing: 'checking whether the model is trained' },
  compare: { reason: 'ModelNotServable', doing: 'comparing the model with the current version' },
  compile: { reason: 'TrainingNotPossible', doing: 'compiling the model' },
  publish: { reason: 'PublicationNotPossible', doing: 'writing the parameters into the model' },
  delta: { reason: 'DeltaNotPossible', doing: 'computing a parameter delta' },
  quantize: { reason: 'QuantizationNotPossible', doing: 'quantizing the parameters' },
  modelDelta: { reason: 'DeltaNotPossible', doing: 'computing a version delta' },
  tflite: { reason: 'PublicationNotPossible', doing: 'extracting the .tflite form' },
} as const

export function startModelCompiler({ onWarning, ...options }: ModelCompilerOptions = {}): ModelCompiler {
  const jobs = new JobRunner(options)
  return {
    get memoryBytes() {
      return jobs.memoryBytes
    },
    admit: async (model, signal, data, { stable, ...form } = {}) =>
      jobs.run<'admit'>({ kind: 'admit', model, data: data ?? '', form, stable }, signal),
    inspect: async (model, data, signal) => jobs.run<'inspect'>({ kind: 'inspect', model, data }, signal),
    compare: async (parts, signal) => jobs.run<'compare'>({ kind: 'compare', ...parts }, signal),
    compile: async (model, settings, signal) => {
      const compiled = await jobs.run<'compile'>({ kind: 'compile', model, settings }, signal)
      for (const warning of compiled.warnings ?? []) onWarning?.(warning)
      return compiled
    },
    publish: async (parts, signal) => jobs.run<'publish'>({ kind: 'publish', ...parts }, signal),
    delta: async (parts, signal) =>
      jobs.run<'delta'>({ kind: 'delta', ...parts }, signal, DELTA_QUEUE_TIMEOUT_MS),
    quantize: async (parts, signal) =>
      jobs.run<'quantize'>({ kind: 'quantize', ...parts }, signal, DELTA_QUEUE_TIMEOUT_MS),
    modelDelta: async (parts, signal) => jobs.run<'modelDelta'>({ kind: 'modelDelta', ...parts }, signal),
    extractTflite: async (model, signal) => jobs.run<'tflite'>({ kind: 'tflite', model }, signal),
    close: async () => jobs.close(),
  }
}

class JobRunner {
  readonly #options: Required<Omit<ModelCompilerOptions, 'journal' | 'onWarning'>>
  readonly #journal: ModelCompilerOptions['journal']
  readonly #closed = new AbortController()
  readonly #queue = new SerialQueue()

  constructor({ journal, ...options }: Omit<ModelCompilerOptions, 'onWarning'>) {
    this.#journal = journal
    this.#options = {
      entry: new URL('./worker.ts', import.meta.url),
      timeoutMs: TIMEOUT_MS,
      memoryBytes: () => new HubMemory().bytesForJobs,
      folder: tmpdir(),
      ...options,
    }
  }

  get memoryBytes(): number {
    return this.#options.memoryBytes()
  }

  async run<K extends CompilerJob['kind']>(
    job: CompilerJob & { kind: K },
    callerSignal: AbortSignal | undefined,
    queueTimeoutMs?: number,
  ): Promise<CompilerResults[K]> {
    const signal = AbortSignal.any([this.#closed.signal, ...(callerSignal ? [callerSignal] : [])])
    const queueTimeout =
      queueTimeoutMs === undefined ? new AbortController().signal : AbortSignal.timeout(queueTimeoutMs)
    const earlierJobs = this.#queue.idle()
    const result = this.#queue.run(async () => {
      queueTimeout.throwIfAborted()
      return this.#runJournaled(job, signal)
    })
    try {
      await raceAbort(earlierJobs, AbortSignal.any([signal, queueTimeout]))
      return (await result) as CompilerResults[K]
    } catch (error) {
      signal.throwIfAborted()
      throw this.#toModelError(error, job.kind)
    }
  }

  async close(): Promise<void> {
    this.#closed.abort(new Error('the compiler is closed'))
    await this.#queue.idle()
  }

  async #runJournaled(job: CompilerJob, signal: AbortSignal): Promise<unknown> {
    signal.throwIfAborted()
    const work = async (): Promise<unknown> => retryOnFullDisk(async () => this.#runInChild(job, signal))
    // File names are digests, so the key identifies the input. A new memory limit changes the key and allows a retry.
    return this.#journal ? this.#journal.run(JSON.stringify([job, this.memoryBytes]), work) : work()
  }

  async #runInChild(job: CompilerJob, signal: AbortSignal): Promise<unknown> {
    const { folder, entry, timeoutMs } = this.#options
    const { memoryBytes } = this
    const results = temporaryPath(join(folder, 'compiler'))
    for (let crashes = 1; ; crashes++) {
      try {
        return await runInChild({ job, results }, { entry, role: 'compiler', memoryBytes, timeoutMs, signal })
      } catch (error) {
        await removeByPrefix(results)
        const isRetryable =
          error instanceof ChildProcessError && (error.failure === 'crash' || error.wasKilled)
        if (!isRetryable || crashes === MAX_CRASHES) throw error
      }
    }
  }

  #toModelError(error: unknown, kind: CompilerJob['kind']): unknown {
    const { reason, doing } = JOB_FAILURES[kind]
    if (error instanceof QuarantinedError) {
      return this.#outOfMemoryError(kind, `${doing} crashed the hub ${error.deaths} times`)
    }
    if (error instanceof ChildProcessError) {
      const message = `${doing} failed: ${error.message}`
      if (error.failure === 'memory') return this.#outOfMemoryError(kind, message)
      return new ModelRejectedError(
        reason,
        error.failure === 'time' ? `${message}; ${TIMEOUT_REMEDY}` : message,
      )
    }
    if (error instanceof Error && error.name === 'ModelError')
      return new ModelRejectedError(reason, error.message)
    return error
  }

  /** The hub retries most jobs once it has more memory. A compilation is not retried: it fails the campaign. */
  #outOfMemoryError(kind: CompilerJob['kind'], message: string): ModelRejectedError {
    const { memoryBytes } = this
    const share = `${formatMiB(memoryBytes, 'floor')} are available to the compiler`
    const nextStep = kind === 'compile' ? ', and recreate the FederatedRound' : '; the hub then retries'
    const remedy = `raise hub.resources.limits.memory, of which ${share}${nextStep}`
    return new ModelRejectedError(JOB_FAILURES[kind].reason, `${message}; ${remedy}`, memoryBytes)
  }
}

async function removeByPrefix(prefix: string): Promise<void> {
  for (const name of await listDirectory(dirname(prefix))) {
    if (name.startsWith(basename(prefix))) await rm(join(dirname(prefix), name), { force: true })
  }
}
