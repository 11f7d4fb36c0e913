// Response headers for blob downloads, including range and conditional requests (RFC 9110).
import type { IncomingHttpHeaders } from 'node:http'
import { RequestError } from '../errors.ts'
import type { Exchange } from './http.ts'

export interface BlobHead {
  readonly digest: string
  readonly size: number
}

/** Returns the offset of the first byte to send, or undefined if the response has no body. */
export function writeBlobHeaders(
  { request, response }: Exchange,
  { digest, size }: BlobHead,
): number | undefined {
  const etag = `"${digest}"`
  const shared = { etag, 'accept-ranges': 'bytes', 'cache-control': 'private, immutable, max-age=31536000' }
  if (matchesEtag(request.headers['if-none-match'], etag)) {
    response.writeHead(304, shared).end()
    return undefined
  }
  const start =
    request.method === 'GET' ? parseRangeStart(getRequestedRange(request.headers, etag), size) : undefined
  response.writeHead(start === undefined ? 200 : 206, {
    ...shared,
    'content-type': 'application/octet-stream',
    'content-length': size - (start ?? 0),
    ...(start !== undefined && { 'content-range': `bytes ${start}-${size - 1}/${size}` }),
  })
  if (request.method === 'GET' && size > 0) return start ?? 0
  response.end()
  return undefined
}

/** Ignores the range if If-Range does not match the ETag (§13.1.5). */
function getRequestedRange(headers: IncomingHttpHeaders, etag: string): string | undefined {
  const version = headers['if-range']
  return version === undefined || version === etag ? headers.range : undefined
}

function matchesEtag(tags: string | undefined, etag: string): boolean {
  return (tags ?? '').split(',').some((tag) => ['*', etag].includes(tag.trim().replace(/^W\//, '')))
}

/** Parses `bytes=N-`. Any other form returns undefined, and the whole blob is sent (§14.2). */
function parseRangeStart(range: string | undefined, size: number): number | undefined {
  const match = /^bytes=([0-9]{1,15})-$/.exec(range ?? '')
  if (!match) return undefined
  const start = Number(match[1])
  if (start < size) return start
  throw new RequestError(
    'range',
    'RangeNotSatisfiable',
    `range start ${start} is beyond the end of the blob (${size} bytes)`,
    {
      'content-range': `bytes */${size}`,
    },
  )
}
