// Runs the Trainer in a worker thread that is started on demand and restarted after a crash. This keeps the main thread
// free for the stream to the parent, however long a training step takes.
import { type ResourceLimits, Worker } from 'node:worker_threads'

import '#training/onnx/no-telemetry.ts'
import type { Summary } from '#federation/survey/summary.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'

import { sleep } from '#lib/backoff.ts'

import { redactError } from '#lib/redact-errors.ts'
import { FAILURE_REASONS, type FailureReason, TrainingFailure } from '#federation/wire/training-failures.ts'
import type {
  EvaluateJobResult,
  EvaluateJob,
  Job,
  SurveyJob,
  ThreadReply,
  ThreadRequest,
  TrainJobResult,
  TrainJob,
  Trainer,
  TrainerProgress,
} from '../jobs.ts'

/** How long to wait for a canceled job to stop. An optimizer step is much shorter. */
const CANCEL_TIMEOUT_MS = 5_000

interface TrainerThreadOptions {
  readonly limits?: ResourceLimits
  /** Called when a data set has been read. */
  readonly onRead?: (data: DataReport) => void
}

interface Pending {
  readonly settle: (reply: ThreadReply) => void
  readonly crash: (failure: TrainingFailure) => void
}

export class TrainerThread implements Trainer {
  readonly #entry: URL
  readonly #settings: object
  readonly #options: TrainerThreadOptions
  readonly #pending = new Map<number, Pending>()
  readonly #replies = new Set<Promise<ThreadReply>>()
  #worker: Worker | undefined
  #lastId = 0

  /**
   * @param entry a module that calls serveJobs in worker.ts
   * @param settings the thread's `workerData`, such as ThreadSettings
   */
  constructor(entry: URL, settings: object, options: TrainerThreadOptions = {}) {
    this.#entry = entry
    this.#settings = settings
    this.#options = options
  }

  async train(
    job: TrainJob,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<TrainJobResult> {
    const reply = await this.#request(job, onProgress, signal)
    if (reply.kind === 'trained') return reply.answer
    throw toError(reply)
  }

  async evaluate(job: EvaluateJob, signal: AbortSignal): Promise<EvaluateJobResult> {
    const reply = await this.#request(job, () => {}, signal)
    if (reply.kind === 'evaluated') return reply.answer
    throw toError(reply)
  }

  async survey(job: SurveyJob, signal: AbortSignal): Promise<Summary> {
    const reply = await this.#request(job, () => {}, signal)
    if (reply.kind === 'surveyed') return reply.answer
    throw toError(reply)
  }

  /** Cancel all jobs first: terminating the thread inside an ONNX Runtime call would crash the whole process. */
  async close(): Promise<void> {
    const timer = new AbortController()
    const answered = Promise.allSettled(this.#replies)
    await Promise.race([answered, sleep(CANCEL_TIMEOUT_MS, timer.signal).catch(() => undefined)])
    timer.abort()
    await this.#worker?.terminate()
  }

  async #request(
    job: Job,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<ThreadReply> {
    signal.throwIfAborted()
    const worker = this.#ensureWorker()
    const id = ++this.#lastId
    const cancel = () => {
      worker.postMessage({ id, kind: 'cancel' } satisfies ThreadRequest)
    }
    signal.addEventListener('abort', cancel, { once: true })
    const answer = new Promise<ThreadReply>((resolve, reject) => {
      const settle = (message: ThreadReply) => {
        if (message.kind === 'progress') onProgress(message.progress)
        else resolve(message)
      }
      this.#pending.set(id, { settle, crash: reject })
      worker.postMessage({ id, kind: 'start', job } satisfies ThreadRequest)
    })
    this.#replies.add(answer)
    try {
      const reply = await answer
      signal.throwIfAborted()
      return reply
    } finally {
      this.#pending.delete(id)
      this.#replies.delete(answer)
      signal.removeEventListener('abort', cancel)
    }
  }

  #ensureWorker(): Worker {
    if (this.#worker) return this.#worker
    const { limits, onRead } = this.#options
    const worker = new Worker(this.#entry, {
      workerData: this.#settings,
      ...(limits && { resourceLimits: limits }),
    })
    this.#worker = worker
    worker.on('message', (reply: ThreadReply) => {
      if (reply.kind === 'read') onRead?.(reply.data)
      else this.#pending.get(reply.id)?.settle(reply)
    })
    worker.on('error', (error) => {
      this.#handleCrash(redactError(error))
    })
    worker.on('exit', (code) => {
      this.#handleCrash(`the training thread exited with code ${code}`)
    })
    return worker
  }

  #handleCrash(message: string): void {
    this.#worker = undefined
    for (const { crash } of this.#pending.values()) crash(new TrainingFailure('TrainerCrashed', message))
  }
}

function toError(reply: ThreadReply): Error {
  if (reply.kind !== 'failed') return new Error(`unexpected reply "${reply.kind}" from the training thread`)
  const reason: FailureReason = Object.hasOwn(FAILURE_REASONS, reply.reason)
    ? (reply.reason as FailureReason)
    : 'InternalError'
  return new TrainingFailure(reason, reply.message)
}
