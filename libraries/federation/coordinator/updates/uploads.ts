// HTTP handler for update uploads. Uploads are resumable, are checked while streaming to disk, and are acknowledged
// only once the bytes and the acceptance record are durable. One request at a time writes an update. A newer request
// preempts the older one, because a half-open connection would otherwise block its own retry.
import { constants } from 'node:fs'
import { open, type FileHandle } from 'node:fs/promises'
import type { UpdateCheck } from '#federation/aggregation/check-update.ts'
import type { Kernels } from '#kernels/kernels.ts'
import { receiveBody, type BodyEnd } from '#federation/wire/transfer/receive-body.ts'
import { syncOrTruncate } from '#util/files/durable.ts'
import { MAX_CHUNK_BYTES, UPLOAD_HEADERS } from '#federation/wire/protocol.ts'
import { IdleTimer } from '../server/blob-server.ts'
import { RequestError } from '../errors.ts'
import { requireMethod, type Exchange, type UpdateKey } from '../server/http.ts'
import type { HubMetrics } from '../server/metrics.ts'
import type { ReviewedIdentity } from '../server/identity.ts'
import { recordLateUpdates } from './accept-update.ts'
import type { Campaign, CampaignsByUid } from '../campaign/campaign.ts'
import { MEMBERS_COUNTED } from './accept-zone-sum.ts'
import { updateFilePath, dropUnaccepted } from '../campaign/update-files.ts'
import { withDiskSpace } from '../campaign/disk-reserve.ts'
import { SpoolFile } from './spool-file.ts'
import { makeDirectory, getFileSize } from '#util/files/records.ts'
import type { WallClock } from '#util/clock.ts'
import { DiskSpace, type DiskSpaceContext } from '../store/disk-space.ts'
import type { SpareFiles } from '../store/spare-files.ts'
import { PreemptiveLock } from './preemptive-lock.ts'
import { UploadCheckCache, type Content } from './check-cache.ts'
import { acceptSpooled, createCandidate, type Candidate, type Spooled } from './candidate.ts'
import { recordIfRejected } from './record-rejection.ts'
import { checkAlreadyAccepted } from './validate-upload.ts'
import { readUploadDigest, type TransferHeaders } from './upload-headers.ts'
import { getAccepted, resolveUploadTarget, type UploadTarget } from './upload-target.ts'

export interface UploadsContext {
  readonly campaigns: CampaignsByUid & { all(): readonly Campaign[] }
  readonly clock: WallClock
  readonly metrics: HubMetrics
  readonly idleMs: number
  readonly kernels: Kernels
  readonly spares: SpareFiles
  /** Counts the received bytes against the node that runs the sending pod. */
  readonly onTransfer?: (identity: ReviewedIdentity, bytes: number) => void
}

interface Upload extends Exchange {
  readonly identity: ReviewedIdentity
}

export class Uploads {
  readonly #context: UploadsContext
  readonly #lock = new PreemptiveLock()
  readonly #checks: UploadCheckCache
  readonly #diskSpace: DiskSpace

  constructor(context: UploadsContext) {
    this.#context = context
    this.#checks = new UploadCheckCache(context.kernels)
    const dropPartials: DiskSpaceContext['dropPartials'] = async (isIdle) => {
      const rounds = context.campaigns.all().flatMap((campaign) => [...campaign.rounds.values()])
      for (const round of rounds) await round.dropPartials(isIdle)
    }
    this.#diskSpace = new DiskSpace({ ...context, dropPartials })
  }

  async serve(exchange: Exchange, identity: ReviewedIdentity, key: UpdateKey): Promise<void> {
    const method = requireMethod(exchange, ['HEAD', 'PATCH'])
    const { headers } = exchange.request
    const target = await resolveUploadTarget(this.#context.campaigns.get(key.campaign), identity, {
      key,
      headers,
    })
    const upload = { ...exchange, identity }
    try {
      const outcome = await (method === 'HEAD' ? this.#head(upload, target) : this.#patch(upload, target))
      this.#context.metrics.uploadsEnded.inc({ outcome })
    } catch (error) {
      const outcome = error instanceof RequestError ? error.reason : 'Aborted'
      this.#context.metrics.uploadsEnded.inc({ outcome })
      if (method === 'PATCH') await recordIfRejected(target, headers[UPLOAD_HEADERS.digest], error)
      throw error
    }
  }

