// Serves the Open Inference Protocol v2 over REST, with the "binary_tensor_data" extension, and the routes of
// KServe's first protocol for records. No route needs the hub.
import { setTimeout as delay } from 'node:timers/promises'

import { type Context, type Handler, Hono } from 'hono'

import { getWeightsPath, isWeightsOnly } from '#federation/artifact/model-format.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { memoryLimit } from '#util/process/memory.ts'

import type { BearerTokens } from './bearer-tokens.ts'
import type { Catalog, ActiveModel } from '../install/catalog.ts'
import { explainUntrained } from '../install/untrained.ts'
import { Feedback, scoreFeedback } from './feedback.ts'
import { HttpError } from './errors.ts'
import { infer } from './inference.ts'
import type { MediaDecoder } from '../media/decoder.ts'
import type { AgentMetrics } from '../monitoring/metrics.ts'
import { InferenceError } from '../runtime/model-thread.ts'
import { PredictionCache } from './prediction-cache.ts'
import { parseJson, readBody, reserveForJson } from './request-body.ts'
import { RequestBudget, type Reservation } from './request-budget.ts'
import { discardBody, withReservation } from './reservation.ts'
import type { CompletedInference } from '../monitoring/shadow-runner.ts'
import { InvalidTensorError } from '#answers/json-tensors.ts'
import { createTfliteHandler, TFLITE_PATH, type TfliteDownloads } from './tflite-downloads.ts'
import { toMetadata } from './metadata.ts'
import {
  DirectExchange,
  type Exchange,
  fromContext,
  JSON_HEADERS,
  type Reply,
  toResponse,
} from './exchange.ts'
import type { Shortcut } from './listener.ts'
import { getErrorMessage } from '#util/errors.ts'

/** Error messages are truncated, because they may quote arbitrarily long names from the request. */
const MAX_ERROR_LENGTH = 4096
const FEEDBACK_PATH = /^\/v2\/models\/[^/]+\/feedback$/

/** The usual URLs of predictions. Any other spelling takes the way through the router. */
const PREDICTION_PATH =
  /^\/v2\/models\/(\w[\w.-]*)(?:\/versions\/(\d+))?\/infer$|^\/v1\/models\/(\w[\w.-]*):predict$/
/** Many clients retry at once. Without this delay, refusing them would take the time that the accepted requests need. */
const OVERLOAD_DELAY_MS = 500

interface ModelPath {
  readonly path: string
  readonly version: string | undefined
}

export interface OpenInferenceOptions {
  readonly catalog: Catalog
  readonly metrics: AgentMetrics
  readonly softwareVersion: string
  /** True once every model on disk has been loaded or rejected. */
  readonly started: () => boolean
  /** The answer to the pod's readiness probe. Default: the protocol's readiness. */
  readonly isPodReady?: () => boolean
  readonly maximumBodyBytes: number
  readonly budget?: RequestBudget
  /** If absent, models take no files. */
  readonly decoder?: MediaDecoder
  /** If unset, authentication is disabled. */
  readonly tokens?: BearerTokens | undefined
  /** If absent, no model file can be downloaded. */
  readonly tfliteDownloads?: TfliteDownloads
  /** Whether the served version may answer a request for `path`. If not, the response has status 403. */
  readonly admits?: (path: string, serving: ActiveModel) => boolean
  /** Called for each successful inference, before the response is sent. */
  readonly onInference?: (completed: CompletedInference) => void
}

interface ApiContext extends OpenInferenceOptions {
  readonly budget: RequestBudget
  readonly cache: PredictionCache
}

