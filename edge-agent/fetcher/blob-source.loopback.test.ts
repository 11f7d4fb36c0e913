// Tests downloads from an edge controller and the hub over real TLS. A download must still succeed if the edge
// controller sends wrong bytes, stalls or is down.
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import type { Parent } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { selfSignedCertificate } from '#federation/wire/testing/certificate.ts'
import { type Fault, TestHub } from '#federation/wire/testing/test-hub.ts'
import { type BlobReference, blobFile } from '#federation/wire/blob-files.ts'

import { BlobSource } from './blob-source.ts'

const BYTES = Buffer.alloc(100_000, 'model')
const never = new AbortController().signal

let hub: TestHub
let controller: TestHub
let folder: string
let nowMs: number
let source: BlobSource
let blob: BlobReference
let mirror: Parent

beforeEach(async () => {
  hub = await TestHub.start()
  controller = await TestHub.start({}, await selfSignedCertificate())
  controller.endpoint = { ...controller.endpoint, readToken: hub.endpoint.readToken }
  folder = await mkdtemp(join(tmpdir(), 'blobs-'))
  blob = hub.addBlob(BYTES)
  controller.addBlob(BYTES)
  mirror = controller.parent('north', 1)
  nowMs = 0
  source = startSource()
})

/** `baseMs` is the timeout for the edge controller. `hubMs` is the timeout for the hub. */
function startSource(baseMs = 60_000, hubMs = 60_000): BlobSource {
  return new BlobSource({
    hub: hub.endpoint,
    connect: (endpoint) => new HubHttp(endpoint),
    folder,
    log: pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' }),
    random: () => 0,
    now: () => nowMs,
    mirrorTimeouts: { baseMs, bytesPerSecond: 1e9, pauseMs: 60_000 },
    hubTimeouts: { baseMs: hubMs, bytesPerSecond: 1e9 },
  })
}

afterEach(async () => {
  source.destroy()
  hub.close()
  controller.close()
  await rm(folder, { recursive: true })
})

/** Fetches the blob. Returns whether it is intact, and how many requests the edge controller and the hub received. */
async function fetchBlob(
  from: Parent | undefined = mirror,
): Promise<{ whole: boolean; asked: [number, number] }> {
  const path = await source.fetch(blob, from, never)
  const whole = BYTES.equals(await readFile(path))
  return { whole, asked: [controller.requests.length, hub.requests.length] }
}

/** Size of the partial download. */
async function bytesOnDisk(): Promise<number> {
  const partial = await stat(`${blobFile(folder, blob)}.partial`).catch(() => undefined)
  return partial?.size ?? 0
}

describe('BlobSource', () => {
  it("downloads from the edge controller only, using the agent's token", async () => {
    expect(await fetchBlob()).toEqual({ whole: true, asked: [1, 0] })
    expect(controller.requests[0]?.token).toBe('a-token')
  })

  it('downloads from the hub when there is no mirror', async () => {
    const path = await source.fetch(blob, undefined, never)
    expect(BYTES.equals(await readFile(path))).toBe(true)
    expect(controller.requests).toEqual([])
  })

  const injectFault = (fault: Fault) => async () => {
    controller.faults = new Array<Fault>(50).fill(fault)
    return Promise.resolve()
  }
  it.each([
    { name: 'sends corrupt bytes', spoil: injectFault({ flipByte: 70_000 }) },
    { name: 'sends more bytes than expected', spoil: injectFault({ extraBytes: 5 }) },
    {
      name: 'sends more bytes than expected without a Content-Length',
      spoil: injectFault({ extraBytes: 5, hideLength: true }),
    },
    {
      name: 'does not have the blob',
      spoil: async () => {
        controller.blobs.clear()
        return Promise.resolve()
      },
    },
    { name: 'never responds', spoil: injectFault({ silent: true }) },
    { name: 'is overloaded', spoil: injectFault({ status: 503 }) },
    { name: 'drops every connection', spoil: injectFault({ cutResponseAfter: 0 }) },
    {
      name: 'is down',
      spoil: async () => {
        controller.close()
        return Promise.resolve()
      },
    },
    {
      name: 'presents a different certificate',
      spoil: async () => {
        mirror = { ...mirror, certificate: (await selfSignedCertificate()).certificate }
      },
    },
    {
      name: 'is configured with an invalid certificate',
      spoil: async () => {
        mirror = { ...mirror, certificate: 'none' }
        return Promise.resolve()
      },
    },
  ])('falls back to the hub when the edge controller $name', async ({ spoil }) => {
    source.destroy()
    source = startSource(3_000)
    await spoil()
    const { whole, asked } = await fetchBlob()
    expect(whole).toBe(true)
    expect(asked[1]).toBeGreaterThan(0)
  })

  it('downloads the rest from the hub when the edge controller sends only part of the blob', async () => {
    controller.faults = [{ silentAfter: 60_000 }]
    const fetching = fetchBlob()
    await expect.poll(bytesOnDisk).toBe(60_000)
    controller.blobs.clear()
    controller.cutConnections()
    expect((await fetching).whole).toBe(true)
    expect(hub.requests.map(({ range }) => range)).toEqual(['bytes=60000-'])
  })

  it('retries while the edge controller is still downloading the blob', async () => {
    controller.faults = [{ status: 503 }, { status: 503 }]
    expect(await fetchBlob()).toEqual({ whole: true, asked: [3, 0] })
  })

  it('skips a failed edge controller until its cooldown has passed', async () => {
    await injectFault({ status: 404 })()
    await fetchBlob()
    await rm(folder, { recursive: true })
    controller.faults = []
    controller.requests.length = 0
    expect((await fetchBlob()).asked[0]).toBe(0)
    await rm(folder, { recursive: true })
    nowMs = 60_000
    expect((await fetchBlob()).asked[0]).toBe(1)
  })

  it('times out on a stalled hub and resumes on the next attempt', async () => {
    source.destroy()
    source = startSource(60_000, 500)
    hub.faults = [{ silentAfter: 60_000 }]
    await expect(source.fetch(blob, undefined, never)).rejects.toThrow(/slower than \d+ bytes per second/)
    expect(await bytesOnDisk()).toBe(60_000)
    source.destroy()
    source = startSource()
    await source.fetch(blob, undefined, never)
    expect(hub.requests.map(({ range }) => range)).toEqual([undefined, 'bytes=60000-'])
  })

  it('stops on abort without falling back to the hub', async () => {
    await injectFault({ silent: true })()
    const stop = new AbortController()
    const fetching = source.fetch(blob, mirror, stop.signal)
    await expect.poll(() => controller.requests.length).toBe(1)
    stop.abort(new Error('desired state changed'))
    await expect(fetching).rejects.toThrow('desired state changed')
    expect(hub.requests).toEqual([])
  })
})
