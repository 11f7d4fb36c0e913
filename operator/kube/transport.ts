// Sends HTTPS requests to the API server. client-node supplies only the credentials, because our watches must detect an
// idle socket. Every failure is an ApiError. No request stays open after a failure, timeout or abort.

import * as http from 'node:http'
import * as https from 'node:https'
import type { KubeConfig } from '@kubernetes/client-node'
import { getErrorMessage } from '#util/errors.ts'
import { readRetryAfterMs } from '#util/retry-after.ts'
import { ApiError } from './errors.ts'
import { tryParseJson } from '#util/attempt.ts'

export interface TransportRequest {
  method: string
  /** Path and query, relative to the server's address. */
  path: string
  /** Bytes are sent as they are, and any other value as JSON. */
  body?: { contentType: string; value: unknown } | undefined
  /** Another form of JSON, such as only the objects' metadata. */
  accept?: string | undefined
  /** Timeout for the whole response. For a stream, it covers only the headers. */
  timeoutMs: number
  signal?: AbortSignal | undefined
}

export interface Transport {
  /** Returns the parsed body of a 2xx response. */
  json(request: TransportRequest, maxBytes: number): Promise<unknown>
  /** Returns the body of a 2xx response as a stream. Aborting the request's signal closes it at any time. */
  stream(request: TransportRequest): Promise<http.IncomingMessage>
  /** Closes idle connections. */
  close(): void
}

const MAX_ERROR_BYTES = 256 * 1024
const MAX_RETRY_AFTER_MS = 60_000
/** Must exceed the hub's number of concurrent TokenReviews, or every burst would need new TLS handshakes. */
const MAX_IDLE_SOCKETS = 64

export function createTransport(kubeConfig: KubeConfig, userAgent: string): Transport {
  const agents = {
    'http:': new http.Agent({ keepAlive: true, maxFreeSockets: MAX_IDLE_SOCKETS }),
    'https:': new https.Agent({ keepAlive: true, maxFreeSockets: MAX_IDLE_SOCKETS }),
  }
  const open = async (request: TransportRequest, signal: AbortSignal): Promise<http.IncomingMessage> => {
    const { url, options } = await prepareRequest(kubeConfig, agents, userAgent, request)
    const response = await sendRequest(url, { ...options, signal }, request)
    if (isSuccess(response.statusCode)) return response
    throw statusError(response, await readBody(response, MAX_ERROR_BYTES), request)
  }
  return {
    json: async (request, maxBytes) => {
      const { result, release } = await runWithTimeout(request, async (signal) => {
        const response = await open(request, signal)
        return parseJson(await readBody(response, maxBytes), request)
      })
      release()
      return result
    },
    stream: async (request) => {
      const { result, release } = await runWithTimeout(request, (signal) => open(request, signal))
      result.once('close', release)
      return result
    },
    close: () => {
      agents['http:'].destroy()
      agents['https:'].destroy()
    },
  }
}

/** Runs `work` with a timeout. The caller's signal can abort the open response until `release` is called. */
async function runWithTimeout<T>(
  request: TransportRequest,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<{ result: T; release: () => void }> {
  if (request.signal?.aborted) throw abortError(request)
  const controller = new AbortController()
  const onAbort = (): void => {
    controller.abort(abortError(request))
  }
  const release = (): void => request.signal?.removeEventListener('abort', onAbort)
  request.signal?.addEventListener('abort', onAbort, { once: true })
  const timer = setTimeout(() => {
    controller.abort(timeoutError(request))
  }, request.timeoutMs)
  try {
    return {
      result: await Promise.race([work(controller.signal), rejectOnAbort(controller.signal)]),
      release,
    }
  } catch (error) {
    release()
    controller.abort()
    // Report why the request was aborted, not the error that the abort caused.
    if (controller.signal.reason instanceof ApiError) throw controller.signal.reason
    throw error instanceof ApiError ? error : connectionError(request, error)
  } finally {
    clearTimeout(timer)
  }
}

/** Enforces the timeout even if a credential plugin hangs. */
function rejectOnAbort(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => {
    signal.addEventListener(
      'abort',
      () => {
        reject(new Error('aborted'))
      },
      { once: true },
    )
  })
}

async function prepareRequest(
  kubeConfig: KubeConfig,
  agents: Record<'http:' | 'https:', http.Agent>,
  userAgent: string,
  request: TransportRequest,
): Promise<{ url: URL; options: https.RequestOptions }> {
  const cluster = kubeConfig.getCurrentCluster()
  if (!cluster) throw new Error('kubeconfig: current-context has no cluster')
  const url = new URL(cluster.server.replace(/\/+$/, '') + request.path)
  const options: https.RequestOptions = {
    method: request.method,
    // The JWKS endpoint only serves application/jwk-set+json.
    headers: {
      accept: request.accept ?? 'application/json, application/jwk-set+json',
      'user-agent': userAgent,
    },
  }
  await kubeConfig.applyToHTTPSOptions(options)
  if (!cluster.proxyUrl) options.agent = agents[url.protocol === 'http:' ? 'http:' : 'https:']
  return { url, options }
}

