// Sends one request to MLflow's REST API and explains a failure. It follows no redirect, so credentials reach only the
// server that the user named. It retries nothing: only the caller knows whether a repetition is safe.
import * as z from 'zod'
import type { HttpRequest, HttpResponse, Send } from '#federation/storage/http/client.ts'
import { tryParseJson } from '#util/attempt.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readRetryAfterMs } from '#util/retry-after.ts'
import { truncate } from '#util/text/shorten.ts'
import type { Connection } from './connection.ts'

const API_PATH = '/api/2.0/mlflow/'
const MAX_QUOTED_LENGTH = 300
/** Longer timers overflow and fire at once. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1
const TRANSIENT_STATUSES = [408, 429, 500, 502, 503, 504]
const TRANSIENT_CODES = ['ECONNRESET', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN']
const UNTRUSTED = /^(UNABLE_TO_(VERIFY_LEAF|GET_ISSUER)|(DEPTH_ZERO_)?SELF_SIGNED_CERT)/
const CREDENTIALS = 'MLFLOW_TRACKING_TOKEN, or MLFLOW_TRACKING_USERNAME and MLFLOW_TRACKING_PASSWORD'
const PERMISSION_REMEDY = 'ask for permission to edit the experiment, or choose another --experiment'
const URL_REMEDY = 'check --mlflow, including any path prefix'

const ErrorBody = z.object({ error_code: z.string(), message: z.string().default('') })

/** Transient: worth a retry. Rejected: MLflow refuses this request. Fatal: every other request would fail too. */
type Severity = 'Transient' | 'Rejected' | 'Fatal'

interface Details extends ErrorOptions {
  /** MLflow's error_code. */
  readonly code?: string | undefined
  readonly status?: number
  readonly retryAfterMs?: number | undefined
}

export class MlflowError extends Error {
  override name = 'MlflowError'
  readonly severity: Severity
  readonly details: Details

  constructor(severity: Severity, message: string, details: Details = {}) {
    super(message, details)
    this.severity = severity
    this.details = details
  }
}

export type Call = <Result>(
  method: 'GET' | 'POST',
  route: string,
  fields: Readonly<Record<string, unknown>>,
  schema: z.ZodType<Result>,
) => Promise<Result>

/** @param timeoutSeconds for each request; 0 waits forever */
export function createCall(connection: Connection, send: Send, timeoutSeconds: number): Call {
  const server = `MLflow at ${connection.url}`
  return async (method, route, fields, schema) => {
    const signal = AbortSignal.timeout(Math.min(timeoutSeconds * 1000 || Infinity, MAX_TIMEOUT_MS))
    const { query, headers, body } = encode(method, fields)
    const request = { method, headers: { ...headers, ...connection.headers }, body, signal }
    const response = await send(connection.url + API_PATH + route + query, request).catch(
      (cause: unknown) => {
        if (!signal.aborted) throw explainConnection(server, cause)
        const message = `${server} did not respond within ${timeoutSeconds} s; check the network, or raise --timeout`
        throw new MlflowError('Transient', message, { cause })
      },
    )
    const json = tryParseJson(response.body)
    const result = response.status === 200 ? schema.safeParse(json) : undefined
    if (result?.success) return result.data
    throw explainResponse(connection, route, response, ErrorBody.safeParse(json).data)
  }
}

function encode(
  method: string,
  fields: Readonly<Record<string, unknown>>,
): Pick<HttpRequest, 'headers' | 'body'> & { query: string } {
  const accept = 'application/json'
  if (method === 'GET') {
    const pairs = Object.entries(fields).filter(([, value]) => value !== undefined)
    const query = new URLSearchParams(pairs.map(([name, value]): [string, string] => [name, String(value)]))
    return { query: `?${query.toString()}`, headers: { accept } }
  }
  const bytes = Buffer.from(JSON.stringify(fields))
  const headers = { accept, 'content-type': 'application/json', 'content-length': String(bytes.length) }
  return { query: '', headers, body: async (outgoing) => Promise.resolve(void outgoing.write(bytes)) }
}

function explainConnection(server: string, cause: unknown): MlflowError {
  const { code = '' } = cause as NodeJS.ErrnoException
  const message = getErrorMessage(cause)
  const fail = (detail: string): MlflowError =>
    new MlflowError(
      TRANSIENT_CODES.includes(code) ? 'Transient' : 'Fatal',
      `cannot reach ${server}: ${detail}`,
      { cause },
    )
  if (UNTRUSTED.test(code))
    return fail("no trusted CA signed its certificate; set MLFLOW_TRACKING_SERVER_CERT_PATH to the CA's file")
  // eslint-disable-next-line tributary/no-message-parsing -- OpenSSL's cause is only in its message
  if (/wrong version number|packet length too long/.test(message))
    return fail('it speaks plain HTTP; use http://')
  if (code.includes('CERTIFICATE_REQUIRED'))
    return fail('it requires a client certificate; set MLFLOW_TRACKING_CLIENT_CERT_PATH')
  return fail(`${message}; check --mlflow, and that the server is running`)
}

function explainResponse(
  connection: Connection,
  route: string,
  response: HttpResponse,
  error: z.output<typeof ErrorBody> | undefined,
): MlflowError {
  const { status, headers } = response
  const quoted = error ? ` ${quote(`${error.error_code}: ${error.message}`, connection.secrets)}` : ''
  const summary = `${connection.url} responded to ${route} with ${status}${quoted}`
  const code = error?.error_code
  if (TRANSIENT_STATUSES.includes(status))
    return new MlflowError('Transient', summary, { status, retryAfterMs: readRetryAfterMs(headers) })
  if (error && status !== 401 && code !== 'ENDPOINT_NOT_FOUND')
    return new MlflowError('Rejected', summary, { code })
  // MLflow's authentication responds in plain text, also to a path that it does not know.
  if (status === 403 && response.body.includes('Permission denied'))
    return new MlflowError('Rejected', `${summary}: ${PERMISSION_REMEDY}; otherwise ${URL_REMEDY}`)
  return new MlflowError('Fatal', `${summary}: ${findRemedy(connection, response)}`)
}

function findRemedy(connection: Connection, { status, headers, body }: HttpResponse): string {
  const credentials = `${connection.headers['authorization'] ? 'check' : 'set'} ${CREDENTIALS}`
  const login = `if it is a login page, ${credentials}`
  if (status >= 300 && status < 400) return explainRedirect(connection, headers.location ?? '', login)
  if (body.includes('Invalid Host header')) return "add this host name to the server's --allowed-hosts"
  if (status === 401 || status === 403) return credentials
  if (status === 413) return 'raise the limit on the size of requests in the proxy before MLflow'
  if (status === 200 && headers['content-type']?.includes('html'))
    return `this is a web page, not MLflow's API; ${login}; otherwise ${URL_REMEDY}`
  return `this is not MLflow's API; ${URL_REMEDY}`
}

/** The query of a location may hold a token. */
function explainRedirect({ url, secrets }: Connection, location: string, login: string): string {
  const target = URL.parse(location, url)
  const [base = '', route] = (target ? target.origin + target.pathname : 'an invalid URL').split(API_PATH)
  const summary = `it redirects to ${quote(base, secrets)}, and redirects are not followed`
  return route === undefined
    ? `${summary}; ${login}`
    : `${summary}; if you trust that address, pass it to --mlflow`
}

function quote(text: string, secrets: readonly string[]): string {
  const redacted = secrets.reduce((rest, secret) => rest.replaceAll(secret, '[redacted]'), text)
  return truncate(redacted, MAX_QUOTED_LENGTH, { keep: MAX_QUOTED_LENGTH })
}
