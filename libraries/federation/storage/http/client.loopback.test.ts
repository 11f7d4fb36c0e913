// Tests downloads in a corporate network. They go through a real proxy, and a private CA signs the server's
// certificate. The client runs in a child process, because Node.js reads its CAs at startup.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer as createPlainServer } from 'node:http'
import { createServer, type Server } from 'node:https'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { TestProxy } from '#federation/wire/testing/test-proxy.ts'
import { bytesContent } from '../content.ts'
import { createFetch, createSend } from './client.ts'
import { SourceDeniedError } from './source-policy.ts'

const PROGRAM = `
  const { createFetch } = await import('${new URL('client.ts', import.meta.url).href}')
  const signal = AbortSignal.timeout(60_000)
  const answer = await createFetch(process.env)(process.argv[1], { method: 'GET', signal }).catch(String)
  process.stdout.write(typeof answer === 'string' ? answer : answer.status + ' ' + (await answer.body.toArray()).join(''))`

let dir: string
let server: Server
let host: string
let proxy: TestProxy
let authority: string

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'outbound-'))
  const { key, certificate, ...made } = await testCertificate('localhost')
  authority = join(dir, 'company.crt')
  await writeFile(authority, made.authority)
  server = createServer({ key, cert: certificate }, ({ url }, response) => {
    if (url === '/elsewhere') response.writeHead(302, { location: '/model' }).end()
    else response.end('model')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  host = `localhost:${(server.address() as AddressInfo).port}`
})
afterAll(async () => {
  server.close()
  await rm(dir, { recursive: true })
})
beforeEach(async () => {
  proxy = await TestProxy.start((server.address() as AddressInfo).port)
  return () => proxy.close()
})

async function download(environment: Record<string, string>, path = '/model'): Promise<string> {
  const env = { HTTPS_PROXY: proxy.url.href, ...environment }
  const args = ['--input-type=module', '--eval', PROGRAM, `https://${host}${path}`]
  return (await promisify(execFile)(process.execPath, args, { env })).stdout
}

describe('download through a proxy with a private CA', () => {
  it.each([
    { name: 'the system store', variable: 'SSL_CERT_FILE' },
    { name: 'a mounted file', variable: 'NODE_EXTRA_CA_CERTS' },
  ])('succeeds when the CA is trusted (source: $name)', async ({ variable }) => {
    expect(await download({ [variable]: authority })).toBe('200 model')
    expect(proxy.targets).toEqual([host])
  })

  it('fails when the CA is not trusted', async () => {
    expect(await download({})).toContain('unable to verify the first certificate')
  })

  it('bypasses the proxy for a host in no_proxy', async () => {
    expect(await download({ NODE_EXTRA_CA_CERTS: authority, no_proxy: 'localhost' })).toBe('200 model')
    expect(proxy.targets).toEqual([])
  })

  it('does not follow redirects', async () => {
    const environment = { NODE_EXTRA_CA_CERTS: authority }
    expect(await download(environment, '/elsewhere')).toBe('302 ')
  })

  it('names an invalid proxy variable in the error', async () => {
    expect(await download({ HTTPS_PROXY: 'socks5://proxy' })).toContain('HTTPS_PROXY: expected the address')
  })
})

it("fails with the resolver's error when the resolver denies a host name", async () => {
  const denied = new SourceDeniedError('denied')
  const fetch = createFetch({}, (_name, _options, callback) => {
    setImmediate(callback, denied, [])
  })
  const signal = AbortSignal.timeout(60_000)
  await expect(fetch(`https://${host}/model`, { method: 'GET', signal })).rejects.toBe(denied)
})

describe.each([
  { name: 'never responds', response: '' },
  { name: 'opens a silent tunnel', response: 'HTTP/1.1 200 OK\r\n\r\n' },
])('a request through a proxy that $name', ({ response }) => {
  async function request(windowMs: number, signal: AbortSignal, onConnect = (): void => undefined) {
    const silent = createTcpServer((socket) => {
      onTestFinished(() => void socket.destroy())
      socket.on('error', () => undefined).once('data', () => socket.write(response, onConnect))
    }).listen(0, '127.0.0.1')
    onTestFinished(() => void silent.close())
    await once(silent, 'listening')
    const environment = { HTTPS_PROXY: `http://127.0.0.1:${(silent.address() as AddressInfo).port}` }
    const fetch = createFetch(environment, undefined, { windowMs, minimumBytes: 1 })
    return fetch(`https://${host}/model`, { method: 'GET', signal })
  }

  it('times out', async () => {
    await expect(request(200, new AbortController().signal)).rejects.toThrow(
      'no connection through the proxy',
    )
  })

  it('can be aborted', async () => {
    const stop = new AbortController()
    await expect(request(3_600_000, stop.signal, () => stop.abort())).rejects.toThrow('aborted')
  })
})

describe('upload', () => {
  it.each([
    { name: 'rejects it', status: 413, bytes: 0 },
    { name: 'asks for it', status: 200, bytes: 2_000_000 },
    { name: 'ignores Expect', status: 201, bytes: 2_000_000 },
  ])('sends $bytes bytes of a large body to a server that $name', async ({ status, bytes }) => {
    const other = createPlainServer().listen(0, '127.0.0.1')
    onTestFinished(() => other.close().closeAllConnections())
    other.on('checkContinue', (request, response) => {
      if (status === 200) response.writeContinue()
      if (status === 413) response.writeHead(status).end()
      else request.resume().on('end', () => response.writeHead(status).end())
    })
    await once(other, 'listening')
    const { size, write } = bytesContent(Buffer.alloc(2_000_000))
    let sent = 0
    const answer = await createSend({})(`http://127.0.0.1:${(other.address() as AddressInfo).port}/file`, {
      method: 'PUT',
      headers: { 'content-length': String(size) },
      body: async (outgoing) => {
        sent = size
        await write(outgoing)
      },
      signal: AbortSignal.timeout(60_000),
    })
    expect([answer.status, sent]).toEqual([status, bytes])
  })

  it('sends the whole body and returns a redirect without following it', async () => {
    const received: Buffer[] = []
    const other = createPlainServer((request, response) => {
      request.on('data', (chunk: Buffer) => received.push(chunk))
      request.on('end', () => response.writeHead(307, { location: '/elsewhere' }).end('over there'))
    }).listen(0, '127.0.0.1')
    await once(other, 'listening')
    try {
      const url = `http://127.0.0.1:${(other.address() as AddressInfo).port}/file`
      const answer = await createSend({ HTTPS_PROXY: proxy.url.href })(url, {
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
