import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { computeDigest } from '#util/digest.ts'
import { createFetch } from './client.ts'
import { downloadFile, type DownloadOptions } from './download.ts'
import { followRedirects } from './redirects.ts'
import { type Handler, reply, serveFile, startFileServer } from './testing/file-server.ts'

const OLD = randomBytes(1_000_000)
const NEW = randomBytes(1_000_000)
const cutAfter = 400_000
const { signal } = new AbortController()
const server = await startFileServer()
const other = await startFileServer()
afterAll(() => [server, other].forEach((each) => each.close()))

let dir: string
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'download-'))
  return () => rm(dir, { recursive: true })
})

/** Returns the digest of the file on disk. */
async function download(options: Partial<DownloadOptions> = {}, fetch = createFetch({})): Promise<string> {
  const path = join(dir, 'model')
  const request = async (headers: Record<string, string>) =>
    followRedirects(fetch)(`${server.origin}/model`, {
      method: 'GET',
      headers: { ...headers, authorization: 'Bearer secret', 'x-api-key': 'secret' },
      signal,
    })
  await downloadFile(request, path, { maximumBytes: OLD.length, signal, ...options })
  return computeDigest(await readFile(path))
}

const listResumed = (): boolean[] => server.requests.map(({ headers }) => headers.range !== undefined)
const cutOld = serveFile(OLD, { etag: '"old"', cutAfter })
const gzip = { etag: '"new"', headers: { 'content-encoding': 'gzip' } }

describe('a download whose connection breaks', () => {
  it.each<{ name: string; answers: Handler[]; digest?: string; resumed: boolean[] }>([
    {
      name: 'continues under the same ETag',
      answers: [serveFile(NEW, { etag: '"new"', cutAfter }), serveFile(NEW, { etag: '"new"' })],
      resumed: [false, true],
    },
    {
      name: 'continues under a digest',
      answers: [serveFile(NEW, { cutAfter }), serveFile(NEW)],
      digest: computeDigest(NEW),
      resumed: [false, true],
    },
    {
      name: 'continues under a digest on a server with another ETag',
      answers: [serveFile(NEW, { etag: '"a"', cutAfter }), serveFile(NEW, { etag: '"b"' })],
      digest: computeDigest(NEW),
      resumed: [false, true],
    },
    {
      name: 'continues with a range that has status 200',
      answers: [
        serveFile(NEW, { etag: '"new"', cutAfter }),
        serveFile(NEW, { etag: '"new"', rangeStatus: 200 }),
      ],
      resumed: [false, true],
    },
    ...[400, 403, 412, 501].map((status) => ({
      name: `starts over if a range gets status ${status}`,
      answers: [cutOld, reply(status), serveFile(NEW)],
      resumed: [false, true, false],
    })),
    {
      name: 'starts over if it has only a weak ETag',
      answers: [serveFile(OLD, { etag: 'W/"a"', cutAfter }), serveFile(NEW, { etag: 'W/"a"' })],
      resumed: [false, false],
    },
    {
      name: 'starts over if the file changed',
      answers: [cutOld, serveFile(NEW, { etag: '"new"' })],
      resumed: [false, true],
    },
    {
      name: 'starts over if the file changed and the server ignores If-Range',
      answers: [cutOld, serveFile(NEW, { etag: '"new"', ignores: 'if-range' })],
      resumed: [false, true, false],
    },
    {
      name: 'starts over if only the digest shows that the file changed',
      answers: [serveFile(OLD, { cutAfter }), serveFile(NEW)],
      digest: computeDigest(NEW),
      resumed: [false, true, false],
    },
    {
      name: 'starts over if the server ignores Range',
      answers: [
        serveFile(NEW, { etag: '"new"', cutAfter }),
        serveFile(NEW, { etag: '"new"', ignores: 'range' }),
      ],
      resumed: [false, true],
    },
    {
      name: 'starts over after status 416',
      answers: [cutOld, reply(416), serveFile(NEW)],
      resumed: [false, true, false],
    },
    {
      name: 'starts over if the server compresses',
      answers: [serveFile(gzipSync(NEW), { ...gzip, cutAfter }), serveFile(gzipSync(NEW), gzip)],
      resumed: [false, false],
    },
  ])('$name', async ({ answers, digest, resumed }) => {
    server.answer(...answers)
    expect(await download({ digest })).toBe(computeDigest(NEW))
    expect(listResumed()).toEqual(resumed)
    expect(await readdir(dir)).toEqual(['model'])
  })

  it('continues in a later call', async () => {
    server.answer(cutOld, reply(503))
    await expect(download()).rejects.toThrow('status 503')
    server.answer(serveFile(OLD, { etag: '"old"' }))
    expect(await download()).toBe(computeDigest(OLD))
    expect(listResumed()).toEqual([true])
  })

  it('recovers from a damaged partial file', async () => {
    const digest = computeDigest(OLD)
    server.answer(cutOld, reply(503))
    await expect(download({ digest })).rejects.toThrow('status 503')
    await writeFile(join(dir, 'model.partial'), 'damaged')
    server.answer(serveFile(OLD, { etag: '"old"' }))
    expect(await download({ digest })).toBe(digest)
  })

  it('gives up if it gets no further', async () => {
    server.answer(serveFile(OLD, { cutAfter: 1000 }))
    await expect(download()).rejects.toThrow('the download broke off')
    expect(server.requests).toHaveLength(5)
  })

  it('gives up on a server that stalls', async () => {
    server.answer((_request, response) => void response.writeHead(200).write('a'))
    const fetch = createFetch({}, undefined, { windowMs: 60, minimumBytes: 100_000 })
    const error = (await download({}, fetch).catch((failure: unknown) => failure)) as Error
    expect(`${error.message} ${String(error.cause)}`).toContain('the connection stalled')
  })
})

