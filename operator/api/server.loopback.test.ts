// Checks which client certificates the server accepts as the front proxy's settings change.
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { Agent, get } from 'node:https'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { CertificateAuthority, type PemPair } from '#e2e/cluster/certificates.ts'
import { API_PATH } from '#federation/wire/subresources.ts'
import { createServerCertificates } from '../bootstrap/certificates.ts'
import { createHarness } from '../kube/testing/harness.ts'
import { parseFrontProxy } from './front-proxy.ts'
import type { ForwardContext } from './forward.ts'
import { startSubresourceServer, type SubresourceServer } from './server.ts'

const HOST = 'tributary-api.test.svc'
const certificates = await createServerCertificates({ name: 'test', host: HOST }, Date.now())
const before = await CertificateAuthority.create('before')
const after = await CertificateAuthority.create('after')
/** Reuses connections and TLS sessions, which must not keep their trust. */
const agent = new Agent({ keepAlive: true, ca: certificates.authority, servername: HOST })
const { log } = createHarness()
const warn = vi.spyOn(log, 'warn')
let server: SubresourceServer

beforeAll(async () => {
  const tls = { cert: certificates.certificate, key: certificates.key }
  // Discovery uses neither the API server nor the hub.
  server = await startSubresourceServer({ ...({} as ForwardContext), port: 0, tls, log })
})
afterAll(async () => {
  agent.destroy()
  await server.close()
})

function trust(authorities: CertificateAuthority[], names: string[], target = server): void {
  const data = {
    'requestheader-client-ca-file': authorities.map(({ certificate }) => certificate).join('\n'),
    'requestheader-allowed-names': JSON.stringify(names),
    'requestheader-username-headers': '["X-Remote-User"]',
  }
  target.trust(parseFrontProxy(data))
}

/** Repeats a request whose idle connection the server has just closed. */
function discover(
  client?: PemPair,
  headers: Record<string, string | string[]> = { 'x-remote-user': 'ada' },
): Promise<number | undefined> {
  const options = { host: '127.0.0.1', port: server.port, path: API_PATH, headers, agent }
  return new Promise((resolve, reject) => {
    const request = get({ ...options, cert: client?.certificate, key: client?.key }, (response) => {
      resolve(response.resume().statusCode)
    })
    request.on('error', (error) =>
      request.reusedSocket ? resolve(discover(client, headers)) : reject(error),
    )
  })
}

it('refuses everyone while the cluster has no front proxy', async () => {
  trust([], [])
  expect(await discover(await before.user('proxy', []))).toBe(401)
})

it('requires a certificate with an allowed name, and a user', async () => {
  trust([before], ['proxy'])
  const proxy = await before.user('proxy', [])
  expect(await discover(proxy)).toBe(200)
  expect(await discover(proxy, {})).toBe(401)
  expect(await discover(await before.user('other', []))).toBe(401)
  expect(await discover(await after.user('proxy', []))).toBe(401)
})

it('logs each cause of a rejection once', async () => {
  trust([before], ['proxy'])
  const stranger = await after.user('proxy', [])
  expect([await discover(stranger), await discover(stranger)]).toEqual([401, 401])
  const logged = warn.mock.calls.filter((call) => JSON.stringify(call).includes('must include the root CA'))
  expect(logged).toHaveLength(1)
})

it('accepts a user with thousands of groups', async () => {
  trust([before], ['proxy'])
  const groups = Array.from({ length: 3000 }, (_, index) => `CN=group-${index},OU=teams,DC=example`)
  const headers = { 'x-remote-group': groups, 'x-remote-user': 'ada' }
  expect(await discover(await before.user('proxy', []), headers)).toBe(200)
})

it('accepts any name if none is listed, but never a client without a certificate', async () => {
  trust([before], [])
  expect(await discover(await before.user('other', []))).toBe(200)
  expect([await discover(), await discover(), await discover()]).toEqual([401, 401, 401])
})

it('follows a rotation of the certificate authority', async () => {
  const clients = [await before.user('proxy', []), await after.user('proxy', [])]
  const tryAll = () => Promise.all(clients.map((client) => discover(client)))
  trust([before, after], ['proxy'])
  expect(await tryAll()).toEqual([200, 200])
  trust([after], ['proxy'])
  expect(await tryAll()).toEqual([401, 200])
})

it('tells a client when to retry while too many requests are running', async () => {
  const tls = { cert: certificates.certificate, key: certificates.key }
  // The access reviews never end.
  const context = {
    client: { create: async () => new Promise(() => undefined) },
  } as unknown as ForwardContext
  const busy = await startSubresourceServer({ ...context, port: 0, tls, log })
  onTestFinished(async () => busy.close())
  trust([before], ['proxy'], busy)
  const { certificate: cert, key } = await before.user('proxy', [])
  const path = `${API_PATH}/namespaces/city/edgemodels/digits/nodes`
  const options = {
    host: '127.0.0.1',
    port: busy.port,
    path,
    headers: { 'x-remote-user': 'ada' },
    agent,
    cert,
    key,
  }
  const responses = Array.from({ length: 33 }, async () => once(get(options), 'response'))
  const [response] = (await Promise.any(responses)) as [IncomingMessage]
  expect(response).toMatchObject({ statusCode: 429, headers: { 'retry-after': '1' } })
})
