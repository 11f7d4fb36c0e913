import { once } from 'node:events'
import { connect } from 'node:tls'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createTwinsCertificates } from '#operator/bootstrap/certificates.ts'
import { ManualClock, settle } from '#operator/kube/testing/manual-clock.ts'
import type { TwinsAccess } from './access.ts'
import { ALLOWED_TTL_MS } from './gate.ts'
import { HEARTBEAT_MS, RECHECK_MS } from './stream.ts'
import { fetchJson, openStream, send } from './testing/client.ts'
import { CITY_READERS, createStore, makeTwin, startTestApi } from './testing/fixtures.ts'

const TWINS = '/v1/namespaces/city/twins'
const EVENTS = `${TWINS}/events`

async function start(settings: Parameters<typeof startTestApi>[1] = {}, count = 3) {
  const store = createStore(count)
  const clock = new ManualClock()
  const api = await startTestApi(store, { clock, ...settings })
  onTestFinished(() => api.close())
  const readMetric = async (name: string): Promise<number | undefined> =>
    (await api.registry.getSingleMetric(`tributary_hub_twins_${name}`)?.get())?.values[0]?.value
  return { api, store, clock, readMetric }
}

describe('a request', () => {
  it.each([
    { path: `${TWINS}?limit=0`, status: 400, says: 'limit is "0"' },
    { path: `${TWINS}?limit=1001`, status: 400, says: '1000' },
    { path: `${TWINS}?limit=1&limit=2`, status: 400, says: 'given twice' },
    { path: `${TWINS}?device=a`, status: 400, says: 'unknown parameter "device"; use limit or continue' },
    { path: `${EVENTS}?limit=1`, status: 400, says: 'this route has none' },
    { path: '/v1/namespaces/%2e%2e/twins', status: 400, says: 'namespace is ".."' },
    { path: '/v1/namespaces/city%2Ftwins/twins', status: 400, says: 'namespace is "city%2Ftwins"' },
    { path: TWINS, token: '', status: 401, says: 'Authorization: Bearer' },
    { path: EVENTS, token: 'other', status: 401, says: 'audience tributary-twins' },
    { path: '/v1/namespaces/farm/deviceprofiles/a/twins', status: 403, says: 'tributary-twins-reader' },
    { path: '/v1/namespaces/city/deviceprofiles/a/twins', status: 404, says: 'spec.datasets[].report' },
    { path: '/v1/namespaces/farm/twins', status: 403, says: 'deviceprofiles/NAME/twins' },
    { path: '/metrics', status: 404, says: '/openapi.json' },
    { path: TWINS, method: 'DELETE', status: 405, says: 'use GET' },
  ])('gets $status for $path', async ({ path, status, says, ...options }) => {
    const { api } = await start()
    const body = { message: expect.stringContaining(says) as unknown }
    expect(await fetchJson(api, path, options)).toMatchObject({ status, body })
  })

  it.each([
    { token: '', path: TWINS, error: '' },
    { token: 'other', path: TWINS, error: ', error="invalid_token"' },
    { token: 'reader', path: '/v1/namespaces/farm/twins', error: ', error="insufficient_scope"' },
  ])('is challenged with the token $token', async ({ token, path, error }) => {
    const { api } = await start()
    const { headers } = await fetchJson(api, path, { token })
    expect(headers['www-authenticate']).toBe(`Bearer realm="tributary-twins"${error}`)
  })

  it.each([`https://localhost:8444${TWINS}?limit=1`, '/v1/namespaces/%63ity/twin%73?limit=1'])(
    'may have the target %s',
    async (path) => {
      const { api } = await start()
      expect(await fetchJson(api, path)).toMatchObject({ status: 200, body: { items: [{}] } })
    },
  )

  it('gets the status and type of GET with HEAD, and opens no stream', async () => {
    const { api, readMetric } = await start()
    const head = async (path: string, token = 'reader'): Promise<string> => {
      const { statusCode = 0, headers } = (await send(api, path, { method: 'HEAD', token })).resume()
      return `${statusCode} ${headers['content-type'] ?? ''}`
    }
    expect(await head(TWINS)).toBe('200 application/json')
    expect(await head('/openapi.json', '')).toBe('200 application/json')
    expect(await head(EVENTS, '')).toBe('401 application/json')
    expect(await head(EVENTS)).toBe('200 text/event-stream')
    expect(await readMetric('streams')).toBe(0)
  })

  it('gets the twins of one profile, and its silent nodes', async () => {
    const { api, store } = await start()
    store.set({ ...makeTwin(9), profile: 'tunnel' })
    store.set({ ...makeTwin(8), profile: 'tunnel', namespace: 'farm' })
    expect((await fetchJson(api, '/v1/namespaces/city/deviceprofiles/tunnel/twins')).body).toMatchObject({
      items: [{ device: 'segment-000009' }],
      profiles: [{ name: 'tunnel', silentNodes: 1 }],
    })
  })

  it('shares the reviews of its token with concurrent and recent requests', async () => {
    let reviews = 0
    const authenticate: TwinsAccess['authenticate'] = (token) => {
      reviews += 1
      return CITY_READERS.authenticate(token)
    }
    const { api, clock } = await start({ access: { ...CITY_READERS, authenticate } })
    await Promise.all([1, 2, 3].map(() => fetchJson(api, TWINS)))
    expect(reviews).toBe(1)
    await clock.advance(ALLOWED_TTL_MS)
    await fetchJson(api, TWINS)
    expect(reviews).toBe(2)
  })
})

