import { IncomingMessage, ServerResponse, type IncomingHttpHeaders } from 'node:http'
import { Socket } from 'node:net'
import { describe, expect, it, vi } from 'vitest'
import { writeBlobHeaders } from './blob-headers.ts'
import { requireMethod } from './http.ts'

const DIGEST = `sha256:${'a'.repeat(64)}`

function exchange(method: string, headers: IncomingHttpHeaders) {
  const request = new IncomingMessage(new Socket())
  Object.assign(request, { method, headers })
  return { request, response: new ServerResponse(request) }
}

function send(method: string, headers: IncomingHttpHeaders) {
  const { request, response } = exchange(method, headers)
  const head = vi.spyOn(response, 'writeHead')
  const start = writeBlobHeaders({ request, response }, { digest: DIGEST, size: 10 })
  const [status, sent] = head.mock.lastCall as unknown as [number, Record<string, unknown>]
  return { start, status, length: sent['content-length'], range: sent['content-range'] }
}

describe('blob response headers', () => {
  it.each([
    { asks: 'GET', headers: {}, start: 0, status: 200, length: 10 },
    { asks: 'GET', headers: { range: 'bytes=4-' }, start: 4, status: 206, length: 6, range: 'bytes 4-9/10' },
    { asks: 'GET', headers: { range: 'bytes=0-3' }, start: 0, status: 200, length: 10 },
    { asks: 'HEAD', headers: { range: 'bytes=4-' }, status: 200, length: 10 },
    { asks: 'GET', headers: { range: 'bytes=4-', 'if-range': '"other"' }, start: 0, status: 200, length: 10 },
    {
      asks: 'GET',
      headers: { range: 'bytes=4-', 'if-range': `"${DIGEST}"` },
      start: 4,
      status: 206,
      length: 6,
      range: 'bytes 4-9/10',
    },
    { asks: 'GET', headers: { 'if-none-match': `"x", W/"${DIGEST}"` }, status: 304 },
  ])(
    'answers with the expected status (request: $asks, headers: $headers, status: $status)',
    ({ asks, headers, ...expected }) => {
      expect(send(asks, headers)).toEqual({
        start: undefined,
        length: undefined,
        range: undefined,
        ...expected,
      })
    },
  )

  it('returns 416 with the blob size when the range starts beyond the end', () => {
    expect(() => send('GET', { range: 'bytes=10-' })).toThrow(
      expect.objectContaining({ httpStatus: 416, headers: { 'content-range': 'bytes */10' } }) as Error,
    )
  })

  it('answers an unsupported method with 405 and lists the allowed methods', () => {
    expect(() => requireMethod(exchange('DELETE', {}), ['GET', 'HEAD'])).toThrow(
      expect.objectContaining({ httpStatus: 405, headers: { allow: 'GET, HEAD' } }) as Error,
    )
  })
})
