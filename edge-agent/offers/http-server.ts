// Serves the offered files over HTTP, whole or as one range (RFC 9110, section 14).
import { type Context, Hono } from 'hono'

import { openPort } from '../model-server/http/listener.ts'
import type { FileServerOptions } from './coap-server.ts'
import type { FindFile, OfferedFile } from './offer.ts'

const MAX_CONNECTIONS = 256

/** Returns a function that closes the port. */
export async function openHttpPort({ find, ...options }: FileServerOptions): Promise<() => void> {
  let evicted = 0
  const onEvicted = () => {
    if (Number.isInteger(Math.log2(++evicted)))
      options.log.warn({ evicted, limit: MAX_CONNECTIONS }, 'closed download connections above the limit')
  }
  const port = await openPort(createFileApi(find), {
    ...options,
    maximumConnections: MAX_CONNECTIONS,
    onEvicted,
  })
  return () => {
    port
      .close()
      .catch((error: unknown) => options.log.warn({ error: String(error) }, 'failed to close a port'))
  }
}

export function createFileApi(find: FindFile): Hono {
  const app = new Hono()
  app.get('*', (c) => {
    const file = find(c.req.path.slice(1))
    return file ? respondWithFile(c, file) : c.text('no such file; read the announcement again\n', 404)
  })
  app.all('*', (c) => c.text('use GET or HEAD\n', 405, { Allow: 'GET, HEAD', Connection: 'close' }))
  return app
}

function respondWithFile(c: Context, { digest, bytes, isJson }: OfferedFile): Response {
  const size = bytes.length
  const headers = {
    'Accept-Ranges': 'bytes',
    'Content-Type': isJson ? 'application/json' : 'application/octet-stream',
    ETag: `"${digest}"`,
  }
  if (c.req.header('If-None-Match') === headers.ETag) return c.body(null, 304, { ETag: headers.ETag })
  const isUnchanged = (c.req.header('If-Range') ?? headers.ETag) === headers.ETag
  const range = isUnchanged ? parseRange(c.req.header('Range') ?? '', size) : undefined
  const [start, end] = range ?? [0, size]
  if (start >= end) return c.body(null, 416, { 'Content-Range': `bytes */${size}` })
  return c.body(bytes.subarray(start, end) as Uint8Array<ArrayBuffer>, range ? 206 : 200, {
    ...headers,
    'Content-Length': String(end - start),
    ...(range && { 'Content-Range': `bytes ${start}-${end - 1}/${size}` }),
  })
}

/** The end is exclusive. Returns undefined for an invalid header and for several ranges, which a server may ignore. */
function parseRange(header: string, size: number): [start: number, end: number] | undefined {
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/i.exec(header) ?? []
  if (first === '') return last === '' ? undefined : [Math.max(0, size - Number(last)), size]
  if (last === '') return [Number(first), size]
  return Number(last) < Number(first) ? undefined : [Number(first), Math.min(size, Number(last) + 1)]
}