describe('a stream', () => {
  it('sends a snapshot, changes and heartbeats, and resumes', async () => {
    const { api, store, clock } = await start()
    const stream = await openStream(api, EVENTS)
    expect(stream.response.headers['content-type']).toBe('text/event-stream')
    expect(await stream.readUntil('synced')).toHaveLength(5)
    await clock.advance(HEARTBEAT_MS)
    store.set(makeTwin(1, 2))
    expect(await stream.readUntil('twin')).toMatchObject([{ data: { prediction: { modelVersion: 2 } } }])
    expect(stream.parser.comments).toBe(1)
    stream.response.destroy()
    store.remove(makeTwin(0))
    const resumed = await openStream(api, EVENTS, { lastEventId: stream.parser.lastEventId })
    expect((await resumed.readUntil('synced')).map(({ event }) => event)).toEqual(['removed', 'synced'])
  })

  it.each([
    { reason: 'Forbidden', later: () => Promise.resolve(false) },
    { reason: 'Unavailable', later: () => Promise.reject(new Error('connection refused')) },
  ])('ends with $reason if the permission cannot be confirmed', async ({ reason, later }) => {
    const access = { ...CITY_READERS }
    const { api, clock, readMetric } = await start({ access })
    const stream = await openStream(api, EVENTS)
    await stream.readUntil('synced')
    access.authorize = later
    await clock.advance(ALLOWED_TTL_MS + RECHECK_MS)
    expect(await stream.readUntil('end')).toMatchObject([{ data: { reason } }])
    await expect(stream.readUntil('twin')).rejects.toThrow('the stream ended')
    expect([await readMetric('streams'), clock.timers]).toEqual([0, 0])
  })

  it('ends at the moment at which its token expires', async () => {
    const access = { ...CITY_READERS }
    const { api, clock } = await start({ access })
    access.authenticate = (username) => Promise.resolve({ username, expiresMs: clock.now() + 100 })
    const stream = await openStream(api, EVENTS)
    await stream.readUntil('synced')
    await clock.advance(100)
    expect(await stream.readUntil('end')).toMatchObject([{ data: { reason: 'Unauthenticated' } }])
    expect(await fetchJson(api, TWINS)).toMatchObject({ status: 401 })
  })

  it('says that the hub is stopping', async () => {
    const api = await startTestApi(createStore(0))
    const stream = await openStream(api, EVENTS)
    await stream.readUntil('synced')
    await api.close()
    expect(await stream.readUntil('end')).toMatchObject([{ data: { reason: 'Unavailable' } }])
  })

  it('buffers nothing for a reader that has stalled, while another keeps up', async () => {
    const { api, store, readMetric } = await start({}, 0)
    const stalled = await openStream(api, EVENTS)
    const padding = 'x'.repeat(50_000)
    const write = (version: number): void => {
      for (let index = 0; index < 100; index += 1) store.set({ ...makeTwin(index, version), model: padding })
      store.remove(makeTwin(100))
    }
    const healthy = await openStream(api, EVENTS)
    await healthy.readUntil('synced')
    for (let version = 1; version <= 10; version += 1) {
      write(version)
      expect(await healthy.readUntil('removed')).toHaveLength(101)
    }
    // The healthy reader has taken 50 MB. The kernel's buffers hold what the stalled one was sent.
    expect(await readMetric('sent_bytes_total')).toBeLessThan(75e6)
    healthy.response.destroy()
    store.set(makeTwin(0, 11))
    let events = await stalled.readUntil('twin')
    while (events.at(-1)?.data['model'] === padding) events = await stalled.readUntil('twin')
    expect(events.at(-1)).toMatchObject({ data: { prediction: { modelVersion: 11 } } })
  })
})