function sendRequest(
  url: URL,
  options: https.RequestOptions,
  request: TransportRequest,
): Promise<http.IncomingMessage> {
  const payload = request.body === undefined ? undefined : encodeBody(request.body.value)
  const headers: http.OutgoingHttpHeaders = { ...(options.headers as http.OutgoingHttpHeaders) }
  if (request.body && payload) {
    headers['content-type'] = request.body.contentType
    headers['content-length'] = payload.length
  }
  return new Promise((resolve, reject) => {
    const send = (url.protocol === 'http:' ? http : https).request
    const outgoing = send(url, { ...options, headers }, resolve)
    // An error after the headers, such as a connection reset, surfaces when the body is read.
    outgoing.on('error', reject)
    outgoing.end(payload)
  })
}

/** Server-side apply parses JSON as YAML, which rejects these characters or folds them as line breaks. */
const UNSAFE_IN_YAML = /[\u007f-\u009f\u2028\u2029\ufffe\uffff]/g

function encodeBody(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  return Buffer.from(JSON.stringify(value).replaceAll(UNSAFE_IN_YAML, escape))
}

async function readBody(response: http.IncomingMessage, maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > maxBytes) {
      throw new ApiError({
        status: 0,
        reason: 'ResponseTooLarge',
        message: `response larger than ${String(maxBytes)} bytes`,
      })
    }
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

function parseJson(body: Buffer, request: TransportRequest): unknown {
  try {
    return JSON.parse(body.toString('utf8')) as unknown
  } catch (error) {
    throw new ApiError({
      status: 0,
      reason: 'MalformedResponse',
      prefix: toPrefix(request),
      message: `response is not JSON: ${getErrorMessage(error)}`,
      cause: error,
    })
  }
}

function isSuccess(status: number | undefined): boolean {
  return status !== undefined && status >= 200 && status < 300
}

interface StatusBody {
  reason?: unknown
  message?: unknown
  details?: { retryAfterSeconds?: unknown; causes?: unknown }
}

function statusError(response: http.IncomingMessage, body: Buffer, request: TransportRequest): ApiError {
  const status = response.statusCode ?? 0
  const value = tryParseJson(body.toString('utf8'))
  const parsed: StatusBody = typeof value === 'object' && value !== null ? value : {}
  const detail = typeof parsed.message === 'string' ? parsed.message : body.toString('utf8').slice(0, 200)
  return new ApiError({
    status,
    reason:
      typeof parsed.reason === 'string' && parsed.reason !== '' ? parsed.reason : `Http${String(status)}`,
    prefix: `${toPrefix(request)}${status} `,
    message: detail,
    retryAfterMs: chooseWaitMs(response.headers, parsed.details?.retryAfterSeconds),
    causeTypes: listCauseTypes(parsed.details?.causes),
  })
}

function listCauseTypes(causes: unknown): string[] {
  if (!Array.isArray(causes)) return []
  return causes
    .map((cause: { reason?: unknown } | null) => cause?.reason)
    .filter((type) => typeof type === 'string')
}

function chooseWaitMs(headers: http.IncomingHttpHeaders, secondsInBody: unknown): number | undefined {
  const waitMs = readRetryAfterMs(headers) ?? Number(secondsInBody) * 1000
  return waitMs > 0 ? Math.min(waitMs, MAX_RETRY_AFTER_MS) : undefined
}

const toPrefix = ({ method, path }: TransportRequest): string => `${method} ${path}: `

function timeoutError(request: TransportRequest): ApiError {
  const message = `timed out after ${String(request.timeoutMs)} ms`
  return new ApiError({ status: 0, reason: 'Timeout', prefix: toPrefix(request), message })
}

function abortError(request: TransportRequest): ApiError {
  const reason: unknown = request.signal?.reason
  if (reason instanceof ApiError) return reason
  return new ApiError({
    status: 0,
    reason: 'Aborted',
    prefix: toPrefix(request),
    message: 'aborted',
    cause: reason,
  })
}

function connectionError(request: TransportRequest, cause: unknown): ApiError {
  const message = getErrorMessage(cause)
  return new ApiError({ status: 0, reason: 'ConnectionFailed', prefix: toPrefix(request), message, cause })
}
