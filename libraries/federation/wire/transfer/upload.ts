// Resumable upload of an update. Retries from the hub's persisted offset until the hub returns a final outcome:
// accepted (durably), late or rejected. There is no retry limit; the caller sets the deadline through the signal.
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { open } from 'node:fs/promises'
import type { Writable } from 'node:stream'

import { Backoff, type BackoffOptions } from '#util/backoff.ts'
import { retry } from '#util/retry.ts'
import { sleep } from '#util/sleep.ts'
import { type MinThroughput, type Sender, byteCountHeader, readProblem } from './http.ts'
import { MAX_BLOB_BYTES, MAX_CHUNK_BYTES, UPLOAD_HEADERS, updatePath } from '../protocol.ts'
import { toRetryableError, pushbackMs } from '../pushback.ts'
import { sendFile } from './send-file.ts'

interface UpdateFile {
  readonly campaign: string
  readonly round: number
  readonly participant: string
  readonly path: string
  /** In bytes. */
  readonly size: number
  readonly digest: string
  /** Digest of the global parameters that training started from. */
  readonly parameters: string
  /** Set this on the first attempt to skip the HEAD request that queries the resume offset. */
  readonly neverSent?: boolean
}

export interface Update extends UpdateFile {
  readonly samples: number
  readonly steps: number
  readonly loss: number
  /** Set if the strategy needs it. */
  readonly initialLoss?: number | undefined
}

/** A zone's partial sum, uploaded under the zone's name. */
export interface IntermediateUpdate extends UpdateFile {
  /** Digest of the offer that lists the member updates and their sample counts. */
  readonly members: string
}

/** A node's update under the masks of a group. Acceptance means that it is stored; it counts with the group's sum. */
interface MaskedUpdate extends UpdateFile {
  /** The group's id. */
  readonly group: string
}

type AnyUpdate = Update | IntermediateUpdate | MaskedUpdate

export type UploadOutcome =
  | { readonly kind: 'accepted' }
  | { readonly kind: 'late'; readonly detail: string }
  | { readonly kind: 'refused'; readonly reason: string; readonly detail: string }

export interface UploadOptions {
  readonly http: Sender
  readonly signal: AbortSignal
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Called before each backoff delay. */
  readonly onRetry?: (error: Error, waitMs: number) => void
  /** Maximum body size per request. */
  readonly chunkBytes?: number
  readonly backoff?: BackoffOptions | undefined
  readonly pace?: MinThroughput
}

/** The result of one request: a final outcome, or the number of bytes that the hub has persisted. */
type Step = { readonly outcome: UploadOutcome } | { readonly offset: number }

export async function uploadUpdate(update: AnyUpdate, options: UploadOptions): Promise<UploadOutcome> {
  const backoff = new Backoff(options.random, options.backoff)
  let furthest = 0
  const onOffset = (offset: number) => {
    if (offset > furthest) backoff.reset()
    furthest = Math.max(furthest, offset)
  }
  let start: Step | undefined = update.neverSent === true ? { offset: 0 } : undefined
  const attempt = async () => {
    const step = start ?? (await queryOffset(update, options))
    start = undefined
    return await sendRest(step, update, options, onOffset)
  }
  return await retryUntilAborted(attempt, options, backoff)
}

/** Identifies an update by its idempotency key and digest. */
export type UpdateId = Pick<Update, 'campaign' | 'round' | 'participant' | 'digest'> &
  Partial<Pick<IntermediateUpdate, 'members'> & Pick<MaskedUpdate, 'group'>>

/** Asks whether the hub has accepted exactly this update, and retries until the hub responds. */
export async function isAccepted(update: UpdateId, options: UploadOptions): Promise<boolean> {
  const backoff = new Backoff(options.random, options.backoff)
  return await retryUntilAborted(
    async () => 'outcome' in (await queryOffset(update, options)),
    options,
    backoff,
  )
}

async function retryUntilAborted<Answer>(
  attempt: () => Promise<Answer>,
  options: UploadOptions,
  backoff: Backoff,
): Promise<Answer> {
  return await retry(attempt, async (error) => {
    options.signal.throwIfAborted()
    if (!(error instanceof Error)) throw error
    const waitMs = backoff.next(pushbackMs(error))
    options.onRetry?.(error, waitMs)
    await sleep(waitMs, options.signal)
  })
}

/** One attempt: uploads from the hub's offset until there is an outcome. */
async function sendRest(
  start: Step,
  update: AnyUpdate,
  options: UploadOptions,
  onOffset: (offset: number) => void,
): Promise<UploadOutcome> {
  let step = start
  while ('offset' in step) {
    onOffset(step.offset)
    step = await sendFrom(step.offset, update, options)
  }
  return step.outcome
}