  /** Reports the resume offset. Ends any running upload of this update first, so the offset cannot be stale. */
  async #head({ request, response }: Exchange, target: UploadTarget): Promise<string> {
    const digest = readUploadDigest(request.headers)
    const path = updateFilePath(target.directory, digest)
    const { complete, offset } = await this.#lock.run(getLockKey(target), doNothing, async () => {
      const accepted = getAccepted(target)
      const complete = accepted?.digest === digest
      return { complete, offset: complete ? accepted.size : await durableSize(path) }
    })
    response.writeHead(200, {
      [UPLOAD_HEADERS.offset]: offset,
      ...(complete && { [UPLOAD_HEADERS.complete]: '?1' }),
      'cache-control': 'no-store',
    })
    response.end()
    return 'Asked'
  }

  async #patch(exchange: Upload, target: UploadTarget): Promise<string> {
    const candidate = createCandidate(target, exchange.request.headers)
    const { announced } = candidate
    if (await this.#isAccepted(target, announced)) return this.#acknowledge(exchange, announced)
    try {
      candidate.assertAcceptable()
      return await this.#receiveAndAccept(exchange, target, candidate)
    } catch (error) {
      // The controller will offer a new sum that omits the already accepted members, so this file is obsolete.
      const isOver =
        error instanceof RequestError && (error.kind === 'gone' || error.reason === MEMBERS_COUNTED)
      if (isOver) await this.#drop(target)
      throw error
    }
  }

  async #drop(target: UploadTarget): Promise<void> {
    const { campaign, round, participant, offered } = target
    // The cleanup after the merge has already run, so files that arrived later must be deleted here.
    const drop = async (): Promise<void> => dropUnaccepted(target.directory, getAccepted(target)?.digest)
    if (round.result ?? target.group) await this.#lock.run(getLockKey(target), doNothing, drop)
    const nodes = offered ? offered.members.map(({ node }) => node) : [participant]
    await recordLateUpdates(campaign, round, ...nodes)
  }

  #isAccepted(target: UploadTarget, { digest }: TransferHeaders): Promise<boolean> {
    return checkAlreadyAccepted(target, digest, this.#context.clock.now())
  }

  #receiveAndAccept(exchange: Upload, target: UploadTarget, candidate: Candidate): Promise<string> {
    const { clock, kernels } = this.#context
    const transfer = candidate.announced
    return this.#lock.run(
      getLockKey(target),
      () => exchange.request.destroy(new Error('preempted by a newer request')),
      async () => {
        if (await this.#isAccepted(target, transfer)) return this.#acknowledge(exchange, transfer)
        const spaceRequest = { ...transfer, path: updateFilePath(target.directory, transfer.digest) }
        // Hold the reservation during acceptance too, or the file could be evicted as a partial upload.
        const size = await withDiskSpace(this.#diskSpace, target.campaign, spaceRequest, async () => {
          const spooled = await this.#spool(exchange, target, transfer)
          if (spooled.check.size < transfer.length) this.#checks.put(spooled.path, spooled.check)
          else await acceptSpooled(candidate, spooled, { kernels, nowMs: () => clock.now() })
          return spooled.check.size
        })
        return size < transfer.length ? respondPartial(exchange, size) : this.#acknowledge(exchange, transfer)
      },
    )
  }

  /** Writes the request body to disk durably. */
  async #spool(upload: Upload, target: UploadTarget, transfer: TransferHeaders): Promise<Spooled> {
    await makeDirectory(target.directory)
    await dropUnaccepted(target.directory, transfer.digest)
    const path = updateFilePath(target.directory, transfer.digest)
    const whole = isSingleRequest(upload.request, transfer) ? transfer.length : undefined
    const file = await SpoolFile.open({ path, whole, spares: this.#context.spares })
    try {
      const { size, handle } = file
      if (transfer.offset !== size) throw offsetMismatchError(transfer.offset, size)
      const check = await this.#checks.take(path, handle, { size, codec: getCodecType(target) })
      const directorySynced = file.syncDirectory()
      directorySynced.catch(() => undefined)
      const room = Math.min(MAX_CHUNK_BYTES, transfer.length - size)
      const end = await this.#receive(upload, target, { file: handle, check, room })
      if (end !== 'whole') {
        await file.keepPartial(check.size)
        this.#checks.put(path, check)
        throw end === 'tooLong' ? bodyTooLargeError(room) : interruptedError()
      }
      await Promise.all([file.finish(check.size), directorySynced])
      return { path, check }
    } finally {
      await file.close()
    }
  }

  async #receive(
    { request, identity }: Upload,
    { campaign, group, participant, offered }: UploadTarget,
    target: { file: FileHandle; check: UpdateCheck; room: number },
  ): Promise<BodyEnd> {
    const idle = new IdleTimer(this.#context.idleMs, () => request.destroy(new Error('the upload stalled')))
    const senders = offered ? campaign.presence.controllers : campaign.presence
    const onBytes = (count: number): void => {
      idle.touch()
      // An upload proves that the sender is alive, even if it fills a slow link so that the gRPC stream times out.
      senders.recordContact(participant, this.#context.clock.now())
      group?.receivedMs.set(participant, this.#context.clock.now())
      this.#context.metrics.bytesReceived.inc(count)
      this.#context.onTransfer?.(identity, count)
    }
    try {
      return await receiveBody(request, { ...target, onBytes })
    } finally {
      idle.stop()
    }
  }

  #acknowledge({ request, response }: Exchange, { length }: TransferHeaders): string {
    request.resume()
    response.writeHead(201, { [UPLOAD_HEADERS.offset]: length, [UPLOAD_HEADERS.complete]: '?1' })
    response.end()
    return 'Accepted'
  }
}

function isSingleRequest({ headers }: Exchange['request'], { offset, length }: TransferHeaders): boolean {
  return offset === 0 && Number(headers['content-length']) === length
}

function getLockKey({ campaign, directory }: UploadTarget): string {
  return `${campaign.uid} ${directory}`
}

/** A sum of floats is always float32, whatever the upload codec. */
function getCodecType({ campaign, round, offered, group }: UploadTarget): Content {
  if (group) return 'Masked'
  if (round.attempt.sumLength !== undefined) return 'Int32'
  return offered ? 'Float32' : campaign.codec.type
}

/** A no-op stop callback for operations that are too short to be worth preempting. */
const doNothing = (): void => undefined

function respondPartial({ response }: Exchange, offset: number): string {
  response.writeHead(204, { [UPLOAD_HEADERS.offset]: offset })
  response.end()
  return 'Partial'
}

/** Fsyncs a partial upload and returns its size. */
async function durableSize(path: string): Promise<number> {
  const size = await getFileSize(path)
  if (size === undefined) return 0
  const file = await open(path, constants.O_RDWR)
  try {
    await syncOrTruncate(file)
  } finally {
    await file.close()
  }
  return size
}

function interruptedError(): RequestError {
  return new RequestError(
    'unavailable',
    'UploadInterrupted',
    'the connection closed before the body was complete',
  )
}

function bodyTooLargeError(room: number): RequestError {
  return new RequestError(
    'tooLarge',
    'BodyTooLarge',
    `the body is longer than the ${room} bytes allowed at this offset`,
  )
}

function offsetMismatchError(announced: number, size: number): RequestError {
  const headers = { [UPLOAD_HEADERS.offset]: String(size) }
  return new RequestError(
    'conflict',
    'OffsetMismatch',
    `the body starts at offset ${announced}; expected ${size}`,
    headers,
  )
}
