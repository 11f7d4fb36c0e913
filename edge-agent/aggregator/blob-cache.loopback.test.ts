// Tests the cache over real connections. The cache sits between a client and a test hub, which records the requests.
import { mkdtemp, rm } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { createServer, get, type IncomingMessage, type Server } from 'node:http'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { sendProblem } from '#federation/coordinator/server/http.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { reclaimSpace } from '#util/files/reclaim-space.ts'
import { computeDigest } from '#util/digest.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'

import { BlobCache } from './blob-cache.ts'

let hub: TestHub
let http: HubHttp
let folder: string
let cache: BlobCache
let blobs: BlobStore
let server: Server
let stop: AbortController
const referenced = new Map<string, number | undefined>()

beforeEach(async () => {
  referenced.clear()
  folder = await mkdtemp(join(tmpdir(), 'cache-'))
  hub = await TestHub.start()
  http = new HubHttp(hub.endpoint)
  blobs = new BlobStore(folder)
  await blobs.open()
  stop = new AbortController()
  cache = newCache()
  await cache.open()
  server = createServer((request, response) => {
    const digest = `sha256:${request.url?.slice(1) ?? ''}`
    cache
      .serve({ request, response }, digest)
      .catch((error: unknown) => sendProblem({ request, response }, toRequestError(error)))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
})
afterEach(async () => {
  stop.abort(new Error('the test is over'))
  server.close()
  server.closeAllConnections()
  http.destroy()
  hub.close()
  await rm(folder, { recursive: true, force: true })
})

function newCache(): BlobCache {
  return new BlobCache({
    blobs,
    hub: http,
    referenced: () => referenced,
    idleMs: 5_000,
    random: () => 0,
    signal: stop.signal,
    onFetched: () => undefined,
    onSent: () => undefined,
    onProblem: () => undefined,
    onDiskFull: () => undefined,
  })
}

async function getBlob(
  digest: string,
  headers: Record<string, string> = {},
): Promise<{ status: number; body: Buffer }> {
  const { port } = server.address() as AddressInfo
  const [response] = (await once(
    get({ port, host: '127.0.0.1', path: `/${digest.slice(7)}`, headers }),
    'response',
  )) as [IncomingMessage]
  const pieces: Buffer[] = []
  for await (const piece of response) pieces.push(piece as Buffer)
  return { status: response.statusCode ?? 0, body: Buffer.concat(pieces) }
}

const countRequests = (method: string) => hub.requests.filter((request) => request.method === method).length
const bytes = Buffer.alloc(3_000_000, 'model')

describe('BlobCache', () => {
  it('downloads a blob once for concurrent clients, and serves it from disk after a restart', async () => {
    const blob = hub.addBlob(bytes)
    referenced.set(blob.digest, blob.size)
    const answers = await Promise.all(Array.from({ length: 20 }, async () => await getBlob(blob.digest)))
    for (const { status, body } of answers) expect([status, computeDigest(body)]).toEqual([200, blob.digest])
    expect((await getBlob(blob.digest)).body.equals(bytes)).toBe(true)
    expect(countRequests('GET')).toBe(1)
    // Responses are streamed from the partial file, so wait until it has been renamed.
    await expect.poll(() => blobs.size(blob.digest)).toBe(bytes.length)
    cache = newCache()
    await cache.open()
    expect((await getBlob(blob.digest)).status).toBe(200)
    expect(countRequests('GET')).toBe(1)
  })

  it('serves a range request from any offset', async () => {
    const blob = hub.addBlob(bytes)
    referenced.set(blob.digest, blob.size)
    const { status, body } = await getBlob(blob.digest, { range: 'bytes=2999000-' })
    expect(status).toBe(206)
    expect(body.equals(bytes.subarray(2_999_000))).toBe(true)
  })

  it('protects published models from garbage collection, and protects campaign blobs only while they are referenced', async () => {
    const named = hub.addBlob(bytes)
    const model = hub.addBlob(Buffer.from('model'))
    referenced.set(named.digest, named.size)
    await getBlob(named.digest)
    await getBlob(model.digest)
    expect(cache.getRetained()).toEqual(new Set([named.digest, model.digest]))
    referenced.clear()
    expect(cache.getRetained()).toEqual(new Set([model.digest]))
  })

  it('evicts models when the disk is full, and downloads them again on demand', async () => {
    const model = hub.addBlob(bytes)
    await getBlob(model.digest)
    // The response can finish before the downloaded file is renamed. Until then, the file cannot be evicted.
    const retainedAfterEviction = async (): Promise<Set<string>> => {
      await reclaimSpace()
      return cache.getRetained()
    }
    await expect.poll(retainedAfterEviction).toEqual(new Set())
    expect(await blobs.size(model.digest)).toBeUndefined()
    expect((await getBlob(model.digest)).status).toBe(200)
  })

  it('returns 404 for a blob that the hub does not have', async () => {
    const blob = { digest: computeDigest(Buffer.from('unknown')), size: 7 }
    expect((await getBlob(blob.digest)).status).toBe(404)
  })
})