export function createInferenceApi(options: OpenInferenceOptions): Hono & { readonly shortcut: Shortcut } {
  const { catalog, softwareVersion, started, budget = new RequestBudget(memoryLimit()) } = options
  const context = { ...options, budget, cache: new PredictionCache() }
  const app = new Hono()
  const isServerReady = () => started() && catalog.isReady
  const { isPodReady = isServerReady } = options
  const get = (path: string, handler: Handler) =>
    app.get(path, handler).all(path, methodNotAllowed('GET, HEAD'))
  const answer = async (c: Context, handle: (exchange: Exchange) => Promise<Reply>) => {
    const exchange = fromContext(c)
    const reply = await handle(exchange).catch((error: unknown) => toErrorReply(exchange, error, budget))
    return toResponse(exchange, reply)
  }
  const predict: Handler = (c) => answer(c, (exchange) => handleInference(exchange, toModelPath(c), context))
  const extensions = ['binary_tensor_data']
  get('/v2/health/live', (c) => c.json({ live: true }))
  get('/', (c) => c.json({ status: 'alive' }))
  get('/v2/health/ready', (c) => {
    // A parameter and not a route, so that the chart's probe also works with an older image, which ignores it.
    const ready = c.req.query('scope') === 'pod' ? isPodReady() : isServerReady()
    return c.json({ ready }, ready ? 200 : 503)
  })
  // All routes below require a token.
  if (options.tokens)
    app.use(async (c, next) => {
      authenticate(c.req, FEEDBACK_PATH.test(c.req.path) ? 'feedback' : 'inference', options)
      await next()
    })
  get('/v2', (c) => c.json({ name: 'tributary', version: softwareVersion, extensions }))
  for (const path of ['/v2/models/:name', '/v2/models/:name/versions/:version']) {
    get(path, (c) => {
      const model = resolveModel(toModelPath(c), options)
      return c.json(toMetadata(model))
    })
    get(`${path}/ready`, (c) => reportReadiness(c, options))
    app.post(`${path}/infer`, predict)
    app.all(`${path}/infer`, methodNotAllowed('POST'))
  }
  get('/v1/models', (c) => c.json({ models: catalog.names().map(qualifiedName) }))
  app.post('/v1/models/:name{[^/]+:predict}', predict)
  app.all('/v1/models/:name{[^/]+:predict}', methodNotAllowed('POST'))
  get('/v1/models/:name', (c) => reportReadiness(c, options))
  get(
    TFLITE_PATH,
    createTfliteHandler(options.tfliteDownloads, (c) => resolveModel(toModelPath(c), options)),
  )
  // No version in the path: feedback applies to whichever version served the request.
  const feedback = '/v2/models/:name/feedback'
  app.post(feedback, (c) =>
    answer(c, (exchange) =>
      withReservation(exchange, budget, (memory) =>
        handleFeedback(exchange, toModelPath(c), context, memory),
      ),
    ),
  )
  app.all(feedback, methodNotAllowed('POST'))
  // A catch-all route, because the parent application would otherwise handle unknown paths.
  app.all('*', (c) => {
    throw new HttpError(404, `${c.req.method} ${c.req.path} is not part of this API`)
  })
  app.onError(async (error, c) => await answer(c, async () => await Promise.reject(error)))
  return Object.assign(app, { shortcut: createShortcut(context) })
}

function createShortcut(context: ApiContext): Shortcut {
  const answer = async (exchange: DirectExchange, model: ModelPath): Promise<void> => {
    try {
      authenticate(exchange, 'inference', context)
      exchange.send(await handleInference(exchange, model, context))
    } catch (error) {
      exchange.send(await toErrorReply(exchange, error, context.budget))
    }
  }
  return (request, response) => {
    const match = request.method === 'POST' && PREDICTION_PATH.exec(request.url ?? '')
    if (!match) return false
    const model = { path: match[1] ?? match[3] ?? '', version: match[2] }
    answer(new DirectExchange(request, response), model).catch(() => response.destroy())
    return true
  }
}

function methodNotAllowed(allowed: string): Handler {
  return (c) => {
    throw new HttpError(405, `${c.req.path} does not support ${c.req.method}; use ${allowed}`, {
      Allow: allowed,
    })
  }
}

function authenticate(
  exchange: Pick<Exchange, 'header'>,
  scope: 'inference' | 'feedback',
  { tokens, metrics }: OpenInferenceOptions,
): void {
  if (!tokens || tokens.allows(scope, exchange.header('authorization'))) return
  metrics.countRejection('Unauthorized')
  const message = `a valid token for ${scope} is required; send it as "Authorization: Bearer <token>"`
  // RFC 6750, section 3: include the error code only if the request had a token.
  const error = exchange.header('authorization') === undefined ? '' : ', error="invalid_token"'
  throw new HttpError(401, message, { 'WWW-Authenticate': `Bearer realm="${scope}"${error}` })
}

function toModelPath(c: Context): ModelPath {
  return { path: c.req.param('name')?.replace(/:predict$/, '') ?? '', version: c.req.param('version') }
}

function resolveModel(
  { path, version }: ModelPath,
  { catalog, started, admits }: OpenInferenceOptions,
): ActiveModel {
  const lookup = catalog.find(path)
  if (lookup.kind === 'missing' && !started())
    throw new HttpError(503, 'the agent is still loading its models')
  if (lookup.kind !== 'found') throw new HttpError(lookup.kind === 'loading' ? 503 : 404, lookup.message)
  if (admits?.(path, lookup.serving) === false)
    throw new HttpError(403, 'this version may not command devices')
  const loaded = String(lookup.serving.manifest.version)
  if (version !== undefined && version !== loaded) {
    const { name } = lookup.serving.manifest
    throw new HttpError(
      404,
      `model ${name}: version ${version} was requested, but version ${loaded} is loaded`,
    )
  }
  return lookup.serving
}

