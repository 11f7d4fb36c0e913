// Receives pushed files in chunks, and imports each complete file in the background. Every request is idempotent: its
// response says which offset the hub expects, so the client continues after any failure by asking again.
import { copyFile, link, rm } from 'node:fs/promises'
import type { Logger } from 'pino'
import * as z from 'zod'
import { SCALINGS } from '#federation/artifact/untrained.ts'
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { freeBytes } from '#federation/coordinator/store/disk-space.ts'
import type { SubresourceRequest } from '#federation/wire/generated/tributary.ts'
import type { PushResult, PushState } from '#federation/wire/subresources.ts'
import type { WallClock } from '#util/clock.ts'
import { isDigest } from '#util/digest.ts'
import { temporaryPath } from '#util/files/records.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { formatMiB } from '#util/text/bytes.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'
import type { Models } from '../../models/models.ts'
import type { Model } from '../../models/stored-model.ts'
import { getHighestVersion } from '../../recovery/lost-versions.ts'
import { integer, parseParameters } from './parameters.ts'
import { getStableVersion } from './pull.ts'
import { Spool, SPOOL_LIMITS, type Upload } from './spool.ts'

/** How long a request waits for an import. It stays well below the API server's timeout. */
const POLL_MS = 5_000
const CLEANUP_INTERVAL_MS = 60_000

const Parameters = z.strictObject({
  digest: z.string().refine(isDigest, 'expected sha256: and 64 hexadecimal digits'),
  size: integer.pipe(z.int().min(1)),
  offset: integer.default(0),
  force: z.stringbool().default(false),
  scaling: z.enum(SCALINGS).optional(),
  /** Absent in the first request of a push. */
  after: integer.optional(),
})
type Parameters = z.output<typeof Parameters>

interface PushesContext {
  readonly blobs: BlobStore
  readonly models: Pick<Models, 'importVersion'>
  readonly clock: WallClock
  readonly logger: Logger
  readonly sweep: () => void
}

interface Import {
  readonly request: Pick<Parameters, 'force' | 'scaling'>
  /** Aborted once `ended` is set. */
  readonly running: AbortController
  ended?: { readonly atMs: number; readonly result?: PushResult; readonly error?: unknown }
}

export class Pushes {
  readonly #context: PushesContext
  readonly #spool: Spool
  readonly #queue = new SerialQueue()
  /** By the upload's path. An import stays after its end, so that a client that missed the result can ask again. */
  readonly #imports = new Map<string, Import>()
  readonly #tasks = new Set<Promise<void>>()
  readonly #stopped = new AbortController()
  #timer: NodeJS.Timeout | undefined

  constructor(root: string, context: PushesContext) {
    this.#context = context
    this.#spool = new Spool(root, { clock: context.clock, freeBytes })
  }

