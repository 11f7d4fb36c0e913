// Reads the tracking server's address, and the variables of MLflow's own client. Errors quote no credentials.
import { X509Certificate } from 'node:crypto'
import { createSecureContext, getCACertificates } from 'node:tls'
import type { TlsOptions } from '#federation/storage/http/client.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'
import { readFileBounded } from '#util/files/bounded.ts'

type Environment = Readonly<Record<string, string | undefined>>
type Read = (name: string) => string | undefined

export interface Connection {
  /** Without credentials or a trailing slash. */
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly tls: TlsOptions
  /** Text to remove from whatever the server responds. */
  readonly secrets: readonly string[]
  readonly warnings: readonly string[]
}

const MAX_PEM_BYTES = 4 * 1024 * 1024
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/
const HEADER_VALUE = /^[\x20-\x7e]+$/
const PASSWORD_REMEDY = 'set MLFLOW_TRACKING_USERNAME and MLFLOW_TRACKING_PASSWORD'

export async function readConnection(address: string, environment: Environment): Promise<Connection> {
  const read: Read = (name) => (environment[name] === '' ? undefined : environment[name])
  const url = parseAddress(address)
  if (read('MLFLOW_TRACKING_AUTH') !== undefined || isOn('MLFLOW_TRACKING_AWS_SIGV4', read))
    throw new Error(
      'MLFLOW_TRACKING_AUTH and MLFLOW_TRACKING_AWS_SIGV4 are not supported: unset them, and use a token, a password or a proxy that signs requests',
    )
  const { authorization, secrets } = readAuthorization(read)
  const workspace = readHeader('MLFLOW_WORKSPACE', read)
  const tls = await readTls(read)
  const isExposed = authorization !== undefined && url.protocol === 'http:' && !LOOPBACK.test(url.hostname)
  return {
    url: url.origin + url.pathname.replace(/\/+$/, ''),
    headers: {
      ...(authorization && { authorization }),
      ...(workspace && { 'x-mlflow-workspace': workspace }),
    },
    tls,
    secrets,
    warnings: [
      ...(isExposed ? [`the credentials travel to ${url.host} unencrypted; use https://`] : []),
      ...(tls.rejectUnauthorized === false
        ? ["MLFLOW_TRACKING_INSECURE_TLS is set, so the server's certificate is not verified"]
        : []),
    ],
  }
}

/** The value is never quoted, because it may hold a password or a token. */
function parseAddress(address: string): URL {
  const url = URL.parse(address)
  if (url?.protocol !== 'https:' && url?.protocol !== 'http:')
    throw new Error(
      '--mlflow must be a URL that starts with https:// or http://, such as http://localhost:5000',
    )
  if (url.username !== '' || url.password !== '')
    throw new Error(`--mlflow must not contain a user or password: ${PASSWORD_REMEDY}`)
  if (url.search !== '' || url.hash !== '')
    throw new Error(
      '--mlflow must be the address of the server, not of a page: remove everything from "?" or "#"',
    )
  return url
}

/** As in MLflow's client, a password takes precedence over a token. */
function readAuthorization(read: Read): { authorization?: string; secrets: string[] } {
  const user = read('MLFLOW_TRACKING_USERNAME')
  const password = read('MLFLOW_TRACKING_PASSWORD')
  if (user !== undefined && password !== undefined) {
    const encoded = Buffer.from(`${user}:${password}`).toString('base64')
    return { authorization: `Basic ${encoded}`, secrets: [encoded, password] }
  }
  const token = readHeader('MLFLOW_TRACKING_TOKEN', read)
  if (token !== undefined) return { authorization: `Bearer ${token}`, secrets: [token] }
  if ((user ?? password) !== undefined) throw new Error(`${PASSWORD_REMEDY} together`)
  return { secrets: [] }
}

function readHeader(name: string, read: Read): string | undefined {
  const value = read(name)?.trim()
  if (value === undefined || HEADER_VALUE.test(value)) return value
  throw new Error(`${name} must be one line of ASCII text`)
}

function isOn(name: string, read: Read): boolean {
  const value = read(name)?.toLowerCase() ?? 'false'
  if (!['true', '1', 'false', '0'].includes(value)) throw new Error(`${name} must be true or false`)
  return value === 'true' || value === '1'
}

async function readTls(read: Read): Promise<TlsOptions> {
  const isInsecure = isOn('MLFLOW_TRACKING_INSECURE_TLS', read)
  const ca = await readPem('MLFLOW_TRACKING_SERVER_CERT_PATH', read)
  const client = await readPem('MLFLOW_TRACKING_CLIENT_CERT_PATH', read)
  if (isInsecure && ca)
    throw new Error('set either MLFLOW_TRACKING_INSECURE_TLS or MLFLOW_TRACKING_SERVER_CERT_PATH, not both')
  const verification = isInsecure ? { rejectUnauthorized: false } : {}
  if (!ca && !client) return verification
  const trusted = ca ?? [...getCACertificates('default'), ...getCACertificates('system')]
  try {
    const identity = client && { cert: client, key: client }
    return { ...verification, secureContext: createSecureContext({ ca: trusted, ...identity }) }
  } catch (cause) {
    const remedy = 'the file must hold the certificate and its unencrypted key'
    throw new Error(`MLFLOW_TRACKING_CLIENT_CERT_PATH: ${remedy}`, { cause })
  }
}

async function readPem(name: string, read: Read): Promise<Buffer | undefined> {
  const path = read(name)
  if (path === undefined) return undefined
  const pem = await readFileBounded(path, MAX_PEM_BYTES).catch((cause: unknown) => {
    throw new Error(`${name}: cannot read ${path}: ${describeDataFreeError(cause)}`, { cause })
  })
  try {
    new X509Certificate(pem)
  } catch (cause) {
    throw new Error(`${name}: ${path} holds no certificate in PEM format`, { cause })
  }
  return pem
}
