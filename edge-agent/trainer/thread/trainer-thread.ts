// Runs the Trainer in a worker thread, so that training cannot block gRPC. Restarts the thread after a crash.
import type { ResourceLimits } from 'node:worker_threads'

import '#training/onnx/no-telemetry.ts'
import type { Summary } from '#federation/survey/summary.ts'

import { sleep } from '#util/sleep.ts'

import { redactError } from '#util/redact-errors.ts'
import { expectReply, type Failure, RequestWorker } from '#util/worker-requests.ts'
import { FAILURE_REASONS, type FailureReason, TrainingFailure } from '#federation/wire/training-failures.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import type {
  DecodeNotice,
  DecodeProgress,
  EvaluateJobResult,
  EvaluateJob,
  Job,
  ReadNotice,
  StatisticsJob,
  SurveyJob,
  ThreadReply,
  TrainJobResult,
  TrainJob,
  Trainer,
  TrainerProgress,
  ModelFiles,
} from '../jobs.ts'

/** How long to wait for a canceled job to stop. An optimizer step is much shorter. */
const CANCEL_TIMEOUT_MS = 5_000

interface TrainerThreadOptions {
  readonly limits?: ResourceLimits | undefined
  readonly onRead?: (data: DataReport) => void
  readonly onDecode?: (progress: DecodeProgress) => void
}

type JobWorker = RequestWorker<Job, ThreadReply, TrainerProgress>

export class TrainerThread implements Trainer<ModelFiles> {
  readonly #entry: URL
  readonly #settings: object
  readonly #options: TrainerThreadOptions
  #worker: JobWorker | undefined

  /** `entry` must call serveJobs (worker.ts). `settings` becomes the thread's `workerData`. */
  constructor(entry: URL, settings: object, options: TrainerThreadOptions = {}) {
    this.#entry = entry
    this.#settings = settings
    this.#options = options
  }

  async train(
    job: TrainJob<ModelFiles>,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<TrainJobResult> {
    return expectReply(await this.#request(job, signal, onProgress), 'trained', toError).result
  }

  async evaluate(job: EvaluateJob<ModelFiles>, signal: AbortSignal): Promise<EvaluateJobResult> {
    return expectReply(await this.#request(job, signal), 'evaluated', toError).result
  }

  async survey(job: SurveyJob, signal: AbortSignal): Promise<Summary> {
    return expectReply(await this.#request(job, signal), 'surveyed', toError).result
  }

  async computeStatistics(job: StatisticsJob, signal: AbortSignal): Promise<EvaluateJobResult> {
    return expectReply(await this.#request(job, signal), 'evaluated', toError).result
  }

  /** Cancel all jobs first: terminating the thread inside an ONNX Runtime call would crash the whole process. */
  async close(): Promise<void> {
    const timer = new AbortController()
    await Promise.race([this.#worker?.idle(), sleep(CANCEL_TIMEOUT_MS, timer.signal).catch(() => undefined)])
    timer.abort()
    await this.#worker?.terminate()
  }

  async #request(
    job: Job,
    signal: AbortSignal,
    onProgress?: (progress: TrainerProgress) => void,
  ): Promise<ThreadReply | Failure> {
    signal.throwIfAborted()
    // eslint-disable-next-line typescript/prefer-optional-chain -- with ?. the condition would be false without a worker
    if (!this.#worker || this.#worker.exitError) this.#worker = this.#startWorker()
    const reply = await this.#worker.request(job, { signal, onProgress })
    signal.throwIfAborted()
    return reply
  }

  #startWorker(): JobWorker {
    const { limits, onRead, onDecode } = this.#options
    const worker: JobWorker = new RequestWorker(this.#entry, {
      workerData: this.#settings,
      ...(limits && { resourceLimits: limits }),
      toCrashError: (error) => new TrainingFailure('TrainerCrashed', redactError(error)),
      toExitError: (code) =>
        new TrainingFailure('TrainerCrashed', `the training thread exited with code ${code}`),
    })
    return worker.on('message', (message: ThreadReply | ReadNotice | DecodeNotice) => {
      if (message.kind === 'read') onRead?.(message.data)
      if (message.kind === 'decoding') onDecode?.(message.progress)
    })
  }
}

function toError({ reason = '', message }: Omit<Failure, 'kind'>): Error {
  const isKnown = Object.hasOwn(FAILURE_REASONS, reason)
  return new TrainingFailure(isKnown ? (reason as FailureReason) : 'InternalError', message)
}
