// Parses and validates the headers of an upload before its body is read.
import type { IncomingHttpHeaders } from 'node:http'
import { isDigest } from '#util/digest.ts'
import { MAX_BLOB_BYTES, MAX_CHUNK_BYTES, UPLOAD_HEADERS } from '#federation/wire/protocol.ts'
import { MAX_METRIC, MAX_SAMPLES, MAX_STEPS } from './bounds.ts'
import { RequestError, type ErrorKind } from '../errors.ts'

/** Headers common to all uploads. */
export interface TransferHeaders {
  readonly offset: number
  readonly length: number
  readonly digest: string
  readonly parameters: string
}

/** The headers of a node's update. A zone sum has these statistics in its offer instead. */
export interface UpdateHeaders extends TransferHeaders {
  readonly samples: number
  readonly steps: number
  readonly loss: number
  readonly initialLoss?: number
}

export function readTransferHeaders(headers: IncomingHttpHeaders): TransferHeaders {
  const length = readInteger(headers, UPLOAD_HEADERS.length, { minimum: 1, maximum: Number.MAX_SAFE_INTEGER })
  if (length > MAX_BLOB_BYTES) {
    throw new RequestError(
      'tooLarge',
      'UpdateTooLarge',
      `the update has ${length} bytes; the maximum is ${MAX_BLOB_BYTES}`,
    )
  }
  const offset = readInteger(headers, UPLOAD_HEADERS.offset, { minimum: 0, maximum: length })
  const body = headers['content-length']
  const maxBytes = Math.min(MAX_CHUNK_BYTES, length - offset)
  if (body !== undefined && Number(body) > maxBytes) {
    throw new RequestError(
      'tooLarge',
      'BodyTooLarge',
      `the body has ${body} bytes; at most ${maxBytes} are allowed at this offset`,
    )
  }
  return {
    offset,
    length,
    digest: readUploadDigest(headers),
    parameters: readDigest(headers, UPLOAD_HEADERS.parameters),
  }
}

export function readUpdateHeaders(headers: IncomingHttpHeaders): UpdateHeaders {
  const initialLoss =
    headers[UPLOAD_HEADERS.initialLoss] === undefined
      ? {}
      : { initialLoss: readFiniteNumber(headers, UPLOAD_HEADERS.initialLoss) }
  return {
    ...readTransferHeaders(headers),
    samples: readInteger(headers, UPLOAD_HEADERS.samples, { minimum: 1, maximum: MAX_SAMPLES }, 'refused'),
    steps: readInteger(headers, UPLOAD_HEADERS.steps, { minimum: 1, maximum: MAX_STEPS }, 'refused'),
    loss: readFiniteNumber(headers, UPLOAD_HEADERS.loss),
    ...initialLoss,
  }
}

export function readUploadDigest(headers: IncomingHttpHeaders): string {
  return readDigest(headers, UPLOAD_HEADERS.digest)
}

/** Digest of the offer that lists a sum's members. Undefined for a node's own update. */
export function readOfferDigest(headers: IncomingHttpHeaders): string | undefined {
  return headers[UPLOAD_HEADERS.members] === undefined
    ? undefined
    : readDigest(headers, UPLOAD_HEADERS.members)
}

function readDigest(headers: IncomingHttpHeaders, name: string): string {
  const value = readHeader(headers, name)
  if (isDigest(value)) return value
  throw invalidHeaderError(name, value, 'sha256:<64 hex>')
}

function readInteger(
  headers: IncomingHttpHeaders,
  name: string,
  bounds: { minimum: number; maximum: number },
  kind: ErrorKind = 'invalid',
): number {
  const value = readHeader(headers, name)
  const number = /^[0-9]{1,16}$/.test(value) ? Number(value) : Number.NaN
  if (number >= bounds.minimum && number <= bounds.maximum) return number
  throw invalidHeaderError(name, value, `an integer from ${bounds.minimum} to ${bounds.maximum}`, kind)
}

function readFiniteNumber(headers: IncomingHttpHeaders, name: string): number {
  const value = readHeader(headers, name)
  const number = value.trim() === '' ? Number.NaN : Number(value)
  if (Math.abs(number) <= MAX_METRIC) return number
  throw invalidHeaderError(name, value, `a finite number of at most ±${MAX_METRIC}`, 'refused')
}

function readHeader(headers: IncomingHttpHeaders, name: string): string {
  const value = headers[name]
  return typeof value === 'string' ? value : ''
}

function invalidHeaderError(
  name: string,
  value: string,
  expected: string,
  kind: ErrorKind = 'invalid',
): RequestError {
  const reason = kind === 'refused' ? 'UpdateRefused' : 'HeaderInvalid'
  return new RequestError(kind, reason, `header ${name} is "${value.slice(0, 100)}"; expected ${expected}`)
}
