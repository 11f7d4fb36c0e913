// Requests that used to crash an agent or trigger a rollback. Also large valid requests, which must succeed.
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'

import { formatRequestHead, type Payload, send, stall } from './clients.ts'

const MIB = 1024 * 1024
const PIXELS = 784

export interface Case {
  readonly name: string
  /** Acceptable outcomes, such as HTTP status codes. */
  readonly allowed: readonly string[]
  readonly run: (port: number) => Promise<string[]>
  /** The case waits for a timeout, so the short test run skips it. */
  readonly isSlow?: boolean
  /** The request needs nearly all of the agent's memory. It must fit at first, but need not fit beside a second model. */
  readonly isAtLimit?: boolean
}

function withData(images: number, data: string): Buffer {
  return Buffer.from(
    `{"inputs":[{"name":"pixels","shape":[${images},1,28,28],"datatype":"FP32","data":[${data}]}]}`,
  )
}

function repeatElement(element: string, count: number): string {
  return `${element},`.repeat(count).slice(0, -1)
}

/** Builds a valid request of just under `bytes` bytes. */
function buildImageRequest(bytes: number, pixel: string): Payload {
  const images = Math.floor((bytes - 100) / (PIXELS * (pixel.length + 1)))
  return { body: withData(images, repeatElement(pixel, images * PIXELS)) }
}

export const VALID_PAYLOAD: Payload = { body: withData(1, repeatElement('0', PIXELS)) }
const RAW = { 'Inference-Header-Content-Length': '0' }
const toGzipPayload = (body: string | Uint8Array): Payload => ({
  body: gzipSync(body),
  headers: { 'Content-Encoding': 'gzip' },
})

function requestCase(name: string, allowed: readonly string[], build: () => Payload, count = 1): Case {
  let payload: Payload | undefined
  const sendOne = async (port: number) => await send(port, (payload ??= build()))
  return {
    name,
    allowed,
    run: async (port) => await Promise.all(Array.from({ length: count }, async () => await sendOne(port))),
  }
}

/** Builds a case that stalls `count` connections, then sends one valid request and reports its outcome. */
function stallCase(name: string, count: number, parts: () => (string | Uint8Array)[]): Case {
  const run = async (port: number) => {
    const sockets = await stall(port, count, parts())
    await delay(200)
    const outcome = await send(port, VALID_PAYLOAD)
    for (const socket of sockets) socket.destroy()
    return [outcome]
  }
  return { name, allowed: ['200', '503'], run }
}

const endlessHeaders: Case = {
  name: 'headers that never end',
  allowed: ['closed'],
  isSlow: true,
  run: async (port) => {
    const [socket] = await stall(port, 1, ['POST /v2 HTTP/1.1\r\nHost: agent\r\n'])
    if (!socket) return []
    const trickle = setInterval(() => socket.write('A: b\r\n'), 1_000)
    const closed = once(socket, 'close').catch(() => undefined)
    const outcome = await Promise.race([
      closed.then(() => 'closed'),
      delay(25_000, 'open after 25 s', { ref: false }),
    ])
    clearInterval(trickle)
    socket.destroy()
    return [outcome]
  },
}

const nonFinite = () => Buffer.from(new Float32Array(PIXELS).fill(NaN).buffer)

function nonFiniteForJson(): Payload {
  const input = {
    name: 'pixels',
    shape: [1, 1, 28, 28],
    datatype: 'FP32',
    parameters: { binary_data_size: PIXELS * 4 },
  }
  const head = Buffer.from(JSON.stringify({ inputs: [input] }))
  return {
    body: Buffer.concat([head, nonFinite()]),
    headers: { 'Inference-Header-Content-Length': String(head.length) },
  }
}

const VALID = ['200', '503']
export const ANY_SIZE = ['200', '413', '503']
const INVALID = ['400', '413', '503']

export const CASES: readonly Case[] = [
  requestCase('16 MiB of JSON, pixels with four digits', VALID, () => buildImageRequest(16 * MIB, '0.1234')),
  ...[
    requestCase('8 MiB of JSON, pixels of one digit', VALID, () => buildImageRequest(8 * MIB, '0')),
    requestCase('16 MiB in binary', VALID, () => ({ body: Buffer.alloc(5_349 * PIXELS * 4), headers: RAW })),
  ].map((each) => ({ ...each, isAtLimit: true })),
  requestCase('16 MiB of JSON, pixels of one digit', ANY_SIZE, () => buildImageRequest(16 * MIB, '0')),
  requestCase('16 requests of 6 MB at once', VALID, () => buildImageRequest(6e6, '0'), 16),
  stallCase('10 aborted uploads', 10, () => [
    formatRequestHead(VALID_PAYLOAD.body.length),
    VALID_PAYLOAD.body.slice(0, 100),
  ]),
  stallCase('22 uploads that lack their last bytes', 22, () => [
    formatRequestHead(16 * MIB),
    Buffer.alloc(16 * MIB - 10, ' '),
  ]),
  stallCase('3,000 half-sent requests', 3_000, () => [
    formatRequestHead(VALID_PAYLOAD.body.length),
    VALID_PAYLOAD.body.slice(0, 100),
  ]),
  endlessHeaders,
  requestCase('a parameter nested 20,000 deep', ['400'], () => ({
    body: `{"inputs":[],"parameters":{"binary_data_output":${'['.repeat(20_000)}${']'.repeat(20_000)}}}`,
  })),
  requestCase('5 million empty objects, compressed', INVALID, () =>
    toGzipPayload(withData(1, repeatElement('{}', 5_592_000))),
  ),
  requestCase('a million empty inputs, compressed', INVALID, () =>
    toGzipPayload(`{"inputs":[${repeatElement('{}', 1e6)}]}`),
  ),
  requestCase('feedback of 5 million arrays, compressed', INVALID, () => ({
    ...toGzipPayload(`{"id":"a","outputs":[${repeatElement('[]', 5e6)}]}`),
    path: '/v2/models/city.digits/feedback',
  })),
  requestCase('inputs that are NaN', ['200', '400'], nonFiniteForJson, 10),
  requestCase('bodies that are not JSON', ['400'], () => ({ body: '{"inputs":[' }), 10),
]
