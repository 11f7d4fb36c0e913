// Tests when the server pings and closes gRPC connections. The sockets are real, and the timers are not.
import { once } from 'node:events'
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2'
import { promisify } from 'node:util'
import { pino } from 'pino'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { DistributionService, ParticipationService } from '#federation/wire/generated/tributary.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { Link } from '#federation/wire/testing/link.ts'
import { RequestError } from '../errors.ts'
import type { ReviewedIdentity } from './identity.ts'
import { type MuxServer, startMuxServer } from './server.ts'
import { REAUTHENTICATION_MS } from './sessions.ts'
import { handleRecheckedStream, handleStream } from './streams.ts'

const RECHECKED = DistributionService.follow.path
const OTHER = ParticipationService.participate.path
const NO_PINGS_MS = 100 * REAUTHENTICATION_MS

let server: MuxServer
let link: Link
let client: ClientHttp2Session
let seen: { checks: number; pings: number; streams: number; connections: number }
let rejection: RequestError | undefined

async function start(keepaliveMs: number): Promise<void> {
  const tls = await testCertificate()
  seen = { checks: 0, pings: 0, streams: 0, connections: 0 }
  rejection = undefined
  const identify = async (): Promise<ReviewedIdentity> => {
    seen.checks += 1
    return rejection ? Promise.reject(rejection) : Promise.resolve({} as ReviewedIdentity)
  }
  const context = { identities: { identify }, logger: pino({ level: 'silent' }) }
  const open = (call: { write(message: never): unknown }) => {
    seen.streams = 1
    call.write({ models: [] } as never)
    return { receive: async () => Promise.resolve(), close: () => void (seen.streams = 0) }
  }
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] })
  server = await startMuxServer({
    ...tls,
    host: '127.0.0.1',
    port: 0,
    services: [
      { definition: DistributionService, implementation: { follow: handleRecheckedStream(context, open) } },
      { definition: ParticipationService, implementation: { participate: handleStream(context, open) } },
    ],
    onRequest: () => undefined,
    keepaliveMs,
    idleMs: 30_000,
    onConnectionError: () => undefined,
    limits: { maxConnections: 10, onCount: (count) => (seen.connections = count) },
  })
  link = await Link.open({ port: server.port })
  client = connect(`https://127.0.0.1:${link.port}`, { rejectUnauthorized: false })
  client.on('ping', () => (seen.pings += 1)).on('error', () => undefined)
}

afterEach(async () => {
  client.destroy()
  link.close()
  await server.close()
  vi.useRealTimers()
})

async function openStream(path: string): Promise<ClientHttp2Stream> {
  const stream = client.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' })
  await once(stream.on('error', () => undefined).resume(), 'response')
  return stream
}

/** Also waits for all that the server has sent so far. Rejects if the server has closed the connection. */
async function ping(): Promise<void> {
  await promisify((done: (error: Error | null) => void) => client.ping(done))()
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await new Promise(setImmediate)
}

describe('pings', () => {
  it('are not sent to an agent that pings every 20 s', async () => {
    await start(14_000)
    await openStream(RECHECKED)
    for (let count = 0; count < 5; count++) {
      vi.advanceTimersByTime(20_000)
      await ping()
    }
    expect(seen.pings).toBe(0)
  })

  it('leave any other client 14 s to respond, and keep it connected although it sends none', async () => {
    await start(14_000)
    await openStream(OTHER)
    for (let count = 1; count <= 3; count++) {
      vi.advanceTimersByTime(14_000)
      vi.advanceTimersByTime(13_999)
      await until(() => seen.pings === count)
      // The response to the ping reaches the server before this request does.
      await openStream(OTHER)
    }
    expect(seen.connections).toBe(1)
  })

  it.each([RECHECKED, OTHER])('close a silent connection of %s 28 s after its last ping', async (path) => {
    await start(14_000)
    await openStream(path)
    vi.advanceTimersByTime(10_000)
    await ping()
    link.silence()
    vi.advanceTimersByTime(28_000)
    await until(() => seen.streams === 0)
    expect(seen.pings).toBe(0)
  })
})

describe('reauthentication', () => {
  it('keeps a rechecked stream open, and checks its token once per period', async () => {
    await start(NO_PINGS_MS)
    await openStream(RECHECKED)
    await vi.advanceTimersByTimeAsync(4 * REAUTHENTICATION_MS)
    await ping()
    expect(seen).toMatchObject({ checks: 1 + 4, streams: 1 })
  })

  it.each([
    { token: 'is invalid', error: new RequestError('unauthenticated', 'TokenInvalid', '') },
    { token: 'cannot be checked', error: new RequestError('unavailable', 'TokenReviewFailed', '') },
  ])('ends a rechecked stream within the period if its token $token', async ({ error }) => {
    await start(NO_PINGS_MS)
    const stream = await openStream(RECHECKED)
    await vi.advanceTimersByTimeAsync(2 * REAUTHENTICATION_MS)
    rejection = error
    const trailers = once(stream, 'trailers')
    await vi.advanceTimersByTimeAsync(REAUTHENTICATION_MS)
    expect(seen.streams).toBe(0)
    expect((await trailers)[0]).toMatchObject({ 'grpc-status': '14' })
    // The client keeps its half of the stream open, which must not keep the connection.
    await vi.advanceTimersByTimeAsync(1.2 * REAUTHENTICATION_MS)
    await until(() => seen.connections === 0)
  })

  it.each([[[OTHER]], [[RECHECKED, OTHER]]])('closes a connection that runs %j', async (paths) => {
    await start(NO_PINGS_MS)
    for (const path of paths) await openStream(path)
    vi.advanceTimersByTime(0.89 * REAUTHENTICATION_MS)
    await ping()
    vi.advanceTimersByTime(0.22 * REAUTHENTICATION_MS)
    await until(() => seen.streams === 0)
    expect(seen.checks).toBeGreaterThanOrEqual(paths.length)
  })
})
