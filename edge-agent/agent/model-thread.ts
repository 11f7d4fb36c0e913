// A loaded model as the rest of the agent sees it: a thread of its own, so that neither loading nor a long inference
// holds up another model, the health checks or the stream to the hub. Requests wait in a bounded line, for a bounded time.
import { Worker } from 'node:worker_threads'

import '#training/runtime/no-telemetry.ts'
import { inGpuTurn } from './gpu-turns.ts'
import type {
  ModelDescription,
  ModelReply,
  ModelRequest,
  ModelThreadSettings,
  TensorValue,
} from './model-jobs.ts'

export interface ModelThreadLimits {
  readonly loadMs: number
  readonly inferenceMs: number
  /** Requests under way or waiting. */
  readonly maximumPending: number
}

export const DEFAULT_LIMITS: ModelThreadLimits = { loadMs: 120_000, inferenceMs: 10_000, maximumPending: 64 }

/** An inference that was not carried out; `kind` says whose fault it is. */
export class InferenceError extends Error {
  override readonly name = 'InferenceError'
  readonly kind: 'busy' | 'timeout' | 'failed' | 'gone'

  constructor(kind: InferenceError['kind'], message: string) {
    super(message)
    this.kind = kind
  }
}

type Pending = PromiseWithResolvers<ModelReply>

type RequestBody = ModelRequest extends infer Request
  ? Request extends unknown
    ? Omit<Request, 'id'>
    : never
  : never

export class ModelThread {
  readonly #worker: Worker
  readonly #limits: ModelThreadLimits
  readonly #gpu: boolean
  readonly #pending = new Map<number, Pending>()
  readonly #uses = new Set<Promise<unknown>>()
  #description: ModelDescription = { inputs: [], outputs: [] }
  #lastId = 0
  #ended: Error | undefined

  private constructor(entry: URL, limits: ModelThreadLimits, gpu: boolean) {
    this.#gpu = gpu
    this.#limits = limits
    this.#worker = new Worker(entry, { workerData: { role: 'model', gpu } satisfies ModelThreadSettings })
    this.#worker.on('message', (reply: ModelReply) => this.#pending.get(reply.id)?.resolve(reply))
    this.#worker.on('error', (error) => {
      this.#end(error instanceof Error ? error.message : String(error))
    })
    this.#worker.on('exit', () => {
      this.#end('the thread ended')
    })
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
      const reply = await thread.#ask({ kind: 'load', bytes: ownBuffer(bytes) }, limits.loadMs)
      if (reply.kind !== 'loaded') throw new InferenceError('failed', messageOf(reply))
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
    return this.#pending.size > 0
  }

  async run(inputs: readonly TensorValue[], outputs: readonly string[]): Promise<readonly TensorValue[]> {
    if (this.#pending.size >= this.#limits.maximumPending) {
      throw new InferenceError('busy', `${this.#pending.size} requests are waiting already`)
    }
    const reply = await this.#ask({ kind: 'run', inputs, outputs }, this.#limits.inferenceMs)
    if (reply.kind === 'ran') return reply.outputs
    throw new InferenceError('failed', messageOf(reply))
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
    await Promise.allSettled([...this.#pending.values()].map(async ({ promise }) => await promise))
    await this.terminate()
  }

  async terminate(): Promise<void> {
    const end = async (): Promise<number> => await this.#worker.terminate()
    // Ending frees what it holds on the GPU. A thread that hangs in its turn is ended all the same.
    await (this.#gpu ? inGpuTurn(end, AbortSignal.timeout(this.#limits.loadMs)).catch(end) : end())
  }

  async #ask(body: RequestBody, timeoutMs: number): Promise<ModelReply> {
    if (this.#ended) throw this.#ended
    const id = ++this.#lastId
    const pending: Pending = Promise.withResolvers<ModelReply>()
    const timer = setTimeout(() => {
      pending.reject(new InferenceError('timeout', `no answer within ${timeoutMs} ms`))
    }, timeoutMs)
    this.#pending.set(id, pending)
    this.#worker.postMessage({ ...body, id }, body.kind === 'load' ? [body.bytes.buffer] : [])
    try {
      return await pending.promise
    } finally {
      clearTimeout(timer)
      this.#pending.delete(id)
    }
  }

  #end(message: string): void {
    this.#ended ??= new InferenceError('gone', message)
    for (const { reject } of this.#pending.values()) reject(this.#ended)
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
