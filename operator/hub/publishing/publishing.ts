// The export queue of one model. Pending exports are persisted, so they survive a restart. A failed export is retried
// with exponential backoff until it succeeds or its destination is removed from the manifest.
import { join } from 'node:path'
import type { Logger } from 'pino'
import { z } from 'zod'
import { wakeAfter, type Clock } from '#federation/coordinator/clock.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plans.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { readRecord, writeRecord } from '#federation/coordinator/store/files.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { formatVersion } from '#federation/format-version.ts'
import type { PlaceState } from '#federation/wire/generated/tributary.ts'
import { fileContent, PublishError, type Publisher } from './copied.ts'

const Place = z.object({
  storageUri: z.string(),
  /** Versions still to be exported, oldest first. */
  pending: z.array(z.int()),
  /** The most recently exported version. */
  copied: z.object({ version: z.int(), manifest: z.string(), address: z.string() }).optional(),
})
type Place = z.infer<typeof Place>
const PublishingRecord = z.object({ formatVersion, places: z.array(Place) })

export interface PublishingContext {
  readonly blobs: BlobStore
  /** Undefined if the hub has no export credentials. */
  readonly publisher: Publisher | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** Notifies the operator. */
  readonly onChange: () => void
}

/** The part of Model that ExportQueue uses. */
export interface PublishedModel {
  readonly directory: string
  readonly plan: CheckedModelPlan
  readonly versions: readonly VersionRecord[]
  readonly deleted: AbortController
}

const FIRST_PAUSE_MS = 5_000
const LONGEST_PAUSE_MS = 600_000

export class Publishing {
  readonly #model: PublishedModel
  readonly #context: PublishingContext
  #places: readonly Place[]
  /** The last error of each pending export, by destination and version. */
  readonly #troubles = new Map<string, PublishError>()
  #isRunning = false
  #isNew = false
  #running: Promise<void> = Promise.resolve()
  #endPause = (): void => undefined

  private constructor(model: PublishedModel, context: PublishingContext, places: readonly Place[]) {
    this.#model = model
    this.#context = context
    this.#places = places
  }

  static async load(model: PublishedModel, context: PublishingContext): Promise<Publishing> {
    const record = await readRecord(fileOf(model), PublishingRecord)
    return new Publishing(model, context, record?.places ?? [])
  }

  /** Starts any pending exports. Call it after startup and whenever the plan may have changed. */
  poke(): void {
    const wanted = this.#wanted()
    const isNew = JSON.stringify(wanted) !== JSON.stringify(this.#places)
    if (isNew) {
      this.#isNew = true
      this.#endPause()
    }
    if (this.#isRunning || (!isNew && wanted.every(({ pending }) => pending.length === 0))) return
    this.#isRunning = true
    this.#running = this.#run()
  }

  /** Call after the model's `deleted` signal has aborted. */
  async stop(): Promise<void> {
    this.#endPause()
    await this.#running
  }

  get states(): PlaceState[] {
    return this.#wanted().map(({ storageUri, pending, copied }) => {
      const troubles = pending.flatMap((version) => this.#troubles.get(keyOf(storageUri, version)) ?? [])
      const { reason = '', message = '' } = troubles[0] ?? {}
      const { version = 0, address = '' } = copied ?? {}
      return { storageUri, version, address, next: pending[0] ?? 0, reason, message }
    })
  }

  /**
   * Returns the state of each destination in the plan, with the rolled-out version queued if it is not exported yet.
   */
  #wanted(): Place[] {
    const { storageUris = [], rolledOut = 0 } = this.#model.plan.publishing ?? {}
    const version = this.#model.versions.find((each) => each.version === rolledOut)
    return storageUris.map((storageUri) => {
      const place = this.#places.find((each) => each.storageUri === storageUri) ?? { storageUri, pending: [] }
      const { pending, copied } = place
      // Compare the manifest too: a key rotation re-signs it, and it must then be exported again.
      const isThere = copied?.version === version?.version && copied?.manifest === version?.manifest.digest
      if (!version || isThere || pending.includes(version.version)) return place
      return { ...place, pending: [...pending, version.version] }
    })
  }

