// The versions of one model on their way to other servers. What is still to be copied is on the disk, so that a restart forgets none. What
// fails is tried again, after longer and longer pauses, until it succeeds or the manifest no longer names the place.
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
  /** Versions that are still to be copied, oldest first. */
  pending: z.array(z.int()),
  /** The last one that was. */
  copied: z.object({ version: z.int(), manifest: z.string(), address: z.string() }).optional(),
})
type Place = z.infer<typeof Place>
const PublishingRecord = z.object({ formatVersion, places: z.array(Place) })

export interface PublishingContext {
  readonly blobs: BlobStore
  /** Absent in a hub that was given no credentials. */
  readonly publisher: Publisher | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** The operator has to be told. */
  readonly onChange: () => void
}

/** What is asked of the model. */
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
  /** Why a version is not there yet, by place and version. */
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

  /** The plan may be new, or the process. */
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

  /** To be called when the model's signal has aborted. */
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

  /** What is known of the places that the plan names, and the version that was rolled out since. */
  #wanted(): Place[] {
    const { storageUris = [], rolledOut = 0 } = this.#model.plan.publishing ?? {}
    const version = this.#model.versions.find((each) => each.version === rolledOut)
    return storageUris.map((storageUri) => {
      const place = this.#places.find((each) => each.storageUri === storageUri) ?? { storageUri, pending: [] }
      const { pending, copied } = place
      // It is signed anew when the installation has another key.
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

  /** @returns whether nothing is left to do */
  async #copyAll(): Promise<boolean> {
    try {
      await this.#write(this.#wanted())
      for (const { storageUri, pending } of this.#places)
        for (const version of pending) await this.#copy(storageUri, version)
    } catch (error) {
      this.#context.logger.error({ err: error }, 'what is published cannot be written down')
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
      logger.info({ address }, 'version published')
      // An older version that comes late takes the place of the newest, which is then wanted again.
      this.poke()
    } catch (error) {
      if (isDeleted()) return
      const trouble = troubleOf(error)
      if (this.#troubles.get(key)?.message === trouble.message) return
      this.#troubles.set(key, trouble)
      logger.warn({ err: error, storageUri, version: number }, 'a version cannot be published yet')
    }
    onChange()
  }

  async #publish(storageUri: string, version: VersionRecord): Promise<string> {
    const { publisher, blobs } = this.#context
    if (!publisher) {
      const message = 'this hub was given no credentials for other servers'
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
 * The plan with the version that was rolled out last where there is none now. In a large fleet an agent is behind all the time, and the plan
 * would be written for each.
 */
export function withLastRolledOut(plan: CheckedModelPlan, before: CheckedModelPlan): CheckedModelPlan {
  const { publishing } = plan
  if (publishing?.rolledOut !== 0 || !before.publishing) return plan
  return { ...plan, publishing: { ...publishing, rolledOut: before.publishing.rolledOut } }
}

function troubleOf(error: unknown): PublishError {
  if (error instanceof PublishError) return error
  const { message, code } = error as Partial<NodeJS.ErrnoException>
  // Connections that fail on several addresses at once have no message.
  return new PublishError('PublishFailed', [message, code, String(error)].find((text) => text) ?? '')
}

const keyOf = (storageUri: string, version: number): string => `${version} ${storageUri}`

function fileOf({ directory }: PublishedModel): string {
  return join(directory, 'publishing.json')
}