async function queryOffset(update: UpdateId & { size?: number }, options: UploadOptions): Promise<Step> {
  const response = await options.http.send({
    method: 'HEAD',
    path: toPath(update),
    headers: {
      [UPLOAD_HEADERS.digest]: update.digest,
      ...(update.members !== undefined && { [UPLOAD_HEADERS.members]: update.members }),
    },
    signal: options.signal,
    ...(options.pace && { pace: options.pace }),
  })
  response.resume()
  if (response.statusCode === 200) {
    return isComplete(response.headers) ? ACCEPTED : { offset: offsetHeader(response.headers, update) }
  }
  // A HEAD response has no body to explain the error, so send a PATCH to get the reason.
  if (isFinalStatus(response.statusCode ?? 0)) return { offset: 0 }
  throw toRetryableError(
    `failed to query the upload offset: the hub answered ${response.statusCode ?? 0}`,
    response,
  )
}

async function sendFrom(offset: number, update: AnyUpdate, options: UploadOptions): Promise<Step> {
  const length = Math.min(options.chunkBytes ?? MAX_CHUNK_BYTES, update.size - offset)
  const range = { start: offset, end: offset + length }
  const response = await options.http.send({
    method: 'PATCH',
    path: toPath(update),
    headers: {
      ...updateHeaders(update),
      [UPLOAD_HEADERS.offset]: String(offset),
      'content-length': String(length),
    },
    ...(length > 0 && {
      body: async (outgoing: Writable, pacer) => {
        await using file = await open(update.path)
        await sendFile(file, range, outgoing, { pacer })
      },
    }),
    signal: options.signal,
    ...(options.pace && { pace: options.pace }),
  })
  return await parseResponse(response, update, offset)
}

function updateHeaders(update: AnyUpdate): Record<string, string> {
  return {
    [UPLOAD_HEADERS.length]: String(update.size),
    [UPLOAD_HEADERS.digest]: update.digest,
    [UPLOAD_HEADERS.parameters]: update.parameters,
    ...contentHeaders(update),
    'content-type': 'application/octet-stream',
  }
}

function contentHeaders(update: AnyUpdate): Record<string, string> {
  if ('group' in update) return {}
  return 'members' in update ? { [UPLOAD_HEADERS.members]: update.members } : trainingHeaders(update)
}

function trainingHeaders({ samples, steps, loss, initialLoss }: Update): Record<string, string> {
  return {
    [UPLOAD_HEADERS.samples]: String(samples),
    [UPLOAD_HEADERS.steps]: String(steps),
    [UPLOAD_HEADERS.loss]: String(loss),
    ...(initialLoss !== undefined && { [UPLOAD_HEADERS.initialLoss]: String(initialLoss) }),
  }
}

async function parseResponse(response: IncomingMessage, update: AnyUpdate, sentFrom: number): Promise<Step> {
  const status = response.statusCode ?? 0
  if (status === 201 || status === 204) {
    response.resume()
    return isComplete(response.headers) ? ACCEPTED : nextOffset(response.headers, update, sentFrom)
  }
  const { title, detail } = await readProblem(response)
  if (status === 409 && title === 'OffsetMismatch') return nextOffset(response.headers, update, sentFrom)
  if (status === 410) return { outcome: { kind: 'late', detail } }
  if (isFinalStatus(status)) return { outcome: { kind: 'refused', reason: title, detail } }
  throw toRetryableError(
    `failed to upload the update from byte ${sentFrom}: the hub answered ${status} ${title}: ${detail}`,
    response,
  )
}

/** Throws if the offset did not advance, so that the caller backs off instead of busy-looping. */
function nextOffset(headers: IncomingHttpHeaders, update: AnyUpdate, sentFrom: number): Step {
  const offset = offsetHeader(headers, update)
  if (offset <= sentFrom) throw new Error(`the upload made no progress: the hub is at byte ${offset}`)
  return { offset }
}

function offsetHeader(headers: IncomingHttpHeaders, { size = MAX_BLOB_BYTES }: { size?: number }): number {
  const offset = byteCountHeader(headers, UPLOAD_HEADERS.offset)
  if (offset !== undefined && offset <= size) return offset
  const got = String(headers[UPLOAD_HEADERS.offset])
  throw new Error(`the hub's ${UPLOAD_HEADERS.offset} is ${got}, expected 0 to ${size}`)
}

function isComplete(headers: IncomingHttpHeaders): boolean {
  return headers[UPLOAD_HEADERS.complete] === '?1'
}

/** 4xx statuses are final, except for the retryable ones: token rotation, timeout, overload. */
function isFinalStatus(status: number): boolean {
  return status >= 400 && status < 500 && ![401, 408, 425, 429].includes(status)
}

function toPath(update: UpdateId): string {
  return updatePath(update.campaign, update.round, update.participant, update.group)
}

const ACCEPTED: Step = { outcome: { kind: 'accepted' } }
