// The export queue of one model. Pending exports are persisted, so they survive a restart. A failed export is retried
// with exponential backoff until it succeeds or its destination is removed from the manifest.
import { join } from 'node:path'
import type { Logger } from 'pino'
import { z } from 'zod'
import { wakeAfter, type WallClock } from '#lib/clock.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { readRecord, writeRecord } from '#lib/files/records.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { formatVersion } from '#lib/files/format-version.ts'
import type { PlaceState } from '#federation/wire/generated/tributary.ts'
import { fileContent, ExportError, type Exporter } from './exported-version.ts'

const Destination = z.object({
  storageUri: z.string(),
  /** Versions still to be exported, oldest first. */
  pending: z.array(z.int()),
  /** The most recently exported version. */
  copied: z.object({ version: z.int(), manifest: z.string(), address: z.string() }).optional(),
})
type Destination = z.infer<typeof Destination>
const ExportRecord = z.object({ formatVersion, places: z.array(Destination) })

export interface ExportContext {
  readonly blobs: BlobStore
  /** Undefined if the hub has no export credentials. */
  readonly exporter: Exporter | undefined
  readonly clock: WallClock
  readonly logger: Logger
  /** Notifies the operator. */
  readonly onChange: () => void
}

export interface ExportedModel {
  readonly directory: string
  readonly plan: CheckedModelPlan
  readonly versions: readonly VersionRecord[]
  readonly deleted: AbortController
}

const FIRST_RETRY_MS = 5_000
const MAX_RETRY_MS = 600_000

export class ExportQueue {
  readonly #model: ExportedModel
  readonly #context: ExportContext
  #destinations: readonly Destination[]
  /** The last error of each pending export, by destination and version. */
  readonly #errors = new Map<string, ExportError>()
  #isRunning = false
  #isDirty = false
  #running: Promise<void> = Promise.resolve()
  #cancelBackoff = (): void => undefined

  private constructor(model: ExportedModel, context: ExportContext, places: readonly Destination[]) {
    this.#model = model
    this.#context = context
    this.#destinations = places
  }

  static async load(model: ExportedModel, context: ExportContext): Promise<ExportQueue> {
    const record = await readRecord(recordPath(model), ExportRecord)
    return new ExportQueue(model, context, record?.places ?? [])
  }