describe('limits', () => {
  it('refuse a fast account, and a flood of bad tokens, but not the others', async () => {
    const { api, clock } = await start({ limits: { requestsPerSecond: 2 } })
    const getStatuses = async (...tokens: string[]): Promise<unknown[]> => {
      const statuses = []
      for (const token of tokens) statuses.push((await fetchJson(api, TWINS, { token })).status)
      return statuses
    }
    expect(await getStatuses('reader-a', 'reader-b', 'x', 'y', 'z')).toEqual([200, 200, 401, 401, 429])
    expect(await getStatuses(...Array<string>(4).fill('reader-a'), 'reader-b')).toEqual([
      200, 200, 200, 429, 200,
    ])
    await clock.advance(500)
    expect(await getStatuses('reader-a', 'reader-a')).toEqual([200, 429])
  })

  it('refuse more readers of one account until one leaves', async () => {
    const { api } = await start({ limits: { readersPerAccount: 1 } })
    const stream = await openStream(api, EVENTS)
    expect(await fetchJson(api, TWINS)).toMatchObject({ status: 429, headers: { 'retry-after': '1' } })
    expect(await fetchJson(api, TWINS, { token: 'reader-b' })).toMatchObject({ status: 200 })
    stream.response.destroy()
    await expect.poll(async () => (await fetchJson(api, TWINS)).status).toBe(200)
  })

  it('close surplus connections of one address', async () => {
    const { api, readMetric } = await start({ limits: { readers: 1 } })
    await openStream(api, EVENTS)
    await expect(send(api, TWINS)).rejects.toThrow()
    expect(await readMetric('refused_connections_total')).toBe(1)
  })

  it('free the streams of a connection that pipelined them', async () => {
    const { api, readMetric } = await start()
    const socket = connect({ host: '127.0.0.1', port: api.port, ca: api.ca })
    const request = `GET ${EVENTS} HTTP/1.1\r\nhost: a\r\nauthorization: Bearer reader\r\n\r\n`
    socket.resume().write(request.repeat(3))
    await expect.poll(() => readMetric('streams')).toBe(3)
    socket.on('error', () => undefined).write(request.repeat(2))
    await once(socket, 'close')
    await expect.poll(() => readMetric('streams')).toBe(0)
  })
})

it('starts without a certificate, and picks up a new one', async () => {
  const certificates = await createTwinsCertificates('ours', Date.now())
  let isMounted = false
  const tls = () => (isMounted ? Promise.resolve(certificates) : Promise.reject(new Error('ENOENT')))
  const { api, clock } = await start({ tls })
  const endpoint = { port: api.port, ca: certificates.authority, servername: 'tributary-twins.ours.svc' }
  await expect(send(endpoint, TWINS)).rejects.toThrow()
  isMounted = true
  await clock.advance(5_000)
  await settle()
  expect(await fetchJson(endpoint, TWINS)).toMatchObject({ status: 200 })
})
