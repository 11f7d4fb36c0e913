// The export queue of one model. Pending exports are persisted, so they survive a restart. A failed export is retried
// with exponential backoff until it succeeds or its destination is removed from the manifest. Each destination's pointer
// follows the current version once that version is there.
import type { Logger } from 'pino'
import { resolveLive } from '#util/live.ts'
import { listTrustedKeys, type SigningKeys } from '../models/signing-keys.ts'
import { wakeAfter, type WallClock } from '#util/clock.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { PlaceState } from '#federation/wire/generated/tributary.ts'
import { findCurrentVersion, type RolledOutModel } from './current-version.ts'
import { type DestinationRecord, readDestinations, writeDestinations } from './export-record.ts'
import { ExportError, type Exporter, toExportedVersion, toExportError } from './exported-version.ts'

export interface ExportContext extends SigningKeys {
  readonly blobs: BlobStore
  /** Undefined if the hub has no export credentials. */
  readonly exporter?: Exporter | undefined
  readonly clock: WallClock
  readonly logger: Logger
  /** Notifies the operator. */
  readonly onChange: () => void
}

export interface ExportedModel extends RolledOutModel {
  readonly directory: string
  /** Includes pruned versions. */
  readonly lineage: readonly VersionRecord[]
  readonly deleted: AbortController
}

const FIRST_RETRY_MS = 5_000
const MAX_RETRY_MS = 600_000
const CHECK_INTERVAL_MS = 3_600_000

const POINTER = 'pointer'
/** A version number, or the pointer. */
type Part = number | typeof POINTER

export class ExportQueue {
  readonly #model: ExportedModel
  readonly #context: ExportContext
  #destinations: readonly DestinationRecord[]
  /** The last error of each pending export, by destination and part. */
  readonly #errors = new Map<string, { reason: string; message: string }>()
  /** By destination, the goal that its pointer met when this process last looked. */
  readonly #checked = new Map<string, string | undefined>()
  #goal: string | undefined
  #isRunning = false
  #isDirty = false
  #running: Promise<void> = Promise.resolve()
  #cancelBackoff = (): void => undefined
  #cancelCheck = (): void => undefined

  private constructor(model: ExportedModel, context: ExportContext, places: readonly DestinationRecord[]) {
    this.#model = model
    this.#context = context
    this.#destinations = places
  }

  static async load(model: ExportedModel, context: ExportContext): Promise<ExportQueue> {
    return new ExportQueue(model, context, await readDestinations(model.directory))
  }

  /** Starts any pending exports. Call it after startup and whenever the plan or the rollout may have changed. */
  poke(): void {
    const desired = this.#getDesired()
    const goal = this.#getGoal()
    const hasChanged = JSON.stringify(desired) !== JSON.stringify(this.#destinations) || goal !== this.#goal
    this.#goal = goal
    if (hasChanged) {
      this.#isDirty = true
      this.#cancelBackoff()
    }
    if (this.#isRunning || (!hasChanged && desired.every((each) => this.#isDone(each)))) return
    this.#isRunning = true
    this.#running = this.#run()
  }

  /** Call after the model's `deleted` signal has aborted. */
  async stop(): Promise<void> {
    this.#cancelBackoff()
    await this.#running
    this.#cancelCheck()
  }

  get states(): PlaceState[] {
    const current = findCurrentVersion(this.#model)
    return this.#getDesired().map(({ storageUri, pending, copied, pointer }) => {
      const parts: Part[] = [...pending, POINTER]
      const errors = parts.flatMap((part) => this.#errors.get(toKey(storageUri, part)) ?? [])
      const { reason = '', message = '' } = errors[0] ?? {}
      const { version = 0, address = '' } = copied ?? {}
      const isPointing = current && (reason !== '' || pointer?.manifest !== current.manifest.digest)
      const next = pending[0] ?? (isPointing ? current.version : 0)
      return { storageUri, version, address, next, reason, message }
    })
  }

  /** The versions whose files an export still needs. The pointer's version is among them, in case it must be restored. */
  get pendingVersions(): number[] {
    const rolledOut = this.#model.plan.publishing?.rolledOut ?? 0
    const needed = this.#getDesired().flatMap(({ pending }) => [...pending, rolledOut])
    return [...new Set(needed)].filter((version) => version > 0)
  }

  /** Returns the plan's destinations. Queues the current version for each destination that lacks it. */
  #getDesired(): DestinationRecord[] {
    const { storageUris = [] } = this.#model.plan.publishing ?? {}
    const version = findCurrentVersion(this.#model)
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

  /** Changes whenever the pointers may have to move. Undefined if they must stay. */
  #getGoal(): string | undefined {
    const current = findCurrentVersion(this.#model)
    return current && JSON.stringify([current.version, current.manifest.digest, this.#mayLower(current)])
  }

  /** After a restore, the plan's `rolledOut` can be older than what the pointer and the nodes already have. */
  #mayLower({ version }: VersionRecord): boolean {
    return version === this.#model.base?.version
  }

  #isDone({ storageUri, pending }: DestinationRecord): boolean {
    const goal = this.#getGoal()
    return pending.length === 0 && (goal === undefined || this.#checked.get(storageUri) === goal)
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
    this.#scheduleCheck()
  }

  #hasChanges(): boolean {
    return this.#isDirty
  }

  /** Restores a pointer that was deleted or replaced at the destination. */
  #scheduleCheck(): void {
    this.#cancelCheck()
    if (this.#checked.size === 0 || this.#model.deleted.signal.aborted) return
    this.#cancelCheck = wakeAfter(this.#context.clock, CHECK_INTERVAL_MS, () => {
      this.#checked.clear()
      this.poke()
    })
  }

  /** Returns true if no export remains pending. */
  async #exportAll(): Promise<boolean> {
    try {
      await this.#save(this.#getDesired())
      for (const { storageUri, pending } of this.#destinations) {
        for (const version of pending) await this.#exportVersion(storageUri, version)
        await this.#movePointer(storageUri)
      }
    } catch (error) {
      this.#context.logger.error({ err: error }, 'failed to persist export state')
      return false
    }
    return this.#destinations.every((each) => this.#isDone(each))
  }

