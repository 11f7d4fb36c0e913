import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import type { RequestListener } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { testCertificate } from '#federation/wire/testing/certificate.ts'

import { fakeJpeg, makeCamera } from '../../testing/frames.ts'
import { requireDigest, startCamera, startStream } from '../../testing/test-camera.ts'
import { watchCamera } from './camera.ts'

const PASSWORD = 'hunter2&ü'
const FRAME = fakeJpeg('pixels')
const snapshot: RequestListener = (_, response) => response.end(FRAME)

let dir: string
let stop: AbortController
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'camera-'))
  stop = new AbortController()
  await mkdir(join(dir, 'login'))
  await writeSecret({ username: 'admin', password: `${PASSWORD}\n` })
})
afterEach(async () => {
  stop.abort()
  await rm(dir, { recursive: true })
})

async function writeSecret(files: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(files)) await writeFile(join(dir, 'login', name), text)
}

function watch(address: string, settings: object = {}) {
  const frames: Buffer[] = []
  const skips: string[] = []
  const log: string[] = []
  const sensor = makeCamera({ frames: { perSecond: 30 }, maximumBytes: 20_000 })
  const source = watchCamera(
    sensor,
    { address, secret: 'login', timeoutSeconds: 60, ...settings },
    {
      node: 'edge-a',
      secretsFolder: dir,
      certificatesFolder: dir,
      random: () => 0,
      now: () => 0,
      log: pino({}, { write: (line: string) => log.push(line) }),
      sink: {
        take: ({ payload }) => frames.push(Buffer.from(payload)),
        skip: (reason) => skips.push(reason),
      },
      signal: stop.signal,
    },
  )
  return { frames, skips, log, getProblem: () => source.problem?.message }
}

