// A loaded model as the rest of the agent sees it: a thread of its own, so that neither loading nor a long inference
// holds up another model, the health checks or the stream to the hub. Requests wait in a bounded queue, for a bounded time.
// The queue is on this side and the thread gets one job at a time, so a request that timed out or was aborted is never computed.
import { Worker } from 'node:worker_threads'

import '#training/runtime/no-telemetry.ts'
import { inGpuTurn } from './gpu-turns.ts'
import { isOrdinarySize } from './input-traits.ts'
import type {
  ModelDescription,
  ModelReply,
  ModelRequest,
  ModelThreadSettings,
  TensorValue,
} from './model-jobs.ts'

export interface ModelThreadLimits {
  readonly loadMs: number
  /** For waiting in the queue, and again for computing. */
  readonly inferenceMs: number
  /** Requests under way or waiting. */
  readonly maximumPending: number
  /** Writable folder for measuring the model's working memory; not measured unless given. */
  readonly profileFolder?: string | undefined
}

export const DEFAULT_LIMITS: ModelThreadLimits = { loadMs: 120_000, inferenceMs: 10_000, maximumPending: 64 }

/** An inference that was not carried out. */
export class InferenceError extends Error {
  override readonly name = 'InferenceError'
  readonly kind: 'busy' | 'aborted' | 'timeout' | 'failed' | 'gone'
  /** False where load, the client or the size of the request is the cause. */
  readonly isModelFailure: boolean

  constructor(kind: InferenceError['kind'], message: string, isModelFailure = false) {
    super(message)
    this.kind = kind
    this.isModelFailure = isModelFailure
  }
}

export interface RunOptions {
  /** Drops the request if it is still waiting. */
  readonly signal?: AbortSignal
  /** Called when the request's turn has come. An error drops the request. */
  readonly onStart?: () => void
}

/** Called when the thread starts an inference of ordinary size; the result is called when the thread has survived it. */
export type InferenceObserver = () => (() => void) | undefined

type RequestBody = ModelRequest extends infer Request
  ? Request extends unknown
    ? Omit<Request, 'id'>
    : never
  : never

interface Job extends RunOptions, PromiseWithResolvers<ModelReply> {
  readonly body: RequestBody
  readonly timeoutMs: number
  readonly isOrdinary: boolean
  timer?: NodeJS.Timeout
}

/** Outlives its job's timeout: ONNX Runtime cannot be interrupted. */
interface Running {
  readonly isOrdinary: boolean
  readonly onSurvived: (() => void) | undefined
  job: Job | undefined
}

const OUT_OF_MEMORY = /alloc|out of memory/i

export class ModelThread {
  readonly #worker: Worker
  readonly #limits: ModelThreadLimits
  readonly #gpu: boolean
  readonly #waiting = new Set<Job>()
  readonly #uses = new Set<Promise<unknown>>()
  #running: Running | undefined
  #observer: InferenceObserver | undefined
  #description: ModelDescription = { inputs: [], outputs: [] }
  #lastId = 0
  #ended: Error | undefined

  private constructor(entry: URL, limits: ModelThreadLimits, gpu: boolean) {
    this.#gpu = gpu
    this.#limits = limits
    const workerData: ModelThreadSettings = { role: 'model', gpu, profileFolder: limits.profileFolder }
    this.#worker = new Worker(entry, { workerData })
    this.#worker.on('message', (reply: ModelReply) => this.#receive(reply))
    this.#worker.on('error', (error) => this.#died(error instanceof Error ? error.message : String(error)))
    this.#worker.on('exit', () => this.#died('the thread ended'))
  }

  /**
   * Loads exactly these bytes and tries them on zeros. They are not copied: the caller has them no more.
   * @param entry a module that imports thread.ts
   */
  static async load(
    entry: URL,
    bytes: Uint8Array,
    limits: ModelThreadLimits = DEFAULT_LIMITS,
    gpu = false,
  ): Promise<ModelThread> {
    const thread = new ModelThread(entry, limits, gpu)
    try {
      const body = { kind: 'load', bytes: ownBuffer(bytes) } as const
      const reply = await thread.#enqueue({ body, timeoutMs: limits.loadMs, isOrdinary: true })
      if (reply.kind !== 'loaded') throw new InferenceError('failed', messageOf(reply), true)
      thread.#description = reply.description
      return thread
    } catch (error) {
      await thread.terminate()
      throw error
    }
  }

  get description(): ModelDescription {
    return this.#description
  }

  get alive(): boolean {
    return this.#ended === undefined
  }

  /** Whether a request is under way or waits. */
  get isBusy(): boolean {
    return this.#running !== undefined
  }

  observe(observer: InferenceObserver): void {
    this.#observer = observer
  }

