// The hub's downloads as a company's network has them: through a real proxy, from a server whose certificate the company's own
// authority has signed. In a process of its own, because Node.js reads its authorities at the start.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer as createPlainServer } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { TestProxy } from '#federation/wire/testing/test-proxy.ts'
import { outboundFetch, outboundSend } from './outbound.ts'
import { SourceDeniedError } from './source-policy.ts'

const PROGRAM = `
  const { outboundFetch } = await import('${new URL('outbound.ts', import.meta.url).href}')
  const signal = AbortSignal.timeout(60_000)
  const answer = await outboundFetch(process.env)(process.argv[1], { redirect: 'error', signal }).catch(String)
  process.stdout.write(typeof answer === 'string' ? answer : answer.status + ' ' + (await answer.text()))`

let folder: string
let server: Server
let host: string
let proxy: TestProxy
let authority: string

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'outbound-'))
  const { key, certificate, ...made } = await testCertificate('localhost')
  authority = join(folder, 'company.crt')
  await writeFile(authority, made.authority)
  server = createServer({ key, cert: certificate }, ({ url }, response) => {
    if (url === '/elsewhere') response.writeHead(302, { location: '/model' }).end()
    else if (url === '/packed') response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync('model'))
    else response.end('model')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  host = `localhost:${(server.address() as AddressInfo).port}`
})
afterAll(async () => {
  server.close()
  await rm(folder, { recursive: true })
})
beforeEach(async () => {
  proxy = await TestProxy.start((server.address() as AddressInfo).port)
  return () => proxy.close()
})

async function fetched(environment: Record<string, string>, path = '/model'): Promise<string> {
  const env = { HTTPS_PROXY: proxy.url.href, ...environment }
  const args = ['--input-type=module', '--eval', PROGRAM, `https://${host}${path}`]
  return (await promisify(execFile)(process.execPath, args, { env })).stdout
}

describe('a model behind a proxy and a company authority', () => {
  it.each([
    { name: 'the system', variable: 'SSL_CERT_FILE' },
    { name: 'a mounted file', variable: 'NODE_EXTRA_CA_CERTS' },
  ])('is fetched when $name has the authority', async ({ variable }) => {
    expect(await fetched({ [variable]: authority })).toBe('200 model')
    expect(proxy.asked).toEqual([host])
  })

  it('is refused without the authority', async () => {
    expect(await fetched({})).toContain('unable to verify the first certificate')
  })

  it('is fetched without the proxy where that is excepted', async () => {
    expect(await fetched({ NODE_EXTRA_CA_CERTS: authority, no_proxy: 'localhost' })).toBe('200 model')
    expect(proxy.asked).toEqual([])
  })

  it('is unpacked, and no redirect is followed', async () => {
    const environment = { NODE_EXTRA_CA_CERTS: authority }
    expect(await fetched(environment, '/packed')).toBe('200 model')
    expect(await fetched(environment, '/elsewhere')).toBe('302 ')
  })

  it('says which variable is wrong', async () => {
    expect(await fetched({ HTTPS_PROXY: 'socks5://proxy' })).toContain('HTTPS_PROXY: expected the address')
  })
})

it('fails with the error of the resolver that denies a name', async () => {
  const denied = new SourceDeniedError('denied')
  const fetch = outboundFetch({}, (_name, _options, callback) => {
    setImmediate(callback, denied, [])
  })
  const signal = AbortSignal.timeout(60_000)
  await expect(fetch(`https://${host}/model`, { redirect: 'error', signal })).rejects.toBe(denied)
})

describe('a file for another server', () => {
  it('is sent whole, and the answer is the first one, also a redirect', async () => {
    const received: Buffer[] = []
    const other = createPlainServer((request, response) => {
      request.on('data', (piece: Buffer) => received.push(piece))
      request.on('end', () => response.writeHead(307, { location: '/elsewhere' }).end('over there'))
    }).listen(0, '127.0.0.1')
    await once(other, 'listening')
    try {
      const url = `http://127.0.0.1:${(other.address() as AddressInfo).port}/file`
      const answer = await outboundSend({ HTTPS_PROXY: proxy.url.href })(url, {
        method: 'PUT',
        headers: { 'content-length': '5' },
        body: async (outgoing) => Promise.resolve(void outgoing.write('model')),
        signal: AbortSignal.timeout(60_000),
      })
      expect([answer.status, answer.headers.location, String(answer.body)]).toEqual([
        307,
        '/elsewhere',
        'over there',
      ])
      expect(String(Buffer.concat(received))).toBe('model')
    } finally {
      other.close()
    }
  })
})
