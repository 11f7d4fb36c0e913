// Tests TLS, bearer tokens and the connection limit on a real socket.
import { once } from 'node:events'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'

import { Hono } from 'hono'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { selfSignedCertificate, type TestCertificate } from '#federation/wire/testing/certificate.ts'

import { BearerTokens } from './bearer-tokens.ts'
import { openPort } from './listener.ts'
import { withServer } from '../lifecycle.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const log = pino({ level: 'silent' })
const host = '127.0.0.1'
const servername = 'agent.test'
const first = await selfSignedCertificate(servername)
const second = await selfSignedCertificate(servername)

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'port-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** null deletes a file; true replaces it with an unreadable entry. */
type Files = Record<string, string | null | true>

async function write(files: Files): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    if (typeof content === 'string') await writeFile(join(folder, name), content)
    else await rm(join(folder, name), { force: true })
    if (content === true) await mkdir(join(folder, name))
  }
}

const toTlsFiles = ({ certificate, key }: TestCertificate) => ({ 'tls.crt': certificate, 'tls.key': key })

async function requestStatus(
  port: number,
  path: string,
  { token = '', trusted = first } = {},
): Promise<number | string | undefined> {
  const headers = token === '' ? {} : { Authorization: `Bearer ${token}` }
  const request = get({ host, port, path, servername, headers, ca: trusted.authority, agent: false })
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    return response.resume().statusCode
  } catch {
    return 'no connection'
  }
}

async function readChallenge(port: number, headers: Record<string, string>): Promise<string | undefined> {
  const request = get({ host, port, path: '/v2', servername, headers, ca: first.authority, agent: false })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  return response.resume().headers['www-authenticate']
}

it('requires tokens on the model routes and reloads the Secrets without a restart', async () => {
  await write({ ...toTlsFiles(first), inference: 'ask\n', feedback: 'label\n' })
  let port = 0
  const options = {
    stateFolder: join(folder, 'state'),
    tlsFolder: folder,
    tokensFolder: folder,
    host,
    port,
    log,
    keys: [],
    threadEntry: ENTRY,
    softwareVersion: '',
    signal: new AbortController().signal,
    onListening: (number: number) => (port = number),
  }
  await withServer(options, async () => {
    const statuses = async (path: string) =>
      await Promise.all(['', 'ask', 'label'].map(async (token) => await requestStatus(port, path, { token })))
    for (const path of ['/healthz', '/metrics', '/v2/health/live', '/v2/health/ready'])
      expect(await statuses(path)).toEqual([200, 200, 200])
    expect(await statuses('/v2')).toEqual([401, 200, 401])
    expect(await readChallenge(port, {})).toBe('Bearer realm="inference"')
    expect(await readChallenge(port, { Authorization: 'Bearer wrong' })).toContain('error="invalid_token"')
    expect(await statuses('/v2/models/feedback')).toEqual([401, 404, 401])
    expect(await statuses('/v2/models/a/infer')).toEqual([401, 405, 401])
    for (const path of ['/v2/models/a/feedback', '/v2/models/a/%66eedback'])
      expect(await statuses(path)).toEqual([401, 401, 405])

    await write({ ...toTlsFiles(second), inference: 'new' })
    await expect
      .poll(async () => await requestStatus(port, '/v2', { token: 'new', trusted: second }))
      .toBe(200)
    expect(await requestStatus(port, '/v2', { token: 'ask', trusted: second })).toBe(401)
  })
})

it.each<{ name: string; before: Files; after?: Files; inference: string[]; feedback: string[] }>([
  {
    name: 'only an inference file',
    before: { inference: 'a\r\n\n b ' },
    inference: ['a', 'b'],
    feedback: ['a', 'b'],
  },
  { name: 'only a feedback file', before: { feedback: 'b' }, inference: ['', 'a', 'b'], feedback: ['b'] },
  {
    name: 'an emptied file',
    before: { inference: 'a' },
    after: { inference: '\n' },
    inference: [],
    feedback: [],
  },
  {
    name: 'a corrupt file',
    before: { inference: 'a' },
    after: { inference: 'a b\0' },
    inference: [],
    feedback: [],
  },
  {
    name: 'a deleted file',
    before: { inference: 'a' },
    after: { inference: null },
    inference: [],
    feedback: [],
  },
  {
    name: 'an unreadable file',
    before: { inference: 'a' },
    after: { inference: true },
    inference: ['a'],
    feedback: ['a'],
  },
  {
    name: 'an empty feedback file',
    before: { inference: 'a', feedback: '' },
    inference: ['a'],
    feedback: [],
  },
  {
    name: 'a deleted feedback file',
    before: { inference: 'a', feedback: 'b' },
    after: { feedback: null },
    inference: ['a'],
    feedback: ['a'],
  },
  {
    name: 'the only file deleted',
    before: { feedback: 'b' },
    after: { feedback: null },
    inference: ['', 'a', 'b'],
    feedback: [],
  },
])('accepts the right tokens with $name', async ({ before, after = {}, inference, feedback }) => {
  await write(before)
  const tokens = await BearerTokens.open(folder, log)
  await write(after)
  await tokens.reload()
  const accepted = (scope: 'inference' | 'feedback') =>
    ['', 'a', 'b'].filter((token) => tokens.allows(scope, `Bearer ${token}`))
  expect([accepted('inference'), accepted('feedback')]).toEqual([inference, feedback])
})

const app = new Hono()
app.get('/', (c) => c.text('ok'))
const portOptions = { host, port: 0, maximumConnections: 2, onEvicted: () => {}, log }

it('fails to start if the tokens directory or the TLS directory is empty', async () => {
  await expect(BearerTokens.open(folder, log)).rejects.toThrow(/--tokens-folder .*: expected/)
  await expect(openPort(app, { ...portOptions, tlsFolder: folder })).rejects.toThrow(
    /--tls-folder .*: expected/,
  )
})

it.each<Files>([{ 'tls.crt': '', 'tls.key': '' }, { 'tls.key': null }, { 'tls.crt': second.certificate }])(
  'keeps the current certificate when the new one is invalid: %#',
  async (files) => {
    await write(toTlsFiles(first))
    const port = await openPort(app, { ...portOptions, tlsFolder: folder })
    await write(files)
    await port.reloadCertificate()
    expect(await requestStatus(port.number, '/')).toBe(200)
    await port.close()
  },
)

it.each([false, true])(
  'closes the oldest idle connection with a 503 when the connection limit is reached (TLS: %s)',
  async (isTls) => {
    await write(toTlsFiles(first))
    const { number: port, close } = await openPort(app, {
      ...portOptions,
      tlsFolder: isTls ? folder : undefined,
    })
    const sendRequest = async () => {
      const socket = isTls ? connectTls({ host, port, servername, ca: first.authority }) : connect(port, host)
      socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
      await once(socket, 'readable')
      return socket
    }
    const oldest = await sendRequest()
    const others = [await sendRequest(), await sendRequest()]
    expect(await text(oldest)).toMatch(/200 OK.*503 Service Unavailable.*too many connections/s)
    for (const socket of others) expect(await text(socket.end())).toMatch(/^HTTP\/1.1 200 OK.*ok$/s)
    await close()
  },
)