function reportReadiness(c: Context, options: OpenInferenceOptions): Response {
  const serving = resolveModel(toModelPath(c), options)
  const { manifest, thread } = serving
  const error = explainUntrained(serving)
  if (error) return c.json({ name: manifest.name, ready: false, error }, 503)
  return c.json({ name: manifest.name, ready: thread.alive }, thread.alive ? 200 : 503)
}

/** Responds with 400, as KServe and Triton do for a request that a model cannot take. A retry would not help. */
function assertHasGraph({ manifest }: ActiveModel): void {
  if (!isWeightsOnly(manifest)) return
  const path = `${getWeightsPath(manifest)} in the node's agent.storePath (default: /var/lib/tributary)`
  throw new HttpError(
    400,
    `model ${manifest.name} is a safetensors file, which the agent cannot run: load ${path} in your own server`,
  )
}

async function handleInference(exchange: Exchange, model: ModelPath, context: ApiContext): Promise<Reply> {
  const { catalog, metrics, budget, cache, decoder, onInference, maximumBodyBytes: maximumBytes } = context
  const serving = resolveModel(model, context)
  // Before the request is counted, because this is no error of the version.
  const untrained = explainUntrained(serving)
  if (untrained) throw new HttpError(503, untrained)
  const finish = metrics.startInference(serving.manifest)
  const handle = (memory: Reservation) =>
    infer(exchange, { serving, catalog, cache, decoder, onInference, maximumBytes, memory })
  try {
    assertHasGraph(serving)
    serving.thread.assertHasRoom()
    const reply = await serving.thread.inUse(() => withReservation(exchange, budget, handle))
    finish(200)
    return reply
  } catch (error) {
    finish(toHttpStatus(error))
    if (isOverload(error)) await delay(OVERLOAD_DELAY_MS)
    throw error
  }
}

async function handleFeedback(
  exchange: Exchange,
  path: ModelPath,
  context: ApiContext,
  memory: Reservation,
): Promise<Reply> {
  const { catalog, cache, maximumBodyBytes: maximumBytes } = context
  const serving = resolveModel(path, context)
  assertHasGraph(serving)
  const model = serving.manifest
  const body = await readBody(exchange, { maximumBytes, memory })
  // Reserve room for extra copies, because scoring copies the labels.
  reserveForJson(body, memory, 3)
  const feedback = parseJson(exchange, body, Feedback)
  const cached = cache.find(model, feedback.id)
  if (!cached) {
    const retentionHint =
      'predictions are cached for a day, or until their feedback arrives or the agent restarts'
    throw new HttpError(
      404,
      `id: no prediction is cached for request ${JSON.stringify(feedback.id)}; ${retentionHint}`,
    )
  }
  const score = scoreFeedback(cached, feedback)
  cache.forget(model, feedback.id)
  catalog.counts.add(cached.manifest, 'accuracy', score)
  const { name, version } = cached.manifest
  const answer = { model_name: name, model_version: String(version), id: feedback.id, ...score }
  return { status: 200, headers: JSON_HEADERS, body: JSON.stringify(answer) }
}

async function toErrorReply(exchange: Exchange, error: unknown, budget: RequestBudget): Promise<Reply> {
  await discardBody(exchange, budget)
  const status = toHttpStatus(error)
  const headers = {
    ...JSON_HEADERS,
    ...(error instanceof HttpError && error.headers),
    ...(status === 503 && { 'Retry-After': '1' }),
  }
  return {
    status,
    headers,
    body: JSON.stringify({ error: getErrorMessage(error).slice(0, MAX_ERROR_LENGTH) }),
  }
}

const isOverload = (error: unknown): boolean =>
  error instanceof InferenceError ? error.kind === 'busy' : toHttpStatus(error) === 503

function toHttpStatus(error: unknown): HttpError['status'] | 500 | 503 | 504 {
  if (error instanceof HttpError) return error.status
  if (error instanceof InvalidTensorError) return 400
  if (!(error instanceof InferenceError)) return 500
  return ({ failed: 500, timeout: 504, aborted: 400, busy: 503, gone: 503 } as const)[error.kind]
}