  async load(): Promise<void> {
    await this.#spool.load()
    const warn = (error: unknown): void =>
      this.#context.logger.warn({ err: error }, 'failed to delete abandoned pushes')
    this.#timer = setInterval(() => {
      this.#cleanUp().catch(warn)
    }, CLEANUP_INTERVAL_MS).unref()
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    this.#stopped.abort()
    await this.#queue.idle()
    await Promise.allSettled(this.#tasks)
  }

  async receive(model: Model, request: SubresourceRequest): Promise<PushState> {
    const parameters = parseParameters(Parameters, request.parameters)
    const { digest, size, after = getHighestVersion(model.known) } = parameters
    assertFits(parameters, request.body)
    const { namespace, uid } = model.plan
    const key = { namespace, modelUid: uid, user: request.user, digest, size }
    const path = this.#spool.getPath(key)
    const progress = await this.#queue.run(async (): Promise<Pick<PushState, 'received' | 'result'>> => {
      if (this.#stopped.signal.aborted)
        throw new RequestError('unavailable', 'HubUnavailable', 'the hub is stopping')
      if (this.#joinImport(path, parameters)) return { received: size }
      // The hub may have restarted between publishing and responding. With `force`, it would publish again.
      const published = findPushedVersion(model, digest, after)
      if (published) return { received: size, result: published }
      const upload = await this.#spool.open(key)
      if (parameters.offset === upload.received && request.body.byteLength > 0)
        await this.#spool.append(upload, request.body)
      if (upload.received === size) this.#startImport(model, upload, { ...parameters, user: request.user })
      return { received: upload.received }
    })
    return { uid, after, ...progress, result: progress.result ?? (await this.#waitForResult(path)) }
  }

  /** A new push, or one with another `force` or `scaling`, does not take the result of an earlier one. */
  #joinImport(path: string, { after, force, scaling }: Parameters): boolean {
    const known = this.#imports.get(path)
    const isOther = force !== known?.request.force || scaling !== known.request.scaling
    if (known?.ended && (after === undefined || isOther)) this.#imports.delete(path)
    else if (known && isOther)
      throw new RequestError('unavailable', 'TooManyPushes', 'an earlier push of this file is being checked')
    return this.#imports.has(path)
  }

  async #waitForResult(path: string): Promise<PushResult | undefined> {
    const known = this.#imports.get(path)
    if (!known) return undefined
    await sleepUnlessAborted(POLL_MS, known.running.signal)
    // eslint-disable-next-line typescript/prefer-optional-chain -- with ?. the condition would be false without an end
    if (!known.ended || known.ended.result) return known.ended?.result
    // The file is still in the spool, so the next request retries.
    if (this.#imports.get(path) === known) this.#imports.delete(path)
    throw known.ended.error
  }

  #startImport(model: Model, upload: Upload, request: Parameters & { readonly user: string }): void {
    const { clock, logger } = this.#context
    const started: Import = { request, running: new AbortController() }
    this.#imports.set(upload.path, started)
    upload.isBusy = true
    const run = async (): Promise<void> => {
      try {
        const result = await this.#import(model, upload, request).catch(toRejection)
        logger.info({ model: model.key, user: request.user, digest: request.digest, ...result }, 'push ended')
        await this.#queue.run(async () => this.#spool.remove(upload))
        started.ended = { atMs: clock.now(), result }
      } catch (error) {
        started.ended = { atMs: clock.now(), error }
      }
      upload.isBusy = false
      started.running.abort()
    }
    const task = run().finally(() => this.#tasks.delete(task))
    this.#tasks.add(task)
  }

  async #import(model: Model, upload: Upload, { digest, force, scaling }: Parameters): Promise<PushResult> {
    const { blobs, models, sweep } = this.#context
    // The spool keeps its file until the import has ended, in case the hub restarts.
    const path = temporaryPath(upload.path)
    let release = (): void => undefined
    try {
      await link(upload.path, path).catch(async () => copyFile(upload.path, path))
      const file = await blobs.hold(async () => {
        const blob = await blobs.put({ path, byteLength: upload.size })
        release = blobs.pin(blob)
        return blob
      })
      if (file.digest !== digest) {
        const detail = `the hub received ${file.digest} instead of ${digest}; push the file again`
        throw new ModelRejectedError('DigestMismatch', detail)
      }
      const request = {
        file,
        origin: { type: 'Push' as const },
        force,
        scaling,
        signal: this.#stopped.signal,
      }
      const { isNew, version } = await models.importVersion(model.plan.uid, request)
      return isNew
        ? { outcome: 'Published', version: version.version, warning: version.warning }
        : { outcome: 'Unchanged', version: version.version, warning: warnIfUnused(model, version.version) }
    } finally {
      release()
      await rm(path, { force: true })
      sweep()
    }
  }

  async #cleanUp(): Promise<void> {
    const { clock, logger } = this.#context
    for (const [path, { ended }] of this.#imports)
      if (ended && clock.now() - ended.atMs > SPOOL_LIMITS.expiryMs) this.#imports.delete(path)
    const count = await this.#queue.run(async () => this.#spool.removeExpired())
    if (count > 0) logger.info({ count }, 'deleted abandoned pushes')
  }
}

function assertFits({ size, offset }: Parameters, body: Uint8Array): void {
  if (size > DEFAULT_LIMITS.bytes) {
    const detail = `the file has ${formatMiB(size)} (${size} bytes); the limit is ${formatMiB(DEFAULT_LIMITS.bytes)}`
    throw new RequestError('tooLarge', 'ModelTooLarge', detail)
  }
  if (offset + body.byteLength > size) {
    const detail = `${body.byteLength} bytes at offset ${offset} exceed the size of ${size}`
    throw new RequestError('invalid', 'BadRequest', detail)
  }
}

function findPushedVersion({ lineage }: Model, digest: string, after: number): PushResult | undefined {
  const found = lineage.findLast(({ origin }) => origin?.type === 'Push' && origin.digest === digest)
  if (!found || found.version <= after) return undefined
  return { outcome: 'Published', version: found.version, warning: found.warning }
}

/** "Unchanged" alone would suggest that the nodes serve the file. */
function warnIfUnused(model: Model, version: number): string | undefined {
  const stable = getStableVersion(model)
  const isRejected = model.rollout?.state?.refused.includes(version) === true
  if (!isRejected && version >= stable) return undefined
  return `version ${version} was ${isRejected ? 'rejected by a rollout' : 'replaced'}; the stable version is ${stable}`
}

function toRejection(error: unknown): PushResult {
  if (!(error instanceof ModelRejectedError)) throw error
  return { outcome: 'Rejected', reason: error.reason, message: error.message }
}
