// Turns the files of a request into a model's input, in one thread for all models. That thread decodes one file at a
// time, after its header has passed the limits and its memory is reserved. It starts with the first file and is not
// tied to a model, because terminating a thread inside libvips could abort the process.
import type { Logger } from 'pino'

import { getErrorMessage } from '#util/errors.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { expectReply, type Failure, RequestWorker } from '#util/worker-requests.ts'
import type { AudioDescription } from '#training/data/media.ts'

import { HttpError } from '../http/errors.ts'
import type { Reservation } from '../http/request-budget.ts'
import type { TensorValue } from '#answers/tensors.ts'
import { getMaxSeconds, type MediaInput } from './media-input.ts'
import type { DecoderReply, DecoderRequest } from './messages.ts'

export interface DecoderOptions {
  /** For all files of a request, including the wait for those of other requests. */
  readonly timeoutMs: number
  readonly maximumPending: number
  /** A thread that spends this long on one file is replaced. */
  readonly stuckMs: number
  readonly log?: Pick<Logger, 'error'>
}

const DEFAULT_OPTIONS: DecoderOptions = { timeoutMs: 10_000, maximumPending: 64, stuckMs: 60_000 }

type DecoderWorker = RequestWorker<DecoderRequest, DecoderReply>

export interface DecodeOptions {
  /** Grows by the size of the returned tensor. */
  readonly memory: Reservation
  /** Aborting drops the files that are not decoded yet. */
  readonly signal?: AbortSignal
}

export interface DecodedFiles {
  readonly tensor: TensorValue
  /** Whether a recording was longer than the model's input. */
  readonly isCut: boolean
}

interface FileJob extends Required<DecodeOptions> {
  readonly input: MediaInput
  /** Names the file in errors. */
  readonly label: string
}

export class MediaDecoder {
  readonly #entry: URL
  readonly #options: DecoderOptions
  readonly #queue = new SerialQueue()
  #worker: DecoderWorker | undefined
  #hasStuckWorker = false
  #pending = 0

  /** `entry` must run decoder-thread.ts for the role `decoder`. */
  constructor(entry: URL, options: Partial<DecoderOptions> = {}) {
    this.#entry = entry
    this.#options = { ...DEFAULT_OPTIONS, ...options }
  }

  /** Throws HttpError if a file is at fault, or if the agent is overloaded. */
  async decode(
    files: readonly Uint8Array[],
    input: MediaInput,
    options: DecodeOptions,
  ): Promise<DecodedFiles> {
    const { maximumPending, timeoutMs } = this.#options
    if (this.#pending >= maximumPending)
      throw new HttpError(503, `${this.#pending} requests are already waiting for their files to be decoded`)
    const stop = new AbortController()
    const stopped = Promise.withResolvers<never>()
    const abort = (error: HttpError) => {
      stop.abort(error)
      stopped.reject(error)
    }
    const timeout = `decoding timed out after ${timeoutMs} ms; retry, or send fewer or smaller files`
    const timer = setTimeout(() => abort(new HttpError(503, timeout)), timeoutMs)
    const disconnect = () => abort(new HttpError(400, 'the client closed the connection'))
    options.signal?.addEventListener('abort', disconnect)
    if (options.signal?.aborted) disconnect()
    this.#pending += 1
    const job = { input, memory: options.memory, signal: stop.signal }
    // An abandoned request keeps its slot until its turn in the queue, because it holds its files until then.
    const decoding = this.#decodeAll(files, job).finally(() => (this.#pending -= 1))
    try {
      return await Promise.race([stopped.promise, decoding])
    } finally {
      clearTimeout(timer)
      options.signal?.removeEventListener('abort', disconnect)
    }
  }

  async close(): Promise<void> {
    await this.#queue.run(async () => await this.#worker?.terminate())
  }

  /** Queues one file at a time, so that a large batch does not hold up other requests. */
  async #decodeAll(files: readonly Uint8Array[], job: Omit<FileJob, 'label'>): Promise<DecodedFiles> {
    const { name, type, sampleShape } = job.input
    const size = sampleShape.reduce((product, axis) => product * axis, 1)
    const Values = type === 'uint8' ? Uint8Array : Float32Array
    job.memory.add(files.length * size * Values.BYTES_PER_ELEMENT)
    const data = new Values(files.length * size)
    let isCut = false
    for (const [index, file] of files.entries()) {
      const label = files.length === 1 ? `input ${name}` : `input ${name}, file ${index}`
      const decoded = await this.#queue.run(async () => await this.#decodeFile(file, { ...job, label }))
      data.set(decoded.values, index * size)
      isCut ||= decoded.isCut
    }
    return { tensor: { name, type, shape: [files.length, ...sampleShape], data }, isCut }
  }