  async #exportVersion(storageUri: string, number: number): Promise<void> {
    const version = this.#model.versions.find((each) => each.version === number)
    if (!version) return
    await this.#attempt(storageUri, number, async (exporter, signal) => {
      const exported = toExportedVersion(this.#model.plan, version, this.#context.blobs)
      const address = await exporter.exportVersion(storageUri, exported, signal)
      const copied = { version: number, manifest: version.manifest.digest, address }
      await this.#update(storageUri, ({ pending }) => ({
        pending: pending.filter((each) => each !== number),
        copied,
      }))
      this.#context.logger.info({ address }, 'exported version')
      // A late export of an older version overwrites `copied`, so the newest version must be queued again.
      this.poke()
    })
  }

  async #movePointer(storageUri: string): Promise<void> {
    const current = findCurrentVersion(this.#model)
    const goal = this.#getGoal()
    const destination = this.#getDesired().find((each) => each.storageUri === storageUri)
    if (!current) this.#errors.delete(toKey(storageUri, POINTER))
    if (!current || !destination || destination.pending.includes(current.version)) return
    if (this.#checked.get(storageUri) === goal && destination.pointer) return
    // After a failure, the pointer may have moved or not.
    this.#checked.delete(storageUri)
    await this.#attempt(storageUri, POINTER, async (exporter, signal) => {
      const options = {
        signingKey: resolveLive(this.#context.signingKey),
        trustedKeys: listTrustedKeys(this.#context),
        lastSequence: destination.pointer?.sequence ?? 0,
        mayLower: this.#mayLower(current),
        lineage: this.#model.lineage,
      }
      const exported = toExportedVersion(this.#model.plan, current, this.#context.blobs)
      const sequence = await exporter.movePointer(storageUri, exported, options, signal)
      await this.#update(storageUri, () => ({ pointer: { sequence, manifest: current.manifest.digest } }))
      this.#checked.set(storageUri, goal)
    })
  }

  /** Records the outcome, and notifies the operator unless the same error repeats. */
  async #attempt(
    storageUri: string,
    part: Part,
    work: (exporter: Exporter, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const { exporter, logger, onChange } = this.#context
    const isDeleted = (): boolean => this.#model.deleted.signal.aborted
    if (isDeleted()) return
    const key = toKey(storageUri, part)
    try {
      if (!exporter)
        throw new ExportError('CredentialsMissing', 'the hub has no credentials for registries or buckets')
      await work(exporter, this.#model.deleted.signal)
      this.#errors.delete(key)
    } catch (error) {
      if (isDeleted()) return
      const { reason, message } = toExportError(error)
      const failure = {
        reason,
        message: part === POINTER ? `cannot update the pointer: ${message}` : message,
      }
      if (this.#errors.get(key)?.message === failure.message) return
      this.#errors.set(key, failure)
      logger.warn({ err: error, storageUri, version: part }, 'failed to export version; retrying')
    }
    onChange()
  }

  async #update(
    storageUri: string,
    change: (before: DestinationRecord) => Partial<DestinationRecord>,
  ): Promise<void> {
    await this.#save(
      this.#destinations.map((each) =>
        each.storageUri === storageUri ? { ...each, ...change(each) } : each,
      ),
    )
  }

  async #save(places: readonly DestinationRecord[]): Promise<void> {
    if (JSON.stringify(places) !== JSON.stringify(this.#destinations))
      await writeDestinations(this.#model.directory, places)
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

const toKey = (storageUri: string, part: Part): string => `${part} ${storageUri}`
