// Receives, decompresses and parses request bodies. Reserves memory before each stage. Throws only HttpError.
import type { Readable } from 'node:stream'
import { createGunzip, createInflate } from 'node:zlib'

import * as z from 'zod'

import { parseLenientJson } from '#data-readers/formats/json/parse.ts'
import { sniffFormat } from '#data-readers/media/sniff.ts'

import { HttpError } from './errors.ts'
import { type Exchange, warn } from './exchange.ts'
import { measureJson } from './json-size.ts'
import type { Reservation } from './request-budget.ts'

/** Generous: tensors have at most 16 dimensions. */
const MAX_DEPTH = 1024
export const EXAMPLE = '{"instances": [{"column": value, ...}]} for records, or {"inputs": [...]} for tensors'
const OPEN_BRACE = 0x7b
const EMPTY = Buffer.alloc(0)
const UTF8 = new TextDecoder()
const DECOMPRESSORS = { gzip: createGunzip, deflate: createInflate }
/** Content types that clients send with JSON bodies, including curl's default. */
const MAY_BE_JSON = /json|octet-stream|x-www-form-urlencoded|text\/plain/

export interface BodyLimits {
  /** Applies both before and after decompression. */
  readonly maximumBytes: number
  readonly memory: Reservation
}

export async function readBody(exchange: Exchange, limits: BodyLimits): Promise<Buffer> {
  const body = await receive(exchange, limits)
  const encoding = exchange.header('content-encoding')?.trim().toLowerCase() ?? ''
  if (encoding === 'identity' || encoding === '') return body
  if (findPlainJsonEnd(body) !== undefined) {
    warn(exchange, 'Content-Encoding was ignored: the body is plain JSON')
    return body
  }
  if (encoding !== 'gzip' && encoding !== 'deflate') {
    const message = `Content-Encoding ${encoding} is not supported; send gzip, deflate or none`
    throw new HttpError(415, message, { 'Accept-Encoding': 'gzip, deflate' })
  }
  const decompressor = DECOMPRESSORS[encoding]().end(body)
  try {
    return await readChunks(decompressor, limits, 'decompressed request body')
  } catch (error) {
    decompressor.destroy()
    if (error instanceof HttpError) throw error
    throw new HttpError(400, `the request body is not ${encoding}, although its Content-Encoding declares it`)
  }
}

async function receive(exchange: Exchange, { maximumBytes, memory }: BodyLimits): Promise<Buffer> {
  const declaredLength = Number(exchange.header('content-length') ?? NaN)
  if (declaredLength > maximumBytes) throw tooLarge('request body', maximumBytes)
  try {
    return await readChunks(
      exchange.body,
      { maximumBytes: declaredLength || maximumBytes, memory },
      'request body',
    )
  } catch (error) {
    if (error instanceof HttpError) throw error
    throw new HttpError(400, 'the upload was aborted before the request body was complete')
  }
}

/**
 * Uses events, which cost a fraction of an async iterator. A failure only pauses the stream: destroying it would close
 * the connection before the client receives the error.
 */
async function readChunks(stream: Readable, limits: BodyLimits, what: string): Promise<Buffer> {
  const body = new GrowingBody(limits, what)
  const { promise, resolve, reject } = Promise.withResolvers<undefined>()
  const onData = (chunk: Uint8Array) => {
    try {
      body.append(chunk)
    } catch (error) {
      stream.off('data', onData).pause()
      reject(error)
    }
  }
  const onClose = () => stream.readableEnded || reject(new Error('the stream closed before its end'))
  if (stream.destroyed) onClose()
  stream.on('data', onData).on('end', resolve).on('error', reject).on('close', onClose)
  try {
    await promise
    return body.bytes
  } finally {
    body.clear()
  }
}

/** Reserves memory as bytes arrive, ignoring the declared size. A single buffer keeps tiny chunks cheap. */
class GrowingBody {
  readonly #limits: BodyLimits
  readonly #what: string
  readonly #reservedBefore: number
  #buffer = EMPTY
  #length = 0

  constructor(limits: BodyLimits, what: string) {
    this.#limits = limits
    this.#what = what
    this.#reservedBefore = limits.memory.bytes
  }

