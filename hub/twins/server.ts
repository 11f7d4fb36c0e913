// Serves the twins API on a port of its own. See docs/decisions/apis.md.
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Logger } from 'pino'
import type { Registry } from 'prom-client'
import type { WallClock } from '#util/clock.ts'
import { raceAbort } from '#util/sleep.ts'
import type { TwinsAccess } from './access.ts'
import { generatePage, type Source } from './chunks.ts'
import { TwinEncoder } from './encoder.ts'
import { TwinsError } from './errors.ts'
import { Gate, type Pass } from './gate.ts'
import { TwinsLimits } from './limits.ts'
import { listen, type Listener, type ListenerOptions } from './listener.ts'
import { createTwinsApiMetrics, type TwinsApiMetrics } from './metrics.ts'
import { buildOpenApi } from './openapi.ts'
import { LINGER_MS, Reply } from './reply.ts'
import { findTarget, OPENAPI_PATH, parseQuery, parseScope, type Target } from './routes.ts'
import { NoQuery, PageQuery } from './schemas.ts'
import { Slots } from './slots.ts'
import type { TwinReader, TwinScope } from './store/twin.ts'
import { serveStream } from './stream.ts'
import { Turns } from './turns.ts'

/** Unanswered requests on one connection. */
const MAX_PIPELINED = 4

const isRead = (method: string | undefined): boolean => method === 'GET' || method === 'HEAD'

export interface TwinsApiSettings extends Pick<ListenerOptions, 'port' | 'tls'> {
  readonly access: TwinsAccess
  readonly limits?: Partial<TwinsLimits> | undefined
}

interface HubParts {
  readonly instance: string
  readonly host?: string | undefined
  readonly clock: WallClock
  readonly logger: Logger
  readonly registry: Registry
}

export async function startTwinsApi(
  store: TwinReader,
  { port, tls, access, limits: given }: TwinsApiSettings,
  { instance, host, clock, logger, registry }: HubParts,
): Promise<Listener> {
  const limits = TwinsLimits.parse(given)
  const metrics = createTwinsApiMetrics(registry)
  const gate = new Gate({ access, requestsPerSecond: limits.requestsPerSecond, clock, logger })
  const encoder = new TwinEncoder()
  const api = new TwinsApi({ store, encoder, clock, instance, gate, limits, metrics, logger })
  const onRefused = (): void => metrics.connectionsRefused.inc()
  const listener = await listen(
    { port, host, tls, connectionsPerAddress: limits.readers, onRefused, clock, logger },
    (request, response) => {
      api.serve(request, response).catch((error: unknown) => response.destroy(error as Error))
    },
  )
  return {
    port: listener.port,
    close: async () => {
      await api.stop()
      await listener.close()
    },
  }
}

interface Context extends Source {
  readonly gate: Gate
  readonly limits: TwinsLimits
  readonly metrics: TwinsApiMetrics
  readonly logger: Logger
}

class TwinsApi {
  readonly #context: Context
  readonly #readers: Slots<string>
  readonly #pipelined = new Slots<Socket>({ each: MAX_PIPELINED, total: Infinity })
  readonly #replies = new Set<Reply>()
  readonly #turns = new Turns()
  #openApi: string | undefined

  constructor(context: Context) {
    this.#context = context
    this.#readers = new Slots({ total: context.limits.readers, each: context.limits.readersPerAccount })
  }

  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { metrics } = this.#context
    const free = this.#pipelined.take(request.socket)
    if (typeof free !== 'function') {
      if (!request.socket.destroyed) metrics.connectionsRefused.inc()
      request.socket.destroy()
      return
    }
    const target = findTarget(request.url ?? '')
    const reply = new Reply(request, response, {
      turns: this.#turns,
      onStatus: (code) => metrics.requests.inc({ route: target.kind, code }),
      onBytes: (bytes) => metrics.sentBytes.inc(bytes),
    })
    this.#replies.add(reply)
    await this.#answer(request, reply, target).catch((error: unknown) => this.#fail(reply, error))
    await reply.closed
    this.#replies.delete(reply)
    free()
  }

  async stop(): Promise<void> {
    const replies = [...this.#replies]
    for (const reply of replies) reply.fail(new TwinsError('Unavailable', 'the hub is stopping; reconnect'))
    const closed = Promise.all(replies.map((reply) => reply.closed))
    // After this timeout, the listener closes connections that still have unsent data.
    await raceAbort(closed, AbortSignal.timeout(LINGER_MS)).catch(() => undefined)
  }

  async #answer(request: IncomingMessage, reply: Reply, target: Target): Promise<void> {
    const { method, headers, socket } = request
    const address = socket.remoteAddress ?? ''
    if (target.kind === 'unknown' || target.kind === 'openapi' || !isRead(method)) {
      this.#context.gate.admitAnonymous(address)
      this.#answerAnonymous(reply, target, method)
      return
    }
    const scope = parseScope(target)
    const pass = await this.#context.gate.admit(headers.authorization, address, scope)
    await this.#answerReader(request, reply, target, { scope, pass })
  }

  async #answerReader(
    { method, headers }: IncomingMessage,
    reply: Reply,
    target: Target,
    { scope, pass }: { scope: TwinScope; pass: Pass },
  ): Promise<void> {
    if (target.kind === 'stream') parseQuery(NoQuery, target)
    const query = target.kind === 'page' ? parseQuery(PageQuery, target) : undefined
    this.#requireProfile(scope)
    this.#holdReaderSlot(reply, pass.user.username)
    const lastEventId = headers['last-event-id']?.toString()
    if (query) {
      reply.beginJson()
      if (method === 'GET') await reply.send(generatePage(this.#context, scope, query))
    } else if (method === 'GET') await serveStream(this.#context, reply, { scope, pass, lastEventId })
    else reply.beginStream()
    reply.end()
  }

  #answerAnonymous(reply: Reply, target: Target, method: string | undefined): void {
    if (target.kind === 'unknown') throw new TwinsError('NotFound', `no such route; see ${OPENAPI_PATH}`)
    if (!isRead(method)) throw new TwinsError('MethodNotAllowed', 'twins are read-only; use GET')
    parseQuery(NoQuery, target)
    reply.beginJson()
    reply.end((this.#openApi ??= `${JSON.stringify(buildOpenApi())}\n`))
  }

  #requireProfile(scope: TwinScope): void {
    if (scope.profile === undefined || this.#context.store.listProfiles(scope).length > 0) return
    const missing = `namespace ${scope.namespace} has no DeviceProfile ${scope.profile} that reports twins`
    throw new TwinsError('NotFound', `${missing}; check the name and spec.datasets[].report`)
  }

  /** The slot is free again when the reply has stopped. */
  #holdReaderSlot({ signal }: Reply, username: string): void {
    signal.throwIfAborted()
    const free = this.#readers.take(username)
    if (typeof free === 'function') {
      signal.addEventListener('abort', free)
      return
    }
    const { readers, readersPerAccount } = this.#context.limits
    const full = free === 'each' ? `${username} has ${readersPerAccount}` : `the hub has ${readers}`
    const remedy = `close some, or raise twins.limits.${free === 'each' ? 'readersPerAccount' : 'readers'}`
    throw new TwinsError('TooManyRequests', `${full} open streams and pages; ${remedy}`)
  }

  #fail(reply: Reply, error: unknown): void {
    if (error instanceof TwinsError) reply.fail(error)
    else if (!reply.signal.aborted) {
      this.#context.logger.error({ err: error }, 'a request of the twins API failed')
      reply.fail(new TwinsError('InternalError', 'internal error in the hub; see its log'))
    }
  }
}