  /** Starts any pending exports. Call it after startup and whenever the plan may have changed. */
  poke(): void {
    const desired = this.#getDesired()
    const hasChanged = JSON.stringify(desired) !== JSON.stringify(this.#destinations)
    if (hasChanged) {
      this.#isDirty = true
      this.#cancelBackoff()
    }
    if (this.#isRunning || (!hasChanged && desired.every(({ pending }) => pending.length === 0))) return
    this.#isRunning = true
    this.#running = this.#run()
  }

  /** Call after the model's `deleted` signal has aborted. */
  async stop(): Promise<void> {
    this.#cancelBackoff()
    await this.#running
  }

  get states(): PlaceState[] {
    return this.#getDesired().map(({ storageUri, pending, copied }) => {
      const errors = pending.flatMap((version) => this.#errors.get(toKey(storageUri, version)) ?? [])
      const { reason = '', message = '' } = errors[0] ?? {}
      const { version = 0, address = '' } = copied ?? {}
      return { storageUri, version, address, next: pending[0] ?? 0, reason, message }
    })
  }

  /** Returns the plan's destinations. Queues the rolled-out version for each destination that lacks it. */
  #getDesired(): Destination[] {
    const { storageUris = [], rolledOut = 0 } = this.#model.plan.publishing ?? {}
    const version = this.#model.versions.find((each) => each.version === rolledOut)
    return storageUris.map((storageUri) => {
      const destination = this.#destinations.find((each) => each.storageUri === storageUri) ?? {
        storageUri,
        pending: [],
      }
      const { pending, copied } = destination
      // Compare the manifest too. A key rotation re-signs the manifest, so the version must be exported again.
      const isExported = copied?.version === version?.version && copied?.manifest === version?.manifest.digest
      if (!version || isExported || pending.includes(version.version)) return destination
      return { ...destination, pending: [...pending, version.version] }
    })
  }

  async #run(): Promise<void> {
    const { signal } = this.#model.deleted
    let retryMs = FIRST_RETRY_MS
    while (!signal.aborted) {
      this.#isDirty = false
      const isDone = await this.#exportAll()
      if (this.#hasChanges()) retryMs = FIRST_RETRY_MS
      else if (isDone) break
      else {
        await this.#backOff(retryMs)
        retryMs = Math.min(2 * retryMs, MAX_RETRY_MS)
      }
    }
    this.#isRunning = false
  }

  #hasChanges(): boolean {
    return this.#isDirty
  }

  /** Returns true if no export remains pending. */
  async #exportAll(): Promise<boolean> {
    try {
      await this.#save(this.#getDesired())
      for (const { storageUri, pending } of this.#destinations)
        for (const version of pending) await this.#exportVersion(storageUri, version)
    } catch (error) {
      this.#context.logger.error({ err: error }, 'failed to persist export state')
      return false
    }
    return this.#destinations.every(({ pending }) => pending.length === 0)
  }

  async #exportVersion(storageUri: string, number: number): Promise<void> {
    const { logger, onChange } = this.#context
    const version = this.#model.versions.find((each) => each.version === number)
    const isDeleted = (): boolean => this.#model.deleted.signal.aborted
    if (!version || isDeleted()) return
    const key = toKey(storageUri, number)
    try {
      const address = await this.#upload(storageUri, version)
      this.#errors.delete(key)
      const copied = { version: number, manifest: version.manifest.digest, address }
      await this.#save(
        this.#destinations.map((destination) => {
          if (destination.storageUri !== storageUri) return destination
          return { storageUri, pending: destination.pending.filter((each) => each !== number), copied }
        }),
      )
      logger.info({ address }, 'exported version')
      // A late export of an older version overwrites `copied`, so the newest version must be queued again.
      this.poke()
    } catch (error) {
      if (isDeleted()) return
      const exportError = toExportError(error)
      if (this.#errors.get(key)?.message === exportError.message) return
      this.#errors.set(key, exportError)
      logger.warn({ err: error, storageUri, version: number }, 'failed to export version; retrying')
    }
    onChange()
  }

  async #upload(storageUri: string, version: VersionRecord): Promise<string> {
    const { exporter, blobs } = this.#context
    if (!exporter) {
      const message = 'the hub has no credentials for registries or buckets'
      throw new ExportError('CredentialsMissing', message)
    }
    const { namespace, name } = this.#model.plan
    const { digest, size, manifest, createdMs, format } = version
    const copied = {
      ...{ namespace, name, version: version.version, createdMs, format },
      model: fileContent(blobs.path(digest), { digest, size }),
      manifest: fileContent(blobs.path(manifest.digest), manifest),
    }
    return exporter(storageUri, copied, this.#model.deleted.signal)
  }

  async #save(places: readonly Destination[]): Promise<void> {
    if (JSON.stringify(places) !== JSON.stringify(this.#destinations))
      await writeRecord(recordPath(this.#model), { places })
    this.#destinations = places
  }

  async #backOff(ms: number): Promise<void> {
    if (this.#isDirty || this.#model.deleted.signal.aborted) return
    await new Promise<void>((resolve) => {
      const cancel = wakeAfter(this.#context.clock, ms, resolve)
      this.#cancelBackoff = () => {
        cancel()
        resolve()
      }
    })
  }
}

/**
 * Keeps the previous `rolledOut` if the new plan has none. In a large fleet, some agent is always briefly out of date.
 * Without this rule, the plan would be rewritten each time an agent lags.
 */
export function withLastRolledOut(plan: CheckedModelPlan, before: CheckedModelPlan): CheckedModelPlan {
  const { publishing } = plan
  if (publishing?.rolledOut !== 0 || !before.publishing) return plan
  return { ...plan, publishing: { ...publishing, rolledOut: before.publishing.rolledOut } }
}

function toExportError(error: unknown): ExportError {
  if (error instanceof ExportError) return error
  const { message, code } = error as Partial<NodeJS.ErrnoException>
  // A connection that fails on several addresses throws an AggregateError with an empty message.
  return new ExportError('PublishFailed', [message, code, String(error)].find((text) => text) ?? '')
}

const toKey = (storageUri: string, version: number): string => `${version} ${storageUri}`

function recordPath({ directory }: ExportedModel): string {
  return join(directory, 'publishing.json')
}
