import { generate, type Option, type Packet, parse } from 'coap-packet'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { computeDigest } from '#util/digest.ts'

import { respondToCoap } from './coap-response.ts'
import { createFileApi } from './http-server.ts'
import { getPath } from './offer.ts'
import { BURST_BYTES, BYTES_PER_SECOND, SendBudget } from './send-budget.ts'

const bytes = Buffer.from(Array.from({ length: 2050 }, (_, index) => index % 251))
const file = { digest: computeDigest(bytes), bytes, isJson: false }
const find = (path: string) => (path === getPath(file) ? file : undefined)

describe('CoAP', () => {
  const token = Buffer.from('token')
  const option = (name: string | number, ...value: number[]): Option => ({ name, value: Buffer.from(value) })
  const encode = (options: Option[], packet: Packet = {}, path = getPath(file)) => {
    const segments = path.split('/').map((each) => ({ name: 'Uri-Path', value: Buffer.from(each) }))
    return generate({ confirmable: true, messageId: 7, token, options: [...segments, ...options], ...packet })
  }
  const ask = (request: Buffer) => {
    const response = parse(respondToCoap(request, find, 99) ?? Buffer.alloc(0))
    const values = response.options.map(({ name, value }) => [name, value.toString('hex')] as const)
    return { ...response, options: Object.fromEntries(values) }
  }
  const ETag = file.digest.slice(7, 23)

  it('sends the first 1,024 bytes with the size and the ETag if no block is named', () => {
    const response = ask(encode([]))
    expect(response).toMatchObject({ ack: true, messageId: 7, token, code: '2.05' })
    expect(response.options).toEqual({ ETag, 'Content-Format': '2a', Block2: '0e', Size2: '0802' })
    expect(response.payload).toEqual(bytes.subarray(0, 1024))
  })

  it('sends the last 16-byte block on its own, and the size on request', () => {
    const response = ask(encode([option('Block2', 8, 0), option('Size2')], { confirmable: false }))
    expect(response).toMatchObject({ ack: false, confirmable: false, messageId: 99, token })
    expect(response.options).toMatchObject({ ETag, Block2: '0800', Size2: '0802' })
    expect(response.payload).toEqual(bytes.subarray(2048))
  })

  it.each<[string, Buffer, string]>([
    ['a block after the end', encode([option('Block2', 0x36)]), '4.00'],
    ['the reserved block size', encode([option('Block2', 7)]), '4.00'],
    ['a block option of four bytes', encode([option('Block2', 0, 0, 0, 6)]), '4.02'],
    ['an unknown critical option', encode([option(65)]), '4.02'],
    ['a proxy request', encode([option('Proxy-Scheme', 97)]), '4.02'],
    ['another digest', encode([], {}, 'sha256/00'), '4.04'],
    ['an upload', encode([option('Block1', 8)], { code: 'PUT' }), '4.05'],
    ['another content format', encode([option('Accept', 50)]), '4.06'],
    ['the known ETag', encode([{ name: 'ETag', value: Buffer.from(ETag, 'hex') }]), '2.03'],
    ['an unknown elective option', encode([option(64)]), '2.05'],
    ['a ping', generate({ code: '0.00', confirmable: true }), '0.00'],
  ])('answers %s', (_, request, code) => {
    expect(ask(request).code).toBe(code)
  })

  it('never answers with more bytes than a request has, unless it names an offered digest', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0x40, max: 0x7f }), fc.nat(5), fc.uint8Array(), (first, code, rest) => {
        const request = Buffer.from([first, code, ...rest])
        expect(respondToCoap(request, find, 1)?.length ?? 0).toBeLessThanOrEqual(request.length)
      }),
      { numRuns: 3000 },
    )
  })

  it('limits the bytes for each address separately', () => {
    const budget = new SendBudget()
    const taken = [
      budget.take('a', BURST_BYTES, 0),
      budget.take('a', 1, 0),
      budget.take('b', 1, 0),
      budget.take('a', BYTES_PER_SECOND + 1, 1000),
      budget.take('a', BYTES_PER_SECOND, 1000),
    ]
    expect(taken).toEqual([true, false, true, false, true])
  })
})

describe('HTTP', () => {
  const app = createFileApi(find)

  it.each<[Record<string, string>, number, number, number]>([
    [{}, 200, 0, 2050],
    [{ Range: 'bytes=16-31' }, 206, 16, 32],
    [{ Range: 'bytes=2000-' }, 206, 2000, 2050],
    [{ Range: 'bytes=2000-9999' }, 206, 2000, 2050],
    [{ Range: 'bytes=-10' }, 206, 2040, 2050],
    [{ Range: 'bytes=1-', 'If-Range': `"${file.digest}"` }, 206, 1, 2050],
    [{ Range: 'bytes=1-', 'If-Range': '"other"' }, 200, 0, 2050],
    [{ Range: 'bytes=0-1,4-5' }, 200, 0, 2050],
    [{ Range: 'bytes=5-4' }, 200, 0, 2050],
    [{ Range: 'bytes=2050-' }, 416, 0, 0],
    [{ 'If-None-Match': `"${file.digest}"` }, 304, 0, 0],
  ])('answers %j with %i', async (headers, status, start, end) => {
    const response = await app.request(`/${getPath(file)}`, { headers })
    expect(response.status).toBe(status)
    expect(Buffer.from(await response.arrayBuffer())).toEqual(bytes.subarray(start, end))
    const ranges: Record<number, string> = { 206: `bytes ${start}-${end - 1}/2050`, 416: 'bytes */2050' }
    expect(response.headers.get('Content-Range')).toBe(ranges[status] ?? null)
  })
})
