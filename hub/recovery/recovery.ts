// Keeps the hub from acting on stale state after data loss. A model is frozen until three sources agree: the hub's
// volume, the EdgeModel's status, and the signed versions on the nodes.
import { listTrustedKeys } from '../models/signing-keys.ts'
import { resignManifests } from '../models/version-manifests.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import type { Model, PendingRecovery } from '../models/stored-model.ts'
import { type AdoptionContext, advanceLineage } from './adoption.ts'
import { recoverImports } from './imports.ts'
import { Inventory, type StoredVersion } from './inventory.ts'
import { isRecoverable } from './lost-versions.ts'
import { compareByPrecedence, findEarlierRecord } from './precedence.ts'
import { UploadRequests } from './upload-requests.ts'
import { buildHistoryState } from '../models/model-state.ts'
import {
  addStoredVersion,
  applyNodes,
  applyStatus,
  describeLoss,
  publishSource,
  skipAwaited,
  updateHistory,
} from './restore-versions.ts'

export interface RecoveryContext extends AdoptionContext {
  readonly orphanGraceMs: number
  /** Signals that the desired models or upload requests of these nodes (default: all) may have changed. */
  readonly updateNodes: (nodes?: readonly string[]) => void
}

const TICK_MS = 1_000

export class Recovery {
  readonly inventory: Inventory
  readonly uploads: UploadRequests
  readonly #context: RecoveryContext
  /** The active model for each name. Only active models are sent to nodes. */
  #active = new Map<string, Model>()
  /** Model names with a queued reconcile. */
  readonly #queued = new Set<string>()
  /** Last reconcile error by model name. Failed reconciles are retried on every tick. */
  readonly #failures = new Map<string, string>()
  readonly #lastNotified = new WeakMap<Model, { forNodes: string; forOperator: string }>()
  #operatorSeenMs: number | undefined
  #isInGracePeriod = true
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(context: RecoveryContext) {
    this.#context = context
    this.inventory = new Inventory(() => listTrustedKeys(context))
    this.uploads = new UploadRequests(context.clock)
  }

  /** During the grace period, nodes keep models that the hub does not know: the EdgeModels may yet be restored. */
  get isInGracePeriod(): boolean {
    return this.#isInGracePeriod
  }

  getActiveModel(key: string): Model | undefined {
    return this.#active.get(key)
  }

  /** Starts the grace period. Until the operator connects, the hub cannot know which models exist. */
  onOperatorConnected(): void {
    this.#operatorSeenMs ??= this.#context.clock.now()
    this.#tick()
  }

  /** Call after adding or removing a model or applying a plan. If models share a name, the latest plan wins. */
  electActiveModels(): void {
    const models = this.#context.registry.all().sort(compareByPrecedence)
    this.#active = new Map(models.map((model) => [model.key, model]))
    for (const model of models) {
      model.isActive = this.#active.get(model.key) === model && model.history.record.isRetired !== true
      if (!model.isActive) model.isFrozen = true
    }
  }

  /** Must be called inside `registry.run`. */
  async onPlanApplied(model: Model): Promise<void> {
    this.#operatorSeenMs ??= this.#context.clock.now()
    model.isOrphanConfirmed = false
    model.history.update({ orphanedAtMs: undefined, isRetired: undefined })
    const wasActive = model.isActive
    this.electActiveModels()
    if (!wasActive) this.#context.updateNodes()
    await this.reconcile(model.key)
  }

  /** Must be called inside `registry.run`. */
  async onOrphaned(model: Model): Promise<void> {
    const { clock, logger, orphanGraceMs, updateNodes } = this.#context
    const { orphanedAtMs = clock.now(), isRetired } = model.history.record
    if (!model.isOrphanConfirmed && !isRetired)
      logger.warn(
        { ...model.identity, orphanGraceMs },
        'model has no EdgeModel; keeping it on nodes for the grace period',
      )
    model.isOrphanConfirmed = true
    model.planSerial = 0
    model.history.update({ orphanedAtMs })
    this.electActiveModels()
    updateNodes()
    this.queueReconcile(model.key)
    this.onOperatorConnected()
    await model.history.save()
  }

