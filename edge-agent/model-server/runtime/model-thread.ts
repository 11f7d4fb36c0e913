// Runs a model in its own worker thread, so that it cannot block other models, health checks or the hub stream. The
// bounded queue lives on the main thread, so a request that times out or is aborted while queued never runs.
// The main thread computes only single samples of a tiny model (tiny-model.ts).
import { getErrorMessage } from '#util/errors.ts'
import { expectReply, type Failure, RequestWorker } from '#util/worker-requests.ts'
import '#training/onnx/no-telemetry.ts'
import { type ModelWorker, requestOnGpu, stopOnGpu } from './gpu-queue.ts'
import { InlineModel } from './inline-model.ts'
import { isOrdinarySize } from './input-checks.ts'
import type {
  ModelDescription,
  ModelReply,
  ModelRequest,
  ModelThreadSettings,
  SessionSettings,
} from './messages.ts'
import type { TensorValue } from '#answers/tensors.ts'

export interface ModelThreadLimits {
  readonly loadMs: number
  /** Timeout that applies separately to queueing and to computing. */
  readonly inferenceMs: number
  /** Maximum number of running and queued requests. */
  readonly maximumPending: number
  /** Writable directory for profiling the model's working memory. If unset, working memory is not measured. */
  readonly profileFolder?: string | undefined
  /** Threads on which ONNX Runtime computes a request; defaults to 1. */
  readonly threads?: number | undefined
  /** Whether the calling thread may compute single samples of a tiny model. */
  readonly allowsInline?: boolean
}

export const DEFAULT_LIMITS: ModelThreadLimits = { loadMs: 120_000, inferenceMs: 10_000, maximumPending: 64 }

export class InferenceError extends Error {
  override readonly name = 'InferenceError'
  readonly kind: 'busy' | 'aborted' | 'timeout' | 'failed' | 'gone'
  /** False if the cause is overload, the client or the size of the request. */
  readonly isModelFailure: boolean

  constructor(kind: InferenceError['kind'], message: string, isModelFailure = false) {
    super(message)
    this.kind = kind
    this.isModelFailure = isModelFailure
  }
}

export interface RunOptions {
  /** Aborting drops the request if it is still queued. */
  readonly signal?: AbortSignal | undefined
  /** Called when the request leaves the queue. If this callback throws, the request is dropped. */
  readonly onStart?: () => void
}

/** Called when a normal-sized inference starts. Returns a callback for when the inference ends without a crash. */
export type InferenceObserver = () => (() => void) | undefined

type Reply = ModelReply | Failure

interface JobRequest {
  readonly body: ModelRequest
  readonly timeoutMs: number
  readonly isOrdinary: boolean
}

interface Job extends JobRequest, PromiseWithResolvers<Reply> {
  readonly onStart: RunOptions['onStart']
  readonly timer: NodeJS.Timeout
}

/** The running computation. It outlives its job's timeout, because ONNX Runtime cannot be interrupted. */
interface Running {
  readonly isOrdinary: boolean
  readonly onSurvived: (() => void) | undefined
  job: Job | undefined
}

/** Loading ONNX Runtime on the HTTP thread too would prolong an agent's start by a fifth, so the model serves first. */
const INLINE_DELAY_MS = 1_000
const OUT_OF_MEMORY = /alloc|out of memory/i

export class ModelThread {
  readonly threads: number
  readonly #worker: ModelWorker
  readonly #limits: ModelThreadLimits
  readonly #gpu: boolean
  readonly #waiting = new Set<Job>()
  readonly #uses = new Set<Promise<unknown>>()
  #inline: InlineModel | undefined
  #running: Running | undefined
  #observer: InferenceObserver | undefined
  #description: ModelDescription = { inputs: [], outputs: [] }
  #closedError: Error | undefined

