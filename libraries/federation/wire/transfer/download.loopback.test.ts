import { randomBytes } from 'node:crypto'
import { mkdtemp, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { digestHex } from '#util/digest.ts'
import { type DownloadOptions, downloadBlob } from './download.ts'
import { HubHttp } from './http.ts'
import { Pacer } from './pacer.ts'
import { failNext } from '../testing/failing-disk.ts'
import { Link } from '../testing/link.ts'
import { testCertificate } from '../testing/certificate.ts'
import { type Fault, TestHub } from '../testing/test-hub.ts'
import { VerifiedFiles } from '../verified-files.ts'
import type { BlobReference } from '../blob-files.ts'

const BYTES = randomBytes(300_000)

let hub: TestHub
let http: HubHttp
let dir: string
let blob: BlobReference

beforeEach(async () => {
  hub = await TestHub.start()
  http = new HubHttp(hub.endpoint)
  dir = await mkdtemp(join(tmpdir(), 'download-'))
  blob = hub.addBlob(BYTES)
})

afterEach(async () => {
  http.destroy()
  hub.close()
  await rm(dir, { recursive: true })
})

function options(changes: Partial<DownloadOptions> = {}): DownloadOptions {
  return {
    http,
    signal: AbortSignal.timeout(180_000),
    random: () => 0,
    backoff: { initialMs: 1, maximumMs: 2 },
    ...changes,
  }
}

const partialPath = () => join(dir, `${digestHex(blob.digest)}.partial`)

describe('downloadBlob', () => {
  it('stores only the complete file and does not download it twice', async () => {
    const path = await downloadBlob(blob, dir, options())
    expect((await readFile(path)).equals(BYTES)).toBe(true)
    expect(await readdir(dir)).toEqual([digestHex(blob.digest)])
    expect(await downloadBlob(blob, dir, options())).toBe(path)
    expect(hub.requests).toHaveLength(1)
  })

  it('restarts from zero after a failed fsync', async () => {
    await failNext('datasync', 'EIO')
    await expect(downloadBlob(blob, dir, options())).rejects.toMatchObject({ reason: 'DiskUnusable' })
    const path = await downloadBlob(blob, dir, options())
    expect((await readFile(path)).equals(BYTES)).toBe(true)
    expect(hub.requests.map(({ range }) => range)).toEqual([undefined, undefined])
  })

  it('sends the current token with each request', async () => {
    let count = 0
    http.destroy()
    http = new HubHttp({ ...hub.endpoint, readToken: async () => `token-${++count}` })
    hub.faults = [{ cutResponseAfter: 1000 }]
    await downloadBlob(blob, dir, options())
    expect(hub.requests.map(({ token }) => token)).toEqual(['token-1', 'token-2'])
  })

  it('resumes after a disconnect at any byte', async () => {
    const cuts = Array.from({ length: 12 }, () => Math.floor(Math.random() * 60_000))
    hub.faults = cuts.map((cutResponseAfter) => ({ cutResponseAfter }))
    const path = await downloadBlob(blob, dir, options({ maxStalledAttempts: 100 }))
    expect((await readFile(path)).equals(BYTES), `cuts at ${cuts.join(', ')}`).toBe(true)
    const starts = hub.requests.map(({ range }) => Number(/\d+/.exec(range ?? '0')?.[0]))
    expect(starts).toEqual([...starts].sort((a, b) => a - b))
    expect(starts.at(-1)).toBeGreaterThan(0)
  })

  it('sends its bandwidth limit to the hub only if it has one', async () => {
    const limited = new HubHttp(hub.endpoint, { pacer: new Pacer(125_000) })
    await downloadBlob(blob, dir, options({ http: limited }))
    await downloadBlob(hub.addBlob(randomBytes(10)), dir, options())
    expect(hub.requests.map(({ limit }) => limit)).toEqual(['125000', undefined])
    limited.destroy()
  })

  it('sends the limit for downloads if it differs from that for uploads', async () => {
    const limited = new HubHttp(hub.endpoint, { pacer: new Pacer(2000), downloadBytesPerSecond: 125_000 })
    await downloadBlob(blob, dir, options({ http: limited }))
    expect(hub.requests.map(({ limit }) => limit)).toEqual(['125000'])
    limited.destroy()
  })

  it('resumes a partial file left by an earlier process', async () => {
    await writeFile(partialPath(), BYTES.subarray(0, 100_000))
    await downloadBlob(blob, dir, options())
    expect(hub.requests.map(({ range }) => range)).toEqual(['bytes=100000-'])
  })

  it.each([
    { name: 'is corrupt', left: randomBytes(5000) },
    { name: 'is longer than the blob', left: randomBytes(300_001) },
  ])('restarts from zero when the partial file is unusable (it $name)', async ({ left }) => {
    await writeFile(partialPath(), left)
    const path = await downloadBlob(blob, dir, options())
    expect((await readFile(path)).equals(BYTES)).toBe(true)
  })

  it('downloads again when the final file is corrupt', async () => {
    await writeFile(join(dir, digestHex(blob.digest)), randomBytes(300_000))
    const path = await downloadBlob(blob, dir, options())
    expect((await readFile(path)).equals(BYTES)).toBe(true)
  })

  it('downloads a verified file again only if it was modified', async () => {
    const verified = new VerifiedFiles()
    const path = await downloadBlob(blob, dir, options({ verified }))
    await downloadBlob(blob, dir, options({ verified }))
    expect(hub.requests).toHaveLength(1)
    await writeFile(path, randomBytes(300_000))
    await downloadBlob(blob, dir, options({ verified }))
    expect((await readFile(path)).equals(BYTES)).toBe(true)
    expect(hub.requests).toHaveLength(2)
  })

  it('retries after a byte is corrupted in transit', async () => {
    hub.faults = [{ flipByte: 77 }]
    const path = await downloadBlob(blob, dir, options())
    expect((await readFile(path)).equals(BYTES)).toBe(true)
    expect(hub.requests.map(({ range }) => range)).toEqual([undefined, undefined])
  })

  it('fails after three corrupt downloads and leaves no files', async () => {
    hub.faults = [
      { flipByte: 1 },
      { cutResponseAfter: 10 },
      { flipByte: 2 },
      { flipByte: 3 },
      { flipByte: 4 },
    ]
    await expect(downloadBlob(blob, dir, options())).rejects.toMatchObject({ reason: 'BlobCorrupt' })
    expect(await readdir(dir)).toEqual([])
  })

  it.each<{ name: string; fault: Fault }>([
    { name: 'declares a larger content-length', fault: { extraBytes: 10 } },
    { name: 'omits content-length', fault: { extraBytes: 10, hideLength: true } },
    {
      name: 'omits content-length and sends megabytes extra',
      fault: { extraBytes: 5_000_000, hideLength: true },
    },
  ])('never writes more than the expected size (the hub $name)', async ({ fault }) => {
    hub.faults = [fault]
    await expect(downloadBlob(blob, dir, options())).rejects.toMatchObject({ reason: 'BlobSizeMismatch' })
    expect((await stat(partialPath())).size).toBeLessThanOrEqual(blob.size)
    expect(hub.requests).toHaveLength(1)
  })

  it.each([401, 429, 500, 503])('retries after status %i', async (status) => {
    hub.faults = [{ status }]
    await downloadBlob(blob, dir, options())
    expect(hub.requests).toHaveLength(2)
  })

  it.each([
    { status: 403, title: 'NotForThisPod' },
    { status: 404, title: 'UnknownBlob' },
  ])('reports the reason for status $status and does not retry', async ({ status, title }) => {
    hub.faults = [{ status, title }]
    await expect(downloadBlob(blob, dir, options())).rejects.toMatchObject({ reason: title })
    expect(hub.requests).toHaveLength(1)
  })

  it('times out a stalled connection and retries', async () => {
    hub.faults = [{ silent: true }]
    const errors: string[] = []
    const onRetry = (error: Error) => errors.push(error.message)
    await downloadBlob(blob, dir, options({ onRetry, pace: { windowMs: 200, minimumBytes: 1 } }))
    expect(errors).toEqual(['the connection stalled: fewer than 1 bytes in 0.2 s moved'])
  })

  it('resumes on a new connection when a transfer stalls midway', async () => {
    const link = await Link.open({ port: hub.endpoint.port, bytesPerSecond: 600_000 })
    const behindLink = new HubHttp({ ...hub.endpoint, port: link.port })
    const running = downloadBlob(
      blob,
      dir,
      options({ http: behindLink, pace: { windowMs: 600, minimumBytes: 1 } }),
    )
    await expect.poll(() => link.crossed.down, { interval: 5 }).toBeGreaterThan(50_000)
    link.silence()
    expect((await readFile(await running)).equals(BYTES)).toBe(true)
    expect(hub.requests.map(({ range }) => range?.replace(/\d{4,}/, 'N'))).toEqual([undefined, 'bytes=N-'])
    behindLink.destroy()
    link.close()
  })

  it('fails after the maximum number of attempts without progress', async () => {
    hub.faults = Array.from({ length: 9 }, () => ({ status: 503, title: 'Busy' }))
    const attempt = downloadBlob(blob, dir, options({ maxStalledAttempts: 3 }))
    await expect(attempt).rejects.toThrow('the hub answered 503 Busy')
    expect(hub.requests).toHaveLength(3)
  })

  it("rejects with the signal's reason on abort", async () => {
    hub.faults = [{ silent: true }]
    const controller = new AbortController()
    const running = downloadBlob(blob, dir, options({ signal: controller.signal }))
    setTimeout(() => controller.abort(new Error('a newer round')), 50)
    await expect(running).rejects.toThrow('a newer round')
  })

  it('downloads an empty blob', async () => {
    const path = await downloadBlob(hub.addBlob(Buffer.alloc(0)), dir, options())
    expect((await stat(path)).size).toBe(0)
  })

  it.each([
    { digest: 'sha256:../../etc/passwd', size: 1 },
    { digest: `sha256:${'A'.repeat(64)}`, size: 1 },
    { digest: `sha256:${'a'.repeat(64)}`, size: 3 * 1024 ** 3 },
    { digest: `sha256:${'a'.repeat(64)}`, size: -1 },
  ])('sends no request for an invalid blob reference (digest $digest, size $size)', async (announced) => {
    await expect(downloadBlob(announced, dir, options())).rejects.toThrow(/expected sha256|expected 0 to/)
    expect(hub.requests).toEqual([])
  })
})

describe('download TLS', () => {
  it('rejects a server certificate from a different CA', async () => {
    http.destroy()
    const { authority } = await testCertificate()
    http = new HubHttp({ ...hub.endpoint, authority })
    const attempt = downloadBlob(blob, dir, options({ maxStalledAttempts: 1 }))
    await expect(attempt).rejects.toThrow(/certificate/)
    expect(hub.requests).toEqual([])
  })
})
