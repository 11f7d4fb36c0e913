// Request/reply between a thread and its worker. Each request gets one reply, or is rejected once the worker is gone.
// The caller chooses all error texts, because only the caller knows whether an error may quote a data set.
import { type MessagePort, type Transferable, Worker, type WorkerOptions } from 'node:worker_threads'

import { SerialQueue } from './serial-queue.ts'

/** The key `id` and the kinds `cancel`, `progress` and `failed` are reserved. Messages without an ID are ignored. */
interface Message {
  readonly kind: string
}

type Envelope<Progress = unknown> = Message & { readonly id?: number; readonly progress: Progress }

/** The reply to a request whose handler threw. */
export interface Failure {
  readonly kind: 'failed'
  readonly message: string
  readonly reason?: string
}

interface RequestWorkerOptions extends WorkerOptions {
  readonly toCrashError: (uncaught: unknown) => Error
  readonly toExitError: (code: number) => Error
  readonly onExit?: (error: Error) => void
}

interface RequestOptions<Progress> {
  readonly transfer?: readonly Transferable[]
  /** Aborts the handler's signal. The request stays pending until the worker replies. */
  readonly signal?: AbortSignal
  readonly onProgress?: ((progress: Progress) => void) | undefined
}

export class RequestWorker<Request extends Message, Reply extends Message, Progress = never> extends Worker {
  /** Set once the worker has exited, with or without a crash. */
  exitError: Error | undefined
  readonly #pending = new Map<number, PromiseWithResolvers<Reply | Failure> & RequestOptions<Progress>>()
  #lastId = 0

  constructor(entry: URL, { toCrashError, toExitError, onExit, ...options }: RequestWorkerOptions) {
    super(entry, options)
    let crash: Error | undefined
    this.on('error', (error) => (crash ??= toCrashError(error)))
    // A crashed worker still frees its native resources after 'error'. A successor must not share the GPU with it.
    this.on('exit', (code) => {
      const error = crash ?? toExitError(code)
      this.exitError = error
      for (const { reject } of this.#pending.values()) reject(error)
      this.#pending.clear()
      onExit?.(error)
    })
    this.on('message', (message: Reply & Envelope<Progress>) => {
      const { id = 0, kind, progress } = message
      if (kind === 'progress') return this.#pending.get(id)?.onProgress?.(progress)
      this.#pending.get(id)?.resolve(message)
      this.#pending.delete(id)
    })
  }

  /** Sends the request at once. Throws synchronously if it cannot be cloned. */
  request(request: Request, options: RequestOptions<Progress> = {}): Promise<Reply | Failure> {
    if (this.exitError) return Promise.reject(this.exitError)
    const { transfer, signal } = options
    const id = ++this.#lastId
    this.postMessage({ ...request, id }, transfer)
    const pending = Object.assign(Promise.withResolvers<Reply | Failure>(), options)
    this.#pending.set(id, pending)
    if (!signal) return pending.promise
    const cancel = (): void => this.postMessage({ id, kind: 'cancel' })
    signal.addEventListener('abort', cancel)
    return pending.promise.finally(() => signal.removeEventListener('abort', cancel))
  }

  /** Resolves when all requests sent so far have settled. */
  async idle(): Promise<void> {
    await Promise.allSettled([...this.#pending.values()].map(async ({ promise }) => await promise))
  }
}

/** Returns the reply if it is of the given kind, and throws otherwise. */
export function expectReply<Reply extends Message, Kind extends Reply['kind']>(
  reply: Reply,
  kind: Kind,
  toError = ({ message }: Omit<Failure, 'kind'>): Error => new Error(message),
): Extract<Reply, { kind: Kind }> {
  if (reply.kind === kind) return reply as Extract<Reply, { kind: Kind }>
  if (reply.kind === 'failed') throw toError(reply as Reply & Failure)
  throw toError({ message: `unexpected reply "${reply.kind}" from the worker thread` })
}

interface Service<Request, Reply, Progress> {
  handle(request: Request, signal: AbortSignal, report: (progress: Progress) => void): Promise<Reply> | Reply
  /** Set if `handle` does not use its signal. Saves creating one for each request, which is slow. */
  readonly ignoresSignal?: boolean
  /** If absent, an error in `handle` crashes the worker. */
  readonly toFailure?: (error: unknown) => Omit<Failure, 'kind'>
  /** Wraps the handling of each request, including sending the reply. Use it to clean up afterwards. */
  readonly wrap?: (respond: () => Promise<void>) => Promise<void>
}

/** Handles requests one at a time, in order of arrival. */
export function serveRequests<Request extends Message, Reply extends Message, Progress = never>(
  port: MessagePort,
  service: Service<Request, Reply, Progress>,
): void {
  const controllers = new Map<number, AbortController>()
  const shared = service.ignoresSignal ? new AbortController() : undefined
  const queue = new SerialQueue()
  port.on('message', (request: Request & Envelope) => {
    const { id, kind } = request
    if (id === undefined) return
    if (kind === 'cancel') return controllers.get(id)?.abort()
    const controller = shared ?? new AbortController()
    if (!shared) controllers.set(id, controller)
    const report = (progress: Progress): void => port.postMessage({ id, kind: 'progress', progress })
    const respond = async (): Promise<void> => {
      try {
        controller.signal.throwIfAborted()
        port.postMessage({ ...(await service.handle(request, controller.signal, report)), id })
      } catch (error) {
        if (!service.toFailure) throw error
        // The failure may be an Error, and spreading an Error omits its `message`.
        const { message, reason } = service.toFailure(error)
        port.postMessage({ id, kind: 'failed', message, reason })
      }
      controllers.delete(id)
    }
    queue.add(async () => await (service.wrap?.(respond) ?? respond()))
  })
}