  append(chunk: Uint8Array): void {
    const { maximumBytes, memory } = this.#limits
    const needed = this.#length + chunk.byteLength
    if (needed > maximumBytes) throw tooLarge(this.#what, maximumBytes)
    if (needed > this.#buffer.byteLength) {
      const size = Math.min(maximumBytes, Math.max(needed, 2 * this.#buffer.byteLength))
      memory.add(size)
      const larger = Buffer.allocUnsafe(size)
      this.#buffer.copy(larger, 0, 0, this.#length)
      this.#buffer = larger
      memory.shrinkTo(this.#reservedBefore + size)
    }
    this.#buffer.set(chunk, this.#length)
    this.#length = needed
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#length)
  }

  /** The stream's listeners would otherwise keep the bytes in memory after their reservation has ended. */
  clear(): void {
    this.#buffer = EMPTY
  }
}

function tooLarge(what: string, maximumBytes: number): HttpError {
  return new HttpError(413, `the ${what} is larger than ${maximumBytes} bytes`)
}

/** If the body is a plain JSON inference request with no binary data after it, returns the JSON's end offset. */
export function findPlainJsonEnd(body: Buffer): number | undefined {
  if (!/^\s*(\{|$)/.test(body.toString('utf8', 0, 64))) return undefined
  const { end, isClosed } = measureJson(body)
  const isPlain =
    isClosed &&
    body.subarray(end).every((byte) => byte <= 0x20) &&
    (body.includes('"inputs"') || body.includes('"instances"'))
  return isPlain ? end : undefined
}

/** Reserves memory for `copies` copies of the parsed value. */
export function reserveForJson(json: Uint8Array, memory: Reservation, copies = 1): void {
  const { depth, memoryBytes, heapBytes } = measureJson(json)
  if (depth > MAX_DEPTH)
    throw new HttpError(400, `the request body is nested ${depth} levels deep; expected at most ${MAX_DEPTH}`)
  memory.add(copies * memoryBytes, copies * heapBytes)
}

/** The caller must have reserved the memory. */
export function parseJson<Schema extends z.ZodType>(
  exchange: Exchange,
  json: Uint8Array,
  schema: Schema,
): z.output<Schema> {
  return validate(decodeJson(exchange, json), schema)
}

export function validate<Schema extends z.ZodType>(value: unknown, schema: Schema): z.output<Schema> {
  const result = schema.safeParse(value)
  if (result.success) return result.data
  const issue = result.error.issues[0]
  const field = issue?.path.length ? issue.path.join('.') : 'the request body'
  throw new HttpError(400, `${field}: ${issue?.message ?? 'malformed'}`)
}

/** The caller must have reserved the memory. */
export function decodeJson(exchange: Exchange, json: Uint8Array): unknown {
  const value = parseLenientJson(UTF8.decode(json))
  if (value !== undefined) return value
  const type = exchange.header('content-type')?.toLowerCase()
  const hint = explainFile(json)
  if (type === undefined || MAY_BE_JSON.test(type))
    throw new HttpError(400, `the request body is not JSON${hint}`)
  throw new HttpError(415, `Content-Type ${type} is not supported; send application/json${hint}`)
}

function explainFile(body: Uint8Array): string {
  const format = sniffFormat(body)
  if (!format) return body[0] === OPEN_BRACE || body.length === 0 ? '' : `, such as ${EXAMPLE}`
  return `; a ${format.name} file can be sent only to infer, for an EdgeModel with spec.inputs[0].${format.kind}`
}

/** Accepts any array without copying it, unlike z.array(). */
export const AnyArray = z.custom<unknown[]>(Array.isArray, 'expected an array')

/** Like z.array().max(), but checks the length first, so that a huge array cannot cause a million errors. */
export function boundedArray<Item extends z.ZodType>(
  item: Item,
  maximum: number,
): z.ZodType<z.output<Item>[]> {
  const short = AnyArray.refine(({ length }) => length <= maximum, `expected at most ${maximum} elements`)
  return short.pipe(z.array(item) as z.ZodType<z.output<Item>[], unknown[]>)
}
