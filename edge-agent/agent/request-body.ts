// Receives, decompresses and parses request bodies. Each step reserves its memory first, and whatever goes wrong is the client's error.
import type { IncomingMessage } from 'node:http'
import { createGunzip, createInflate } from 'node:zlib'

import type { HttpBindings } from '@hono/node-server'
import type { Context } from 'hono'
import { z } from 'zod'

import { Refusal, warn } from './http-errors.ts'
import { measureJson } from './json-size.ts'
import type { Reservation } from './request-budget.ts'

/** Tensors have at most 16 dimensions. */
const MAXIMUM_DEPTH = 1024
const DECOMPRESSORS = { gzip: createGunzip, deflate: createInflate }
/** Types that clients put on JSON, curl's among them. */
const MAY_BE_JSON = /json|octet-stream|x-www-form-urlencoded|text\/plain/

export interface BodyLimits {
  /** Of the body, compressed or not. */
  readonly maximumBytes: number
  readonly memory: Reservation
}

/** Node.js's request and response; undefined where the application is called without a socket. */
export function bindingsOf(c: Context): HttpBindings | undefined {
  return c.env as HttpBindings | undefined
}

export async function readBody(c: Context, limits: BodyLimits): Promise<Buffer> {
  const body = await receive(c, limits)
  const encoding = c.req.header('Content-Encoding')?.trim().toLowerCase() ?? ''
  if (encoding === 'identity' || encoding === '') return body
  if (endOfPlainRequest(body) !== undefined) {
    warn(c, 'Content-Encoding was ignored: the body is plain JSON')
    return body
  }
  if (encoding !== 'gzip' && encoding !== 'deflate') {
    const message = `Content-Encoding ${encoding} is not understood; send gzip, deflate or none`
    throw new Refusal(415, message, { 'Accept-Encoding': 'gzip, deflate' })
  }
  try {
    return await gather(DECOMPRESSORS[encoding]().end(body), limits, 'unpacked request body')
  } catch (error) {
    if (error instanceof Refusal) throw error
    throw new Refusal(400, `the request body is not ${encoding}, as its Content-Encoding says`)
  }
}

async function receive(c: Context, { maximumBytes, memory }: BodyLimits): Promise<Buffer> {
  const announced = Number(c.req.header('Content-Length') ?? NaN)
  if (announced > maximumBytes) throw tooLarge('request body', maximumBytes)
  const incoming: IncomingMessage | undefined = bindingsOf(c)?.incoming
  // Destroying the stream would close the connection before the client has its error.
  const chunks = incoming?.iterator({ destroyOnReturn: false }) ?? c.req.raw.body
  if (!chunks) return Buffer.alloc(0)
  try {
    return await gather(chunks, { maximumBytes: announced || maximumBytes, memory }, 'request body')
  } catch (error) {
    if (error instanceof Refusal) throw error
    throw new Refusal(400, 'the upload was aborted before the request body was complete')
  }
}

/** Reserves as bytes arrive: a client that only announces a large body holds nothing. Copying bounds the cost of tiny chunks. */
async function gather(
  chunks: AsyncIterable<Uint8Array>,
  { maximumBytes, memory }: BodyLimits,
  what: string,
): Promise<Buffer> {
  const before = memory.bytes
  let buffer = Buffer.alloc(0)
  let length = 0
  for await (const chunk of chunks) {
    const needed = length + chunk.byteLength
    if (needed > maximumBytes) throw tooLarge(what, maximumBytes)
    if (needed > buffer.byteLength) {
      const size = Math.min(maximumBytes, Math.max(needed, 2 * buffer.byteLength))
      memory.add(size)
      const larger = Buffer.allocUnsafe(size)
      buffer.copy(larger, 0, 0, length)
      buffer = larger
      memory.shrinkTo(before + size)
    }
    buffer.set(chunk, length)
    length = needed
  }
  return buffer.subarray(0, length)
}

function tooLarge(what: string, maximumBytes: number): Refusal {
  return new Refusal(413, `the ${what} is larger than ${maximumBytes} bytes`)
}

/** Where the JSON ends, if the body is an inference request in JSON and nothing else. */
export function endOfPlainRequest(body: Buffer): number | undefined {
  if (!/^\s*(\{|$)/.test(body.toString('utf8', 0, 64))) return undefined
  const { end, isClosed } = measureJson(body)
  const isPlain = isClosed && body.subarray(end).every((byte) => byte <= 0x20) && body.includes('"inputs"')
  return isPlain ? end : undefined
}

/** @param copies how many times the parsed size the caller needs */
export function reserveForJson(json: Uint8Array, memory: Reservation, copies = 1): void {
  const { depth, memoryBytes, heapBytes } = measureJson(json)
  if (depth > MAXIMUM_DEPTH)
    throw new Refusal(
      400,
      `the request body is nested ${depth} levels deep; expected at most ${MAXIMUM_DEPTH}`,
    )
  memory.add(copies * memoryBytes, copies * heapBytes)
}

/** The caller has reserved the memory. */
export function parseJson<Schema extends z.ZodType>(
  c: Context,
  json: Uint8Array,
  schema: Schema,
): z.output<Schema> {
  const result = schema.safeParse(decodeJson(c, json))
  if (result.success) return result.data
  const issue = result.error.issues[0]
  throw new Refusal(400, `${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'malformed'}`)
}

function decodeJson(c: Context, json: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(json))
  } catch {
    const type = c.req.header('Content-Type')?.toLowerCase()
    if (type === undefined || MAY_BE_JSON.test(type)) throw new Refusal(400, 'the request body is not JSON')
    throw new Refusal(415, `Content-Type ${type} is not understood; send application/json`)
  }
}

/** Any array. Unlike z.array(), it is not copied. */
export const AnyArray = z.custom<unknown[]>(Array.isArray, 'expected an array')

/** Checks the length first: z.array().max() would make an issue for each of a million wrong elements. */
export function boundedArray<Item extends z.ZodType>(
  item: Item,
  maximum: number,
): z.ZodType<z.output<Item>[]> {
  const short = AnyArray.refine(({ length }) => length <= maximum, `expected at most ${maximum} elements`)
  return short.pipe(z.array(item) as z.ZodType<z.output<Item>[], unknown[]>)
}
