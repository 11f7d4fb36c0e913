// Reads frames from a camera over HTTP. A multipart response is an MJPEG stream; any other is a snapshot, and is polled.
// Logs and problems show only the server's origin, because path and query may contain credentials.
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'

import { Backoff } from '#util/backoff.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'

import type { Sensor } from '../../configuration.ts'
import { JpegScanner, isJpeg } from '../../frames/jpeg.ts'
import { describeFrameLimit, getFrameLimit } from '../../frames/settings.ts'
import { type ConnectionsOptions, toReconnectOptions } from '../options.ts'
import { ReconnectingClient, type ReconnectOptions } from '../reconnecting-client.ts'
import type { Secret } from '../secret.ts'
import type { SensorSink, Source } from '../source.ts'
import { CameraError, CameraHttpClient, LoginError, describeCameraError } from './http-client.ts'
import { MjpegParser } from './mjpeg.ts'
import type { CameraSettings } from './settings.ts'

export interface CameraContext extends ConnectionsOptions {
  readonly sink: Pick<SensorSink, 'take' | 'skip'>
  /** Unix milliseconds. */
  readonly now: () => number
}

interface CameraOptions extends ReconnectOptions, Pick<CameraContext, 'sink' | 'now'> {
  readonly url: string
  readonly timeoutSeconds: number
  /** Time between two snapshots. */
  readonly intervalMs: number
  readonly maxFrameBytes: number
}

/** A week. A timer fires at once if its delay exceeds 24 days. */
const MAX_INTERVAL_MS = 604_800_000
/** Cameras lock an account after a few failed logins, so rejected credentials are rarely sent again. */
const LOGIN_BACKOFF = { initialMs: 30_000, maximumMs: 600_000 }

export function watchCamera(sensor: Sensor, settings: CameraSettings, context: CameraContext): Source {
  const { node, sink, now, signal } = context
  const url = settings.address.replaceAll('{node}', node)
  const address = URL.parse(url)?.origin ?? 'camera'
  const connection = new CameraConnection({
    ...toReconnectOptions({ address, secret: settings.secret }, context),
    url,
    sink,
    now,
    timeoutSeconds: settings.timeoutSeconds,
    intervalMs: Math.min(MAX_INTERVAL_MS, 1000 / (sensor.frames?.perSecond ?? 1)),
    maxFrameBytes: getFrameLimit(sensor.maximumBytes),
  })
  // Rejects only when the signal aborts.
  connection.run(signal).catch(() => {})
  return connection
}

class CameraConnection extends ReconnectingClient<CameraOptions> {
  readonly #loginBackoff = new Backoff(this.options.random, LOGIN_BACKOFF)
  #isConnected = false
  #rejected: { readonly secret: string; readonly untilMs: number; readonly message: string } | undefined

  protected override async connectOnce(secret: Secret, signal: AbortSignal): Promise<string> {
    const rejected = this.#rejected
    const key = JSON.stringify(secret)
    if (rejected?.secret === key && performance.now() < rejected.untilMs) return rejected.message
    this.#isConnected = false
    try {
      using client = new CameraHttpClient(this.options.url, secret)
      while (!signal.aborted) {
        const dueMs = performance.now() + this.options.intervalMs
        await this.#readResponse(client, signal)
        await sleepUnlessAborted(Math.max(0, dueMs - performance.now()), signal)
      }
      return 'the collector stopped'
    } catch (error) {
      const message = describeCameraError(error)
      if (error instanceof LoginError)
        this.#rejected = { secret: key, untilMs: performance.now() + this.#loginBackoff.next(), message }
      return message
    }
  }

  /** The timeout is for frames, not for bytes, so it also ends a response that only trickles. */
  async #readResponse(client: CameraHttpClient, signal: AbortSignal): Promise<void> {
    const { timeoutSeconds } = this.options
    const controller = new AbortController()
    const abort = () => {
      controller.abort()
    }
    const timer = setTimeout(abort, timeoutSeconds * 1000)
    signal.addEventListener('abort', abort)
    try {
      const response = await client.get(controller.signal)
      if (await isMultipart(response, controller.signal)) await this.#readStream(response, timer)
      else await this.#readSnapshot(response)
    } catch (error) {
      if (!controller.signal.aborted) throw error
      throw new CameraError(
        `sent no JPEG frame for ${timeoutSeconds} s: check the camera, or raise camera.timeoutSeconds`,
      )
    } finally {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
    }
  }

  async #readSnapshot(response: IncomingMessage): Promise<void> {
    const { maxFrameBytes, sink } = this.options
    const body = await readImage(response, maxFrameBytes)
    if (isJpeg(body)) {
      this.#noteFrame()
      this.#deliver(body)
      return
    }
    const detail = 'response is neither a JPEG nor an MJPEG stream: check the path and the login'
    sink.skip('notJpeg', detail)
    throw new CameraError(detail)
  }

  /** Returns if the stream ends after a frame, because some cameras limit its duration. */
  async #readStream(response: IncomingMessage, timer: NodeJS.Timeout): Promise<void> {
    const { maxFrameBytes, sink } = this.options
    const details = {
      brokenFrame: 'frame is an incomplete JPEG',
      tooLarge: describeFrameLimit(maxFrameBytes),
    }
    let frames = 0
    const keepAlive = () => {
      frames += 1
      timer.refresh()
      this.#noteFrame()
    }
    const parser = new MjpegParser(maxFrameBytes, {
      onFrame: (frame) => {
        keepAlive()
        this.#deliver(frame)
      },
      onSkip: (reason) => {
        if (reason === 'tooLarge') keepAlive()
        sink.skip(reason, details[reason])
      },
    })
    for await (const chunk of response as AsyncIterable<Buffer>) parser.push(chunk)
    if (frames === 0) throw new CameraError('ended the stream before its first JPEG frame')
  }

  /** A frame that is too large also proves that the connection and the login work. */
  #noteFrame(): void {
    if (!this.#isConnected) this.markConnected()
    this.#isConnected = true
    this.#loginBackoff.reset()
  }

  #deliver(payload: Buffer): void {
    this.options.sink.take({ topic: '', payload, arrivedMs: this.options.now() })
  }
}

/** Also looks at the first byte, because FFmpeg serves its stream as application/octet-stream. */
async function isMultipart(response: IncomingMessage, signal: AbortSignal): Promise<boolean> {
  if (/^multipart\//i.test(response.headers['content-type'] ?? '')) return true
  if (!response.complete) await once(response, 'readable', { signal })
  const start = response.read() as Buffer | null
  if (!start) return false
  response.unshift(start)
  return /^\s*-/.test(start.toString('latin1', 0, 8))
}

/** Stops at the end of a JPEG. Some cameras keep the response open, and the frame would be old by the timeout. */
async function readImage(response: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const scanner = new JpegScanner()
  let buffer = Buffer.alloc(0)
  let length = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if (length + chunk.length > buffer.length) buffer = Buffer.concat([buffer], 2 * (length + chunk.length))
    length += chunk.copy(buffer, length)
    // Reading a complete response to its end keeps the connection.
    const isDone = !response.complete && scanner.advance(buffer.subarray(0, length)) === 'complete'
    if (isDone || length > maxBytes) break
  }
  return buffer.subarray(0, length)
}