describe('a camera', () => {
  it('is polled with a Digest login that outlives its nonces, and never gets the password', async () => {
    using camera = await startCamera(requireDigest(PASSWORD, snapshot))
    const { frames, getProblem } = watch(`${camera.origin}/{node}.jpg?size=1`)
    await expect.poll(() => frames.length).toBeGreaterThan(6)
    expect([frames[6], getProblem()]).toEqual([FRAME, undefined])
    expect(new Set(camera.requests.map(({ url }) => url))).toEqual(new Set(['/edge-a.jpg?size=1']))
    expect(camera.requests.filter(({ authorization }) => !authorization.startsWith('Digest'))).toHaveLength(1)
  })

  it('gets a Basic login, also after a redirect on the same server', async () => {
    const login = `Basic ${Buffer.from(`admin:${PASSWORD}`).toString('base64')}`
    using camera = await startCamera(({ url, headers }, response) => {
      if (url === '/old') response.writeHead(302, { location: '/new' }).end()
      else if (headers.authorization === login) response.end(FRAME)
      else response.writeHead(401, { 'www-authenticate': 'Basic realm="camera"' }).end()
    })
    const { frames } = watch(`${camera.origin}/old`)
    await expect.poll(() => frames[0]).toEqual(FRAME)
  })

  it('gets back the session cookie that came with its challenge', async () => {
    using camera = await startCamera(({ headers }, response) => {
      const challenge = { 'www-authenticate': 'Basic realm="camera"', 'set-cookie': 'session=s3cr3t; Path=/' }
      if (headers.authorization && headers.cookie === 'session=s3cr3t') response.end(FRAME)
      else response.writeHead(401, challenge).end()
    })
    const { frames, log } = watch(camera.origin)
    await expect.poll(() => frames.slice(0, 2)).toEqual([FRAME, FRAME])
    expect(log.join()).not.toContain('s3cr3t')
  })

  it('gets rejected credentials only once in a while, but a changed Secret at once', async () => {
    using camera = await startCamera(requireDigest('correct', snapshot))
    const { frames, log, getProblem } = watch(camera.origin)
    await expect.poll(() => log.length).toBeGreaterThan(1)
    expect(getProblem()).toContain('rejects the login (status 401)')
    expect(camera.requests).toHaveLength(2)
    await writeSecret({ password: 'correct' })
    await expect.poll(() => frames[0]).toEqual(FRAME)
    expect(getProblem()).toBeUndefined()
  })

  it('is trusted over TLS only with a certificate that names it or is itself in ca.crt', async () => {
    const { certificate: cert, key, authority } = await testCertificate('camera.example')
    using camera = await startCamera(snapshot, { tls: { cert, key } })
    const { frames, getProblem } = watch(camera.origin)
    await expect.poll(getProblem).toContain('has a certificate that the collector rejects')
    await writeSecret({ 'ca.crt': authority })
    await expect.poll(getProblem).toContain('ERR_TLS_CERT_ALTNAME_INVALID')
    await writeSecret({ 'ca.crt': cert })
    await expect.poll(() => frames[0]).toEqual(FRAME)
  })

  it('is reconnected when its stream stalls, even if bytes keep coming', async () => {
    using camera = await startCamera((_, response) => {
      startStream(response)(FRAME)
      const timer = setInterval(() => response.write('\r\n'), 20)
      response.on('close', () => {
        clearInterval(timer)
      })
    })
    const { frames, log } = watch(camera.origin, { timeoutSeconds: 0.3 })
    await expect.poll(() => frames.slice(0, 2)).toEqual([FRAME, FRAME])
    expect(log.join()).toContain('sent no JPEG frame for 0.3 s')
  })

  it('is no longer unreachable once it streams frames, even if they are too large', async () => {
    using camera = await startCamera((_, response) => {
      if (camera.requests.length === 1) response.writeHead(503).end()
      else startStream(response)(fakeJpeg('x'.repeat(2000)))
    })
    const { skips, getProblem } = watch(camera.origin)
    await expect.poll(() => skips).toEqual(['tooLarge'])
    expect(getProblem()).toBeUndefined()
  })

  it.each([
    ['bare line feeds', 'Content-Type: image/jpeg\n\n'],
    ['a date without a name', 'Tue, 12 Jun 2012 01:56:34 GMT\r\n\r\n'],
    ['a second status line', 'HTTP/1.0 200 OK\r\nContent-Type: multipart/x-mixed-replace\r\n\r\n--b\r\n\r\n'],
    ['Content-Length twice', `${`Content-Length: ${FRAME.length}\r\n`.repeat(2)}\r\n`],
    ['too high a Content-Length', `Content-Length: ${FRAME.length + 2}\r\n\r\n`],
  ])('may send headers with %s', async (_, headers) => {
    using camera = await startCamera(({ socket }) => {
      socket.end(Buffer.concat([Buffer.from(`HTTP/1.0 200 OK\n${headers}`), FRAME]))
    })
    const { frames, log } = watch(camera.origin)
    await expect.poll(() => frames.slice(0, 2)).toEqual([FRAME, FRAME])
    expect(log.join()).not.toContain('failed')
  })

  it('is disconnected after each snapshot with repaired headers, even if it keeps the connection', async () => {
    let closed = 0
    const head = Buffer.from(`HTTP/1.1 200 OK\r\nno name\r\nContent-Length: ${FRAME.length}\r\n\r\n`)
    using camera = await startCamera(({ socket }) => {
      socket.on('close', () => closed++).write(Buffer.concat([head, FRAME]))
    })
    const { frames } = watch(camera.origin)
    await expect.poll(() => Math.min(closed, frames.length)).toBeGreaterThan(3)
  })

  it('is disconnected at the timeout after its headers were repaired, also over TLS', async () => {
    const { certificate: cert, key } = await testCertificate('camera.example')
    await writeSecret({ 'ca.crt': cert })
    let closed = 0
    const stall: RequestListener = ({ socket }) => {
      socket.on('close', () => closed++).write('HTTP/1.0 200 OK\r\nno name\r\n\r\n')
    }
    using camera = await startCamera(stall, { tls: { cert, key } })
    await expect
      .poll(watch(camera.origin, { timeoutSeconds: 0.5 }).getProblem)
      .toContain('sent no JPEG frame')
    await expect.poll(() => closed).toBeGreaterThan(1)
  })

  it.each([
    ['a snapshot', ''],
    ['a stream that is not declared as multipart', '--ffmpeg\r\nContent-type: image/jpeg\r\n\r\n'],
  ])('delivers %s without waiting for the end of the response', async (_, start) => {
    using camera = await startCamera((_, response) =>
      response.write(Buffer.concat([Buffer.from(start), FRAME])),
    )
    const { frames } = watch(camera.origin)
    await expect.poll(() => frames[0]).toEqual(FRAME)
  })

  it('keeps its connection between snapshots', async () => {
    const sockets = new Set()
    using camera = await startCamera(({ socket }, response) => {
      sockets.add(socket)
      response.end(FRAME)
    })
    const { frames } = watch(camera.origin)
    await expect.poll(() => frames.length).toBeGreaterThan(2)
    expect(sockets.size).toBe(1)
  })

  it('gets another login at once if the nonce was stale, even with a cut-off challenge', async () => {
    using camera = await startCamera(({ headers, socket }, response) => {
      const count = camera.requests.length
      const challenge = `WWW-Authenticate: Digest realm="r", nonce="n${count}", stale=${count > 1}`
      if (headers.authorization?.includes('"n2"')) response.end(FRAME)
      else socket.end(`HTTP/1.1 401 No\r\n${challenge}\r\nContent-Length: 99\r\n\r\nlog in`)
    })
    const { frames } = watch(camera.origin)
    await expect.poll(() => frames[0]).toEqual(FRAME)
  })

  it('cannot fill the memory with an endless snapshot', async () => {
    using camera = await startCamera((_, response) => response.write(fakeJpeg('x'.repeat(2000))))
    const { frames } = watch(camera.origin)
    // The intake counts a frame above the limit of 1,000 bytes.
    await expect.poll(() => frames[0]?.length).toBeGreaterThan(1000)
  })

  it.each<[string, RequestListener]>([
    ['responded with status 404', ({ url }, response) => response.writeHead(404, url).end(url)],
    ['neither a JPEG nor an MJPEG stream', ({ url }, response) => response.end(`<html>${url}`)],
    ['neither a JPEG nor an MJPEG stream', (_, response) => response.end()],
    ['closed the connection', ({ socket }) => socket.destroy()],
    ['does not speak HTTP', ({ socket, url }) => socket.end(`SSH-2.0 ${url}\r\n`)],
    ['redirects more than 3 times', ({ url }, response) => response.writeHead(307, { location: url }).end()],
    [
      'redirects to another port or protocol',
      ({ url, headers }, response) =>
        response.writeHead(302, { location: `https://admin:hunter2@${headers.host}${url}` }).end(),
    ],
    [
      'offers neither Basic nor Digest',
      ({ url }, response) => response.writeHead(401, { 'www-authenticate': `Bearer realm="${url}"` }).end(),
    ],
    [
      'ended the stream before its first JPEG frame',
      (_, response) => {
        startStream(response)
        response.end()
      },
    ],
  ])('is reported without its credentials: %s', async (problem, listener) => {
    using camera = await startCamera(listener)
    const { log, getProblem } = watch(`${camera.origin}/snap?user={username}&password={password}`)
    await expect.poll(getProblem).toContain(problem)
    expect(getProblem()).toContain(`${camera.origin}: `)
    expect(camera.requests[0]?.url).toBe('/snap?user=admin&password=hunter2%26%C3%BC')
    expect([getProblem(), ...log].join()).not.toMatch(/hunter2|admin|snap\b/)
  })
})
