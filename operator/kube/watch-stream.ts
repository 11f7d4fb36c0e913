// Reads a watch response as newline-delimited JSON. `next` returns `undefined` at a normal end of stream and throws an
// ApiError on failure. The idle timer runs only inside `next`, so a slow reader does not trigger it.

import type { IncomingMessage } from 'node:http'
import { getErrorMessage } from '#util/errors.ts'
import { ApiError } from './errors.ts'
import { LineSplitter } from './line-splitter.ts'
import type { KubeObject } from './types.ts'

export interface WatchEvent<T extends KubeObject> {
  type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'
  object: T
}

export interface WatchStream<T extends KubeObject> {
  next(): Promise<WatchEvent<T> | undefined>
  close(): void
}

export interface WatchStreamOptions {
  idleTimeoutMs: number
  signal?: AbortSignal | undefined
  /** Default 8 MiB: etcd stores objects of up to 1.5 MiB, and their JSON is larger. */
  maxLineBytes?: number | undefined
}

const MAX_LINE_BYTES = 8 * 1024 * 1024
const EVENT_TYPES = new Set(['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK'])

export function openWatch<T extends KubeObject>(
  response: IncomingMessage,
  options: WatchStreamOptions,
): WatchStream<T> {
  const chunks = response[Symbol.asyncIterator]() as AsyncIterator<Buffer>
  const lines = new LineSplitter(options.maxLineBytes ?? MAX_LINE_BYTES)
  const close = (): void => {
    response.destroy()
  }
  return {
    close,
    async next() {
      try {
        for (;;) {
          const line = lines.shift()
          if (line !== undefined) return parseEvent<T>(line)
          const chunk = await nextChunk(chunks, response, options.idleTimeoutMs)
          if (!chunk) return undefined
          lines.push(chunk)
        }
      } catch (error) {
        close()
        throw watchError(error, options.signal)
      }
    },
  }
}

async function nextChunk(
  chunks: AsyncIterator<Buffer>,
  response: IncomingMessage,
  idleTimeoutMs: number,
): Promise<Buffer | undefined> {
  const timer = setTimeout(() => {
    const message = `no data for ${String(idleTimeoutMs)} ms`
    response.destroy(new ApiError({ status: 0, reason: 'Timeout', prefix: 'watch: ', message }))
  }, idleTimeoutMs)
  try {
    const result = await chunks.next()
    return result.done ? undefined : result.value
  } finally {
    clearTimeout(timer)
  }
}

function watchError(error: unknown, signal: AbortSignal | undefined): ApiError {
  if (signal?.aborted)
    return new ApiError({ status: 0, reason: 'Aborted', prefix: 'watch: ', message: 'aborted' })
  if (error instanceof ApiError) return error
  const message = getErrorMessage(error)
  return new ApiError({ status: 0, reason: 'ConnectionFailed', prefix: 'watch: ', message, cause: error })
}

function parseEvent<T extends KubeObject>(line: Buffer): WatchEvent<T> {
  const event = parseLine(line)
  if (event.type === 'ERROR') throw serverError(event.object)
  const { metadata } = event.object as Partial<KubeObject>
  // A watch resumes from the last resourceVersion, so an event without one forces a relist.
  if (!EVENT_TYPES.has(event.type) || !metadata?.resourceVersion)
    throw malformedError(`event of type "${event.type}"`)
  return event as WatchEvent<T>
}

function parseLine(line: Buffer): { type: string; object: object } {
  let value: unknown
  try {
    value = JSON.parse(line.toString('utf8'))
  } catch (error) {
    throw malformedError(getErrorMessage(error))
  }
  const event = value as { type?: unknown; object?: unknown } | null
  if (typeof event?.type !== 'string' || typeof event.object !== 'object' || event.object === null) {
    throw malformedError('event without type or object')
  }
  return { type: event.type.slice(0, 40), object: event.object }
}

function serverError(object: object): ApiError {
  const status = object as { code?: unknown; reason?: unknown; message?: unknown }
  const message = typeof status.message === 'string' ? status.message : 'ERROR event without a message'
  return new ApiError({
    status: typeof status.code === 'number' ? status.code : 0,
    reason: typeof status.reason === 'string' ? status.reason : 'WatchError',
    prefix: 'watch: ',
    message,
  })
}

function malformedError(what: string): ApiError {
  return new ApiError({
    status: 0,
    reason: 'MalformedResponse',
    prefix: 'watch: ',
    message: `malformed ${what}`,
  })
}