  async #run(): Promise<void> {
    const { signal } = this.#model.deleted
    let pauseMs = FIRST_PAUSE_MS
    while (!signal.aborted) {
      this.#isNew = false
      const isDone = await this.#copyAll()
      if (this.#hasNews()) pauseMs = FIRST_PAUSE_MS
      else if (isDone) break
      else {
        await this.#pause(pauseMs)
        pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)
      }
    }
    this.#isRunning = false
  }

  #hasNews(): boolean {
    return this.#isNew
  }

  /** @returns true if no export is pending */
  async #copyAll(): Promise<boolean> {
    try {
      await this.#write(this.#wanted())
      for (const { storageUri, pending } of this.#places)
        for (const version of pending) await this.#copy(storageUri, version)
    } catch (error) {
      this.#context.logger.error({ err: error }, 'failed to persist export state')
      return false
    }
    return this.#places.every(({ pending }) => pending.length === 0)
  }

  async #copy(storageUri: string, number: number): Promise<void> {
    const { logger, onChange } = this.#context
    const version = this.#model.versions.find((each) => each.version === number)
    const isDeleted = (): boolean => this.#model.deleted.signal.aborted
    if (!version || isDeleted()) return
    const key = keyOf(storageUri, number)
    try {
      const address = await this.#publish(storageUri, version)
      this.#troubles.delete(key)
      const copied = { version: number, manifest: version.manifest.digest, address }
      await this.#write(
        this.#places.map((place) => {
          if (place.storageUri !== storageUri) return place
          return { storageUri, pending: place.pending.filter((each) => each !== number), copied }
        }),
      )
      logger.info({ address }, 'exported version')
      // A delayed older version replaces the newest in `copied`, so the newest must be queued again.
      this.poke()
    } catch (error) {
      if (isDeleted()) return
      const trouble = troubleOf(error)
      if (this.#troubles.get(key)?.message === trouble.message) return
      this.#troubles.set(key, trouble)
      logger.warn({ err: error, storageUri, version: number }, 'failed to export version; retrying')
    }
    onChange()
  }

  async #publish(storageUri: string, version: VersionRecord): Promise<string> {
    const { publisher, blobs } = this.#context
    if (!publisher) {
      const message = 'the hub has no credentials for registries or buckets'
      throw new PublishError('CredentialsMissing', message)
    }
    const { namespace, name } = this.#model.plan
    const { digest, size, manifest, createdMs } = version
    const copied = {
      ...{ namespace, name, version: version.version, createdMs },
      model: fileContent(blobs.path(digest), { digest, size }),
      manifest: fileContent(blobs.path(manifest.digest), manifest),
    }
    return publisher(storageUri, copied, this.#model.deleted.signal)
  }

  async #write(places: readonly Place[]): Promise<void> {
    if (JSON.stringify(places) !== JSON.stringify(this.#places))
      await writeRecord(fileOf(this.#model), { places })
    this.#places = places
  }

  async #pause(ms: number): Promise<void> {
    if (this.#isNew || this.#model.deleted.signal.aborted) return
    await new Promise<void>((resolve) => {
      const cancel = wakeAfter(this.#context.clock, ms, resolve)
      this.#endPause = () => {
        cancel()
        resolve()
      }
    })
  }
}

/**
 * Keeps the previous `rolledOut` if the new plan has none. In a large fleet some agent is always briefly behind, and
 * the plan would otherwise be rewritten each time.
 */
export function withLastRolledOut(plan: CheckedModelPlan, before: CheckedModelPlan): CheckedModelPlan {
  const { publishing } = plan
  if (publishing?.rolledOut !== 0 || !before.publishing) return plan
  return { ...plan, publishing: { ...publishing, rolledOut: before.publishing.rolledOut } }
}

function troubleOf(error: unknown): PublishError {
  if (error instanceof PublishError) return error
  const { message, code } = error as Partial<NodeJS.ErrnoException>
  // A connection that fails on several addresses throws an AggregateError with an empty message.
  return new PublishError('PublishFailed', [message, code, String(error)].find((text) => text) ?? '')
}

const keyOf = (storageUri: string, version: number): string => `${version} ${storageUri}`

function fileOf({ directory }: PublishedModel): string {
  return join(directory, 'publishing.json')
}
