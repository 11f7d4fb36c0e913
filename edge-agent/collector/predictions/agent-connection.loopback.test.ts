// Tests certificate verification and token selection against a stub. actuators.loopback.test.ts uses a real agent.
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer as createPlainServer, type RequestListener } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it, onTestFinished } from 'vitest'

import {
  selfSignedCertificate,
  type TestCertificate,
  testCertificate,
} from '#federation/wire/testing/certificate.ts'

import { AgentClient } from './agent-client.ts'
import { AgentConnection } from './agent-connection.ts'

const NAME = 'agent.example'
const issued = await testCertificate(NAME)
const foreign = await testCertificate(NAME)
const misnamed = await testCertificate('other.example')
const own = await selfSignedCertificate(NAME)
const next = await selfSignedCertificate(NAME)

/** Starts a server that accepts the token "good". */
async function start(served: TestCertificate | undefined, files: Record<string, string>) {
  const received: (string | undefined)[] = []
  const listener: RequestListener = ({ headers: { authorization } }, response) => {
    received.push(authorization)
    response.writeHead(authorization === 'Bearer good' ? 200 : 401).end()
  }
  const server = served
    ? createServer({ key: served.key, cert: served.certificate }, listener)
    : createPlainServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const folder = await mkdtemp(join(tmpdir(), 'agent-access-'))
  onTestFinished(async () => {
    server.close()
    server.closeAllConnections()
    await rm(folder, { recursive: true })
  })
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
  return { address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, folder, received }
}

async function sendRequest(connection: AgentConnection): Promise<unknown> {
  return await connection.send('/', undefined, AbortSignal.timeout(60_000)).then(
    (response) => response.resume().statusCode,
    (error: unknown) => String(error),
  )
}

it.each([
  {
    what: 'the configured certificate with its CA',
    served: issued,
    chain: issued.certificate,
    ca: issued.authority,
  },
  { what: 'the configured certificate without its CA', served: issued, chain: issued.certificate, ca: '' },
  { what: 'a self-signed certificate', served: own, chain: own.certificate, ca: '' },
  {
    what: 'the next self-signed certificate, listed in ca.crt',
    served: next,
    chain: own.certificate,
    ca: next.certificate,
  },
  {
    what: 'the previous self-signed certificate, listed in ca.crt',
    served: own,
    chain: next.certificate,
    ca: own.certificate,
  },
  {
    what: 'a renewed certificate with the same name',
    served: issued,
    chain: foreign.certificate,
    ca: issued.authority,
  },
])('accepts $what', async ({ served, chain, ca }) => {
  const { address, folder } = await start(served, { 'tls.crt': chain, 'ca.crt': ca, inference: 'good' })
  expect(await sendRequest(new AgentConnection(address, { folder, tls: true }))).toBe(200)
})

it.each([
  {
    what: 'a certificate from another CA',
    served: foreign,
    chain: issued.certificate,
    ca: issued.authority,
    says: 'collector rejects (',
  },
  {
    what: 'another self-signed certificate',
    served: next,
    chain: own.certificate,
    ca: '',
    says: 'collector rejects (',
  },
  {
    what: 'a certificate for another name',
    served: misnamed,
    chain: issued.certificate,
    ca: misnamed.authority,
    says: 'issued for other names',
  },
  { what: 'no TLS', served: undefined, chain: issued.certificate, ca: '', says: 'fails the TLS handshake' },
  {
    what: 'a certificate, if the collector has none to verify it against',
    served: issued,
    chain: '',
    ca: '',
    says: 'has no certificate',
  },
])('sends nothing to a server with $what', async ({ served, chain, ca, says }) => {
  const { address, folder, received } = await start(served, {
    'tls.crt': chain,
    'ca.crt': ca,
    inference: 'good',
  })
  expect(await sendRequest(new AgentConnection(address, { folder, tls: true }))).toContain(says)
  expect(received).toEqual([])
})

it('tries the next token after a rejection, then keeps using the token that worked', async () => {
  const { address, folder, received } = await start(undefined, {
    inference: 'revoked\r\n\nnot a token\ngood\nother\n',
  })
  const connection = new AgentConnection(address, { folder, tls: false })
  expect(await sendRequest(connection)).toContain("rejects the collector's token")
  expect([await sendRequest(connection), await sendRequest(connection)]).toEqual([200, 200])
  expect(received).toEqual(['Bearer revoked', 'Bearer good', 'Bearer good'])
})

it.each([
  { inference: 'revoked', says: "rejects the collector's token" },
  { inference: '', says: 'requires a token, but the collector has none' },
])('reports that the agent $says', async ({ inference, says }) => {
  const { address, folder, received } = await start(undefined, { inference })
  const controller = new AbortController()
  const agent = new AgentClient(address, controller.signal, { folder, tls: false })
  const asked = agent.predict({ model: 'city.traffic', columns: [], sample: [], patienceMs: 60_000 })
  await expect.poll(() => received.length).toBeGreaterThan(1)
  controller.abort()
  const message = `the agent at ${address} ${says}: see the chart value agent.tokens`
  expect(await asked).toEqual({ reason: 'AgentUnreachable', message })
})