  async run(
    inputs: readonly TensorValue[],
    outputs: readonly string[],
    options: RunOptions = {},
  ): Promise<readonly TensorValue[]> {
    const pending = this.#waiting.size + Number(this.#running?.job !== undefined)
    if (pending >= this.#limits.maximumPending)
      throw new InferenceError('busy', `${pending} requests are waiting already`)
    const isOrdinary = isOrdinarySize(inputs, this.#description.inputs)
    const body = { kind: 'run', inputs, outputs } as const
    const reply = await this.#enqueue({ ...options, body, timeoutMs: this.#limits.inferenceMs, isOrdinary })
    if (reply.kind === 'ran') return reply.outputs
    const message = messageOf(reply)
    throw new InferenceError('failed', message, isOrdinary || !OUT_OF_MEMORY.test(message))
  }

  /** The thread does not retire before this has ended: a request may still arrive when the next version takes over. */
  async inUse<Outcome>(work: () => Promise<Outcome>): Promise<Outcome> {
    const use = work()
    this.#uses.add(use)
    try {
      return await use
    } finally {
      this.#uses.delete(use)
    }
  }

  /** Ends the thread once the requests under way are answered; each of them has its own time-out. */
  async retire(): Promise<void> {
    await Promise.allSettled(this.#uses)
    await Promise.allSettled([...this.#waiting].map(async ({ promise }) => await promise))
    await this.terminate()
  }

  /** Terminating a thread inside ONNX Runtime aborts the process. One whose job has timed out is stopped when that job returns. */
  async terminate(): Promise<void> {
    this.#close('the model version was unloaded')
    await Promise.allSettled([this.#running?.job?.promise])
    if (this.#running) this.#worker.unref()
    else await this.#stopWorker()
  }

  async #stopWorker(): Promise<void> {
    const stop = async (): Promise<number> => await this.#worker.terminate()
    // Stopping frees what it holds on the GPU, so it waits for its turn, but not for a thread that hangs.
    await (this.#gpu ? inGpuTurn(stop, AbortSignal.timeout(this.#limits.loadMs)).catch(stop) : stop())
  }

  async #enqueue(request: Omit<Job, keyof PromiseWithResolvers<ModelReply>>): Promise<ModelReply> {
    if (this.#ended) throw this.#ended
    const job: Job = { ...request, ...Promise.withResolvers<ModelReply>() }
    const abort = () => this.#drop(job, new InferenceError('aborted', 'the client closed the connection'))
    this.#waiting.add(job)
    job.timer = setTimeout(() => this.#timeOut(job), job.timeoutMs)
    job.signal?.addEventListener('abort', abort)
    if (job.signal?.aborted) abort()
    this.#startNext()
    try {
      return await job.promise
    } finally {
      clearTimeout(job.timer)
      job.signal?.removeEventListener('abort', abort)
    }
  }

  #drop(job: Job, error: unknown): void {
    if (this.#waiting.delete(job)) job.reject(error)
  }

  #timeOut(job: Job): void {
    const running = this.#running
    const timeout = `no answer within ${job.timeoutMs} ms`
    if (running?.job === job) {
      running.job = undefined
      job.reject(new InferenceError('timeout', timeout, job.isOrdinary))
    } else if (running?.isOrdinary && !running.job) {
      // The model hangs. Otherwise a version that never returns would have failed only once.
      this.#drop(job, new InferenceError('timeout', timeout, true))
    } else this.#drop(job, new InferenceError('busy', `the request waited ${job.timeoutMs} ms for its turn`))
  }

  #startNext(): void {
    for (const job of this.#waiting) {
      if (this.#running) return
      try {
        job.onStart?.()
        this.#start(job)
      } catch (error) {
        this.#drop(job, error)
      }
    }
  }

  #start(job: Job): void {
    const { body, isOrdinary } = job
    const onSurvived = isOrdinary ? this.#observer?.() : undefined
    this.#worker.postMessage({ ...body, id: ++this.#lastId }, body.kind === 'load' ? [body.bytes.buffer] : [])
    this.#waiting.delete(job)
    this.#running = { job, isOrdinary, onSurvived }
    job.timer?.refresh()
  }

  #receive(reply: ModelReply): void {
    const { job, onSurvived } = this.#running ?? {}
    this.#running = undefined
    onSurvived?.()
    job?.resolve(reply)
    if (this.#ended && !job) this.#stopWorker().catch(() => undefined)
    this.#startNext()
  }

  #died(message: string): void {
    this.#close(message)
    this.#running?.job?.reject(new InferenceError('gone', message, this.#running.isOrdinary))
    this.#running = undefined
  }

  #close(message: string): void {
    this.#ended ??= new InferenceError('gone', message)
    for (const job of this.#waiting) this.#drop(job, this.#ended)
  }
}

/** Small files are read into a buffer that others use, too. */
function ownBuffer(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const { buffer } = bytes
  if (buffer instanceof ArrayBuffer && buffer.byteLength === bytes.byteLength) return new Uint8Array(buffer)
  return Uint8Array.from(bytes)
}

function messageOf(reply: ModelReply): string {
  return reply.kind === 'failed' ? reply.message : `the thread answered "${reply.kind}"`
}
