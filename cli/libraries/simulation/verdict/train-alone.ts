// Trains nodes of a completed campaign alone, in worker threads.
import { mkdtempDisposable } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { DEFAULT_CACHE_BYTES } from '#data-readers/configuration.ts'
import type { Inputs } from '#insights/verdict/explanation.ts'
import { getErrorMessage } from '#util/errors.ts'
import { expectReply, RequestWorker } from '#util/worker-requests.ts'
import '#training/onnx/no-telemetry.ts'
import type { AloneSettings } from './alone-engine.ts'
import type { AloneJob, AloneReply, AloneResult } from './alone-trainer.ts'
import type { ImportanceJob } from './importance.ts'

/** Limits memory use: each thread holds a compiled model and a node's samples. */
const MAX_THREADS = 4
/** A further thread takes about this long to start, so it starts only if the first has not finished by then. */
const THREAD_DELAY_MS = 3000

export interface ThreadOptions {
  /** Entry module of the threads. It must import alone-thread.ts. */
  readonly entry: URL
  readonly signal: AbortSignal
  /** Defaults to the number of processors. */
  readonly threads?: number | undefined
  /** Receives a line of text. */
  readonly onProgress?: ((text: string) => void) | undefined
}

type Thread = RequestWorker<AloneJob | ImportanceJob, AloneReply>

export interface AloneThreads extends AsyncDisposable {
  /** Returns each node's result, or why it failed, in the order of `jobs`. Rejects if aborted. */
  readonly train: () => Promise<Map<string, AloneResult | string>>
  readonly measureImportance: (job: ImportanceJob) => Promise<Inputs | undefined>
}

export async function startAloneThreads(
  jobs: readonly AloneJob[],
  settings: Omit<AloneSettings, 'caches'>,
  { entry, signal, onProgress, threads: available = availableParallelism() }: ThreadOptions,
): Promise<AloneThreads> {
  const scratch = await mkdtempDisposable(join(tmpdir(), 'tributary-cache-'))
  const threads = Math.min(MAX_THREADS, available, jobs.length)
  const caches = { dir: scratch.path, maximumBytes: Math.ceil(DEFAULT_CACHE_BYTES / threads) }
  const start = (): Thread =>
    new RequestWorker(entry, {
      workerData: { ...settings, caches, role: 'alone' },
      toCrashError: (error) => new Error(getErrorMessage(error)),
      toExitError: (code) => new Error(`the training thread exited with code ${code}`),
    })
  const first = start()
  const waiting = [...jobs]
  const results = new Map<string, AloneResult | string>()
  const report = (): void =>
    onProgress?.(`training nodes alone: ${results.size}/${jobs.length} (--skip-alone skips this)`)
  const work = async (given?: Thread): Promise<void> => {
    if (waiting.length === 0) return
    const worker = given ?? start()
    for (let job = waiting.shift(); job && !signal.aborted; job = waiting.shift()) {
      const trained = worker.request(job, { signal }).then((reply) => expectReply(reply, 'trained'))
      results.set(job.node, await trained.catch(getErrorMessage))
      report()
    }
    if (!given) await worker.terminate()
  }
  return {
    async train() {
      report()
      let others: Promise<void>[] = []
      const timer = setTimeout(
        () => (others = Array.from({ length: threads - 1 }, () => work())),
        THREAD_DELAY_MS,
      )
      await work(first)
      clearTimeout(timer)
      await Promise.all(others)
      signal.throwIfAborted()
      return new Map(jobs.map(({ node }) => [node, results.get(node) ?? '']))
    },
    async measureImportance(job) {
      onProgress?.('measuring the importance of the inputs')
      return expectReply(await first.request(job, { signal }), 'measured').inputs
    },
    async [Symbol.asyncDispose]() {
      await first.terminate()
      await scratch.remove()
    },
  }
}