  private constructor(entry: URL, limits: ModelThreadLimits, { gpu = false, mayBeTiny }: SessionSettings) {
    this.#gpu = gpu
    this.#limits = limits
    const { profileFolder, threads = 1 } = limits
    this.threads = threads
    const workerData: ModelThreadSettings = { role: 'model', gpu, profileFolder, threads, mayBeTiny }
    this.#worker = new RequestWorker(entry, {
      workerData,
      toCrashError: (error) => new Error(getErrorMessage(error)),
      toExitError: () => new Error('the model thread exited'),
      onExit: ({ message }) => this.#close(message),
    })
  }

  /** Loads the model and runs it on an all-zero input. Takes ownership of `bytes`. `entry` must import worker.ts. */
  static async load(
    entry: URL,
    bytes: Uint8Array,
    limits: ModelThreadLimits = DEFAULT_LIMITS,
    gpu = false,
  ): Promise<ModelThread> {
    const copy =
      limits.allowsInline && !gpu && (limits.threads ?? 1) === 1 ? InlineModel.copyIfSmall(bytes) : undefined
    const thread = new ModelThread(entry, limits, { gpu, mayBeTiny: copy !== undefined })
    try {
      const body = { kind: 'load', bytes: toExclusiveBuffer(bytes) } as const
      const reply = await thread.#enqueue({ body, timeoutMs: limits.loadMs, isOrdinary: true })
      const toError = ({ message }: { message: string }) => new InferenceError('failed', message, true)
      thread.#description = expectReply(reply, 'loaded', toError).description
      if (copy && thread.#description.isTiny) thread.#loadInlineSoon(copy)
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
    return this.#closedError === undefined
  }

  get isBusy(): boolean {
    return this.#running !== undefined
  }

  observe(observer: InferenceObserver): void {
    this.#observer = observer
  }

  /** Throws if the queue is full. */
  assertHasRoom(): void {
    const pending = this.#waiting.size + Number(this.#running?.job !== undefined)
    if (pending >= this.#limits.maximumPending)
      throw new InferenceError('busy', `${pending} requests are already pending`)
  }

  async run(
    inputs: readonly TensorValue[],
    outputs: readonly string[],
    options: RunOptions = {},
  ): Promise<readonly TensorValue[]> {
    if (this.#inline?.takes(inputs) && this.alive) return await this.#runInline(this.#inline, inputs, outputs)
    this.assertHasRoom()
    const isOrdinary = isOrdinarySize(inputs, this.#description.inputs)
    const body = { kind: 'run', inputs, outputs } as const
    const reply = await this.#enqueue({ body, timeoutMs: this.#limits.inferenceMs, isOrdinary }, options)
    const toError = ({ message }: { message: string }) =>
      // eslint-disable-next-line tributary/no-message-parsing -- ONNX Runtime's errors have no code
      new InferenceError('failed', message, isOrdinary || !OUT_OF_MEMORY.test(message))
    return expectReply(reply, 'ran', toError).outputs
  }

  /** Delays retire() until `work` ends, because a request may still be uploading when the next version is activated. */
  async inUse<Outcome>(work: () => Promise<Outcome>): Promise<Outcome> {
    const use = work()
    this.#uses.add(use)
    try {
      return await use
    } finally {
      this.#uses.delete(use)
    }
  }

  /** Stops the thread once the in-flight requests have finished or timed out. */
  async retire(): Promise<void> {
    await Promise.allSettled(this.#uses)
    await Promise.allSettled([...this.#waiting].map(async ({ promise }) => await promise))
    await this.terminate()
  }

  /** Waits for a timed-out job to return, because terminating a thread inside ONNX Runtime aborts the process. */
  async terminate(): Promise<void> {
    this.#close('the model version was unloaded')
    await Promise.allSettled([this.#running?.job?.promise])
    await this.#inline?.release()
    if (this.#running) this.#worker.unref()
    else await this.#stopWorker()
  }

  /** Needs neither the queue nor a timeout, because the computation is short whatever its values are. */
  async #runInline(
    model: InlineModel,
    inputs: readonly TensorValue[],
    outputs: readonly string[],
  ): Promise<readonly TensorValue[]> {
    const onSurvived = this.#observer?.()
    try {
      return await model.run(inputs, outputs)
    } catch (error) {
      throw this.#closedError ?? new InferenceError('failed', getErrorMessage(error), true)
    } finally {
      onSurvived?.()
    }
  }

  #loadInlineSoon(model: Uint8Array): void {
    const load = async () => {
      if (!this.alive) return
      this.#inline = await InlineModel.load(model)
      if (this.#closedError) await this.#inline.release()
    }
    // Without the second session, the thread keeps computing every request.
    setTimeout(() => void load().catch(() => undefined), INLINE_DELAY_MS).unref()
  }

  async #stopWorker(): Promise<void> {
    await (this.#gpu ? stopOnGpu(this.#worker, this.#limits.loadMs) : this.#worker.terminate())
  }

  async #enqueue(
    { body, timeoutMs, isOrdinary }: JobRequest,
    { signal, onStart }: RunOptions = {},
  ): Promise<Reply> {
    if (this.#closedError) throw this.#closedError
    const { promise, resolve, reject } = Promise.withResolvers<Reply>()
    const timer = setTimeout(() => this.#timeOut(job), timeoutMs)
    const job: Job = { body, timeoutMs, isOrdinary, onStart, timer, promise, resolve, reject }
    const abort = () => this.#drop(job, new InferenceError('aborted', 'the client closed the connection'))
    this.#waiting.add(job)
    signal?.addEventListener('abort', abort)
    if (signal?.aborted) abort()
    this.#startNext()
    try {
      return await promise
    } finally {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
    }
  }

  #drop(job: Job, error: unknown): void {
    if (this.#waiting.delete(job)) job.reject(error)
  }

  #timeOut(job: Job): void {
    const running = this.#running
    const timeout = `timed out after ${job.timeoutMs} ms`
    if (running?.job === job) {
      running.job = undefined
      job.reject(new InferenceError('timeout', timeout, job.isOrdinary))
    } else if (running?.isOrdinary && !running.job) {
      // The model is hung. Blame it for the queued requests too, or a hung version would record only one failure.
      this.#drop(job, new InferenceError('timeout', timeout, true))
    } else
      this.#drop(
        job,
        new InferenceError('busy', `the request timed out after ${job.timeoutMs} ms in the queue`),
      )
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
    this.#send(body).then(
      (reply) => this.#receive(reply),
      (error: unknown) => {
        this.#running?.job?.reject(new InferenceError('gone', getErrorMessage(error), isOrdinary))
        this.#running = undefined
      },
    )
    this.#waiting.delete(job)
    this.#running = { job, isOrdinary, onSurvived }
    job.timer.refresh()
  }

  #send(body: ModelRequest): Promise<Reply> {
    const transfer = body.kind === 'load' ? [body.bytes.buffer] : []
    return this.#gpu && this.#description.whyNoGpu === undefined
      ? requestOnGpu(this.#worker, body, transfer)
      : this.#worker.request(body, { transfer })
  }

  #receive(reply: Reply): void {
    const { job, onSurvived } = this.#running ?? {}
    this.#running = undefined
    onSurvived?.()
    job?.resolve(reply)
    if (this.#closedError && !job) this.#stopWorker().catch(() => undefined)
    this.#startNext()
  }

  #close(message: string): void {
    this.#closedError ??= new InferenceError('gone', message)
    for (const job of this.#waiting) this.#drop(job, this.#closedError)
  }
}

/** Copies the bytes if their buffer is shared, as it is for small files that Node.js reads into its pool. */
function toExclusiveBuffer(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const { buffer } = bytes
  if (buffer instanceof ArrayBuffer && buffer.byteLength === bytes.byteLength) return new Uint8Array(buffer)
  return Uint8Array.from(bytes)
}