  queueReconcile(key: string): void {
    if (this.#queued.has(key) || this.#isStopped || !this.#active.has(key)) return
    this.#queued.add(key)
    const reconcile = async (): Promise<void> => {
      this.#queued.delete(key)
      if (!this.#isStopped) await this.reconcile(key)
    }
    // reconcile() logs the error and retries.
    this.#context.registry.run(reconcile).catch(() => undefined)
  }

  /** Must be called inside `registry.run`. */
  async reconcile(key: string): Promise<void> {
    try {
      await this.#reconcile(key)
      this.#failures.delete(key)
    } catch (error) {
      const { message } = toRequestError(error)
      if (this.#failures.get(key) !== message)
        this.#context.logger.error({ err: error, model: key }, 'failed to update model history')
      this.#failures.set(key, message)
      throw error
    } finally {
      this.#requestUploads()
      this.#scheduleTick()
    }
  }

  /** The model file must already be in the blob store. */
  async addUploadedVersion(stored: StoredVersion): Promise<void> {
    await this.#context.registry.run(async () => {
      const model = this.#active.get(stored.key)
      if (!model || !isRecoverable(model.known, stored) || !this.inventory.isTrusted(stored)) return
      await addStoredVersion(this.#context, model, stored)
      // The node's manifest may have a key that is about to be retired.
      await resignManifests([model], this.#context)
      await this.reconcile(stored.key)
      this.#context.registry.notify(model, model.plan.servingNodes)
      this.#context.updateNodes([...stored.nodes])
    })
  }

  finishUpload(node: string, failure?: string): void {
    this.uploads.finish(node, failure)
    this.#requestUploads()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
  }

  async #reconcile(key: string): Promise<void> {
    for (;;) {
      const model = this.#active.get(key)
      if (!model?.isActive) return
      const earlier = findEarlierRecord(model, this.#context.registry.all())
      const decision = await advanceLineage(this.#context, model, {
        earlier,
        onNodes: this.inventory.listByModel(key),
      })
      if (decision.kind === 'settled') return this.#reconcileVersions(model)
      if (decision.kind !== 'wait' && decision.kind !== 'ask') continue
      const pending =
        decision.kind === 'ask' ? { reason: 'AdoptionRequired', message: decision.message } : undefined
      return this.#finish(model, { isFrozen: true, pending })
    }
  }

  async #reconcileVersions(model: Model): Promise<void> {
    const context = this.#context
    const { latest } = model
    await applyStatus(context, model)
    model.isConfirmed ||= model.planSerial > 0
    recoverImports(model, this.inventory.listByModel(model.key))
    await publishSource(context, model)
    await applyNodes(model, this.inventory.listByModel(model.key))
    const { awaited } = model.history.record
    if (awaited !== undefined && this.#canSkip(model, awaited)) await skipAwaited(context, model, awaited)
    await updateHistory(model)
    if (model.latest !== latest) context.registry.notify(model, model.plan.servingNodes)
    const message = describeLoss(model, this.#listRecoverable(model), (each) =>
      this.uploads.lastFailure(each),
    )
    const pending = message === undefined ? undefined : { reason: 'HubDataLost', message }
    await this.#finish(model, { isFrozen: pending !== undefined, pending })
  }

  /** A lost version can be skipped only after the nodes upload older versions, including the rollback target. */
  #canSkip(model: Model, awaited: number): boolean {
    if (!model.known.reported.skipVersions.includes(awaited)) return false
    const hasReports =
      this.inventory.listByModel(model.key).length > 0 ||
      model.agents.all().some(({ connected }) => connected)
    const isUploading = this.#listRecoverable(model).some(
      (each) => this.uploads.lastFailure(each) === undefined,
    )
    return (hasReports || model.plan.servingNodes.length === 0) && !isUploading
  }

  async #finish(
    model: Model,
    next: { isFrozen: boolean; pending: PendingRecovery | undefined },
  ): Promise<void> {
    const { registry, updateNodes } = this.#context
    model.isConfirmed ||= model.planSerial > 0 && next.pending !== undefined
    Object.assign(model, next)
    const { skipVersions } = model.known.reported
    const forNodes = JSON.stringify([model.isFrozen, model.isConfirmed, model.restores, skipVersions])
    const forOperator = JSON.stringify(buildHistoryState(model))
    const before = this.#lastNotified.get(model)
    this.#lastNotified.set(model, { forNodes, forOperator })
    if (before?.forNodes !== forNodes) updateNodes()
    if (before?.forNodes !== forNodes || before.forOperator !== forOperator) registry.notify(model, [])
    await model.history.save()
  }

  /** Lost versions that nodes can upload, newest first. */
  #listRecoverable(model: Model): StoredVersion[] {
    if (model.history.record.uid === '' || !model.isActive) return []
    const stored = this.inventory.listByModel(model.key).filter((each) => isRecoverable(model.known, each))
    return stored.sort((a, b) => b.manifest.version - a.manifest.version)
  }

  #listNeededUploads(): StoredVersion[] {
    return [...this.#active.values()].flatMap((model) => this.#listRecoverable(model))
  }

  #requestUploads(): void {
    const requested = this.uploads.schedule(this.#listNeededUploads())
    if (requested.length > 0) this.#context.updateNodes(requested)
  }

  #scheduleTick(): void {
    const models = this.#context.registry.all()
    const isWaiting =
      (this.#isInGracePeriod && this.#operatorSeenMs !== undefined) ||
      this.#failures.size > 0 ||
      this.#listNeededUploads().length > 0 ||
      models.some(({ history: { record } }) => record.orphanedAtMs !== undefined && !record.isRetired)
    if (!isWaiting || this.#isStopped || this.#timer) return
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      this.#tick()
    }, TICK_MS).unref()
  }

  #tick(): void {
    for (const key of [...this.#failures.keys(), ...this.#listNeededUploads().map(({ key }) => key)])
      this.queueReconcile(key)
    const isRecovering = [...this.#active.values()].some(
      (model) => model.isFrozen && model.history.record.orphanedAtMs === undefined,
    )
    if (!isRecovering && this.#operatorSeenMs !== undefined) this.#endGracePeriods(this.#operatorSeenMs)
    this.#scheduleTick()
  }

  #endGracePeriods(operatorSeenMs: number): void {
    const { clock, orphanGraceMs, registry, updateNodes, logger } = this.#context
    const isOver = (sinceMs: number | undefined): boolean =>
      sinceMs !== undefined && clock.now() >= sinceMs + orphanGraceMs
    if (this.#isInGracePeriod && isOver(operatorSeenMs)) {
      this.#isInGracePeriod = false
      updateNodes()
    }
    for (const model of registry.all()) {
      const { orphanedAtMs, isRetired } = model.history.record
      // Retire an orphan only if the operator confirmed it since the hub started. Its EdgeModel may exist again.
      if (isRetired || !model.isOrphanConfirmed || !isOver(orphanedAtMs)) continue
      logger.warn(model.identity, 'grace period expired; removing orphaned model from nodes')
      model.history.update({ isRetired: true })
      this.electActiveModels()
      updateNodes()
      registry
        .run(async () => (model.deleted.signal.aborted ? undefined : model.history.save()))
        .catch((error: unknown) =>
          logger.error({ err: error, model: model.key }, 'failed to update model history'),
        )
    }
  }
}
