// Tests credentials, TLS, retries and the messages for servers that are not MLflow.
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type RequestListener } from 'node:http'
import { createServer as createTlsServer, type ServerOptions } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { createSend } from '#federation/storage/http/client.ts'
import { selfSignedCertificate } from '#federation/wire/testing/certificate.ts'
import { readConnection } from './connection.ts'
import { withRetries } from './retry.ts'
import { createCall } from './transport.ts'

const TOKEN = { MLFLOW_TRACKING_TOKEN: 'secret-token' }
const PASSWORD = { MLFLOW_TRACKING_USERNAME: 'ada', MLFLOW_TRACKING_PASSWORD: 'pässword' }

async function serve(listener: RequestListener, tls?: ServerOptions) {
  const requests: IncomingMessage[] = []
  const server = tls ? createTlsServer(tls, listener) : createServer(listener)
  server.on('request', (request: IncomingMessage) => requests.push(request))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return { requests, url: `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

const respond =
  (status: number, body = '', headers = {}): RequestListener =>
  (_request, response) =>
    void response.writeHead(status, headers).end(body)
const accept = respond(200, '{"ok":true}')

async function post(
  url: string,
  environment = {},
  { route = 'runs/search', timeout = 0, waits = [] as number[] } = {},
) {
  const connection = await readConnection(url, environment)
  const call = withRetries(createCall(connection, createSend({}, connection.tls), timeout), {
    random: () => 1,
    note: () => undefined,
    sleep: async (ms) => Promise.resolve(void waits.push(ms)),
  })
  return call('POST', route, {}, z.object({ ok: z.boolean() }))
}

it.each([
  [{}, undefined],
  [TOKEN, 'Bearer secret-token'],
  [{ ...TOKEN, ...PASSWORD }, `Basic ${Buffer.from('ada:pässword').toString('base64')}`],
])('sends %j below the path prefix', async (environment, authorization) => {
  const { url, requests } = await serve(accept)
  await post(`${url}/team/mlflow/`, { ...environment, MLFLOW_WORKSPACE: 'plant' })
  expect(requests).toMatchObject([
    { url: '/team/mlflow/api/2.0/mlflow/runs/search', headers: { 'x-mlflow-workspace': 'plant' } },
  ])
  expect(requests[0]?.headers.authorization).toBe(authorization)
})

it.each([
  [
    respond(200, '<form>', { 'content-type': 'text/html' }),
    /a web page, not MLflow's API; if it is a login page, check MLFLOW/,
  ],
  [respond(200, '{"other":1}'), /this is not MLflow's API; check --mlflow/],
  [
    respond(404, 'Not Found'),
    /with 404: this is not MLflow's API; check --mlflow, including any path prefix$/,
  ],
  [respond(401, 'no secret-token'), /with 401: check MLFLOW_TRACKING_TOKEN/],
  [respond(403, 'Permission denied'), /with 403: ask for permission to edit the experiment/],
  [respond(403, 'Invalid Host header - possible DNS rebinding attack detected'), /--allowed-hosts$/],
  [
    respond(403, '{"error_code":"PERMISSION_DENIED","message":"secret-token"}'),
    /PERMISSION_DENIED: \[redacted\]$/,
  ],
  [
    respond(302, '', { location: '/login?state=secret-token' }),
    /redirects to http:\S+\/login, .* login page/,
  ],
  [respond(429, '', { 'retry-after': '3600' }), /it asks to wait 3600 s$/],
])('explains response %# at once, without quoting the token', async (listener, message) => {
  const { url, requests } = await serve(listener)
  const error = String(await post(url, TOKEN).catch((cause: unknown) => cause))
  expect(error).toMatch(message)
  expect(error).not.toContain('secret-token')
  expect(requests).toHaveLength(1)
})

it('does not follow a redirect, and names the address to use', async () => {
  const other = await serve(accept)
  const { url } = await serve(respond(307, '', { location: `${other.url}/new/api/2.0/mlflow/runs/search` }))
  await expect(post(url, TOKEN)).rejects.toThrow(
    `redirects to ${other.url}/new, and redirects are not followed; if you`,
  )
  expect(other.requests).toEqual([])
})

it.each([
  { route: 'runs/search', status: 503, waits: [3000, 3000, 4000, 8000] },
  { route: 'runs/create', status: 429, waits: [3000, 3000, 4000, 8000] },
  { route: 'runs/create', status: 503, waits: [] },
])(
  'waits $waits before it repeats $route after status $status',
  async ({ route, status, waits: expected }) => {
    const { url } = await serve(respond(status, '', { 'retry-after': '3' }))
    const waits: number[] = []
    await expect(post(url, {}, { route, waits })).rejects.toThrow(`with ${status}`)
    expect(waits).toEqual(expected)
  },
)

it('times out if the body of a response never ends', async () => {
  const { url } = await serve((_request, response) => void response.write('{'))
  await expect(post(url, {}, { timeout: 0.05 })).rejects.toThrow(
    /did not respond within 0.05 s.*\(5 attempts\)$/,
  )
})

it('verifies the server with the given CA, and presents a client certificate', async () => {
  const own = await selfSignedCertificate('127.0.0.1')
  const client = await selfSignedCertificate('ada')
  const dir = await mkdtemp(join(tmpdir(), 'mlflow-tls-'))
  onTestFinished(async () => rm(dir, { recursive: true }))
  const ca = { MLFLOW_TRACKING_SERVER_CERT_PATH: join(dir, 'ca.pem') }
  const identity = { MLFLOW_TRACKING_CLIENT_CERT_PATH: join(dir, 'client.pem') }
  await writeFile(join(dir, 'ca.pem'), own.authority)
  await writeFile(join(dir, 'client.pem'), `${client.key}\n${client.certificate}`)
  const { url } = await serve(accept, {
    cert: own.certificate,
    key: own.key,
    ca: client.authority,
    requestCert: true,
  })
  await expect(post(url, identity)).rejects.toThrow(
    'no trusted CA signed its certificate; set MLFLOW_TRACKING_SERVER',
  )
  await expect(post(url, ca)).rejects.toThrow('it requires a client certificate')
  expect(await post(url, { ...ca, ...identity })).toEqual({ ok: true })
  expect(await post(url, { ...identity, MLFLOW_TRACKING_INSECURE_TLS: 'True' })).toEqual({ ok: true })
  await expect(post(url, { MLFLOW_TRACKING_CLIENT_CERT_PATH: join(dir, 'ca.pem') })).rejects.toThrow(
    'unencrypted key',
  )
  await expect(post((await serve(accept)).url.replace('http', 'https'))).rejects.toThrow('speaks plain HTTP')
})