  async #decodeFile(file: Uint8Array, job: FileJob) {
    const { input, memory, signal, label } = job
    const toError = (failure: Omit<Failure, 'kind'>) => toDecodeError(failure, label)
    signal.throwIfAborted()
    const { workingBytes, seconds } = expectReply(
      await this.#send('measure', file, input),
      'measured',
      toError,
    )
    // The request may have ended meanwhile, and nothing would release a reservation made now.
    signal.throwIfAborted()
    checkDuration(seconds, input.media.audio, label)
    const before = memory.bytes
    reserve(memory, workingBytes + file.byteLength, label)
    try {
      return expectReply(await this.#send('decode', file, input), 'decoded', toError)
    } finally {
      memory.shrinkTo(before)
    }
  }

  async #send(kind: DecoderRequest['kind'], bytes: Uint8Array, { media, type }: MediaInput) {
    // eslint-disable-next-line typescript/prefer-optional-chain -- with ?. the condition would be false without a worker
    if (!this.#worker || this.#worker.exitError) {
      this.#worker = new RequestWorker(this.#entry, {
        workerData: { role: 'decoder' },
        toCrashError: (error) => new Error(`the decoder thread failed: ${getErrorMessage(error)}`),
        toExitError: () => new Error('the decoder thread exited'),
      })
    }
    // Sending a view would clone the whole body.
    const file = new Uint8Array(bytes)
    const worker = this.#worker
    const reply = worker.request({ kind, media, type, file }, { transfer: [file.buffer] })
    const stuck = Promise.withResolvers<never>()
    const timer = setInterval(() => {
      if (this.#abandon(worker)) stuck.reject(new HttpError(503, 'the decoder is stuck on a file'))
    }, this.#options.stuckMs)
    try {
      return await Promise.race([reply, stuck.promise])
    } finally {
      clearInterval(timer)
    }
  }

  /** Lets the thread finish unobserved. At most one is abandoned, because it blocks a thread of libuv's small pool. */
  #abandon(worker: DecoderWorker): boolean {
    const { stuckMs, log } = this.#options
    if (this.#hasStuckWorker) {
      log?.error({ stuckMs }, 'a second decoder thread is stuck; if this persists, restart the agent')
      return false
    }
    log?.error({ stuckMs }, 'the decoder thread is stuck on a file; replacing it')
    this.#hasStuckWorker = true
    this.#worker = undefined
    worker.unref()
    const stop = async () => {
      await worker.idle()
      this.#hasStuckWorker = false
      await worker.terminate()
    }
    stop().catch(() => undefined)
    return true
  }
}

function toDecodeError({ message, reason }: Omit<Failure, 'kind'>, label: string): Error {
  if (reason === undefined) return new Error(`${label}: decoding failed: ${message}`)
  const status = reason === 'TooLarge' ? 413 : reason === 'UnsupportedFormat' ? 415 : 400
  return new HttpError(status, `${label}: ${message}`)
}

function checkDuration(
  seconds: number | undefined,
  audio: AudioDescription | undefined,
  label: string,
): void {
  if (!audio || seconds === undefined || seconds <= getMaxSeconds(audio)) return
  const limit = `the limit is ${getMaxSeconds(audio)} s, and the model takes ${audio.samples / audio.sampleRate} s`
  throw new HttpError(
    413,
    `${label}: the recording lasts ${seconds.toFixed(1)} s; ${limit}; send a part of it`,
  )
}

function reserve(memory: Reservation, bytes: number, label: string): void {
  try {
    memory.add(bytes)
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
    throw new HttpError(error.status, `${label}: no memory to decode a file of this size: ${error.message}`)
  }
}