it.each<[string, Handler, Partial<DownloadOptions>, string]>([
  ['another digest', serveFile(OLD), { digest: computeDigest(NEW) }, 'DigestMismatchError'],
  ['a declared size above the limit', serveFile(OLD), { maximumBytes: 10 }, 'FileTooLargeError'],
  [
    'a body that expands beyond the limit',
    serveFile(gzipSync(Buffer.alloc(2_000_000)), gzip),
    {},
    'FileTooLargeError',
  ],
])('keeps nothing of a file with %s', async (_name, answer, options, name) => {
  server.answer(answer)
  await expect(download(options)).rejects.toMatchObject({ name })
  expect(await readdir(dir)).toEqual([])
})

describe('redirects', () => {
  it('keep credentials only until they leave the origin', async () => {
    server.answer(
      reply(301, { location: '/moved' }),
      reply(302, { location: `${other.origin}/a` }),
      serveFile(NEW),
    )
    other.answer(reply(307, { location: `${server.origin}/back` }))
    expect(await download()).toBe(computeDigest(NEW))
    const hasSecret = ({ headers }: { headers: object }) => JSON.stringify(headers).includes('secret')
    expect(server.requests.map(hasSecret)).toEqual([true, true, false])
    expect(other.requests.map(hasSecret)).toEqual([false])
  })

  it('read an unescaped location as UTF-8', async () => {
    server.answer(reply(302, { location: Buffer.from('/modèle').toString('latin1') }), serveFile(NEW))
    await download()
    expect(server.requests[1]?.url).toBe('/mod%C3%A8le')
    expect(server.requests[1]?.headers['accept-encoding']).toBe('identity')
  })

  it.each([
    { location: `http://127.0.0.1:${other.port}/a`, says: 'from HTTPS to plain HTTP are denied' },
    { location: 'file:///model', says: 'not an HTTP URL' },
    { location: '/model', says: 'more than 10 times' },
  ])('fail with "$says"', async ({ location, says }) => {
    server.answer(reply(302, { location }))
    await expect(download()).rejects.toThrow(says)
  })
})
