// Loads, adopts and deletes the hub's models and applies their plans, one change at a time. A model version is a
// content-addressed model file plus a signed manifest.
import { join } from 'node:path'
import type { Logger } from 'pino'
import { keyId } from '#federation/artifact/dsse.ts'
import { resolveLive } from '#util/live.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { shouldRetryAdmission } from './admission.ts'
import type { Fleet } from '../fleet/fleet.ts'
import { type ManifestsContext, renewManifest, resignManifests } from './version-manifests.ts'
import { loadModels, moveToOwnDirectory } from './directories.ts'
import { markUntrained } from './mark-untrained.ts'
import type { ModelSource } from './source.ts'
import { Model } from './stored-model.ts'
import { startBackgroundTasks, stopModel } from './background-tasks.ts'
import { DEFAULT_ORPHAN_GRACE_MS } from '../options.ts'
import { type ImportRequest, type ImportResult, importVersion } from './imports/importer.ts'
import { prepareForSource } from './imports/source-state.ts'
import { SourceTasks } from './imports/source-tasks.ts'
import { type Publication, type PublisherContext, VersionPublisher } from './version-publisher.ts'
import type { Exporter } from '../export/exported-version.ts'
import { withLastRolledOut } from '../export/current-version.ts'
import type { ModelRegistry } from '../recovery/adoption.ts'
import { Deletions } from '../recovery/deletions.ts'
import { recordAdoptedSource } from '../recovery/imports.ts'
import { Recovery } from '../recovery/recovery.ts'
import { findServedAhead, restartRollout } from '../recovery/restore-versions.ts'
import { withFirstCreation } from './first-creation.ts'
import { type CheckedModelPlan, assertUnchanged } from '#federation/coordinator/plan/plan.ts'
import { describeDataChange } from '#federation/coordinator/plan/data-change.ts'
import { removeTree } from '#util/files/records.ts'
import type { WallClock } from '#util/clock.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { BaseVersion } from '../campaigns/survey-phase.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'

export interface ModelsContext extends ManifestsContext {
  readonly source: ModelSource
  readonly compiler: ModelCompiler
  readonly exporter?: Exporter | undefined
  readonly clock: WallClock
  readonly logger: Logger
  /** Called when a model changes. `nodes` lists the nodes whose desired version may have changed. */
  readonly onChange: (model: Model, nodes: readonly string[]) => void
  /** Resends the desired models and upload requests to these nodes. If `nodes` is undefined, resends to all. */
  readonly updateNodes: (nodes?: readonly string[]) => void
  readonly fleet: Fleet
  readonly sweep: () => void
  readonly orphanGraceMs?: number | undefined
}

const IMMUTABLE_FIELDS = ['namespace', 'name'] as const
/** The fields of a plan that agents get. */
const AGENT_FIELDS = ['threads', 'createdUnixMs', 'driftPeriodSeconds', 'agentImages', 'conversions'] as const

export class Models {
  readonly recovery: Recovery
  readonly deletions: Deletions
  /** ID of the key that has signed all versions. */
  signedWith = ''
  readonly #directory: string
  readonly #context: ModelsContext
  readonly #models = new Map<string, Model>()
  readonly #sources: SourceTasks
  readonly #publications: VersionPublisher
  readonly #shared: ModelsContext & PublisherContext
  readonly #changes = new SerialQueue()
  #planCount = 0
  #marking = Promise.resolve()

  constructor(root: string, context: ModelsContext) {
    this.#directory = join(root, 'models')
    this.#context = context
    this.deletions = new Deletions(root)
    const registry: ModelRegistry = {
      all: () => this.all(),
      run: async (change) => this.#changes.run(change),
      adopt: async (earlier, later) => this.#adopt(earlier, later),
      remove: async (model) => this.#remove(model),
      reset: async (model) => {
        await this.#remove(model)
        Object.assign(await this.#create(model.plan), { planSerial: model.planSerial })
      },
      notify: (model, nodes) => this.#notify(model, nodes),
    }
    const shared = { ...context, registry, deletions: this.deletions }
    this.recovery = new Recovery({
      ...shared,
      orphanGraceMs: context.orphanGraceMs ?? DEFAULT_ORPHAN_GRACE_MS,
    })
    this.#publications = new VersionPublisher(shared)
    this.#sources = new SourceTasks({ ...shared, recovery: this.recovery })
    this.#shared = shared
  }

  async load(): Promise<void> {
    await this.deletions.load()
    for (const model of await loadModels(this.#directory, this.#context.clock.now()))
      await this.#register(model)
    this.recovery.electActiveModels()
    await this.#resign()
    await this.#changes.run(async () => {
      for (const model of this.all()) {
        if (shouldRetryAdmission(model, this.#context.compiler)) model.admission = undefined
        this.#notify(model, model.plan.servingNodes)
      }
      // A full disk must not keep the hub from starting: reconcile() logs the error and retries.
      for (const { key } of this.all()) await this.recovery.reconcile(key).catch(() => undefined)
    })
    this.#marking = markUntrained(this.#shared, this.all())
  }

  /** Follows a change of the signing keys. Versions are added in the same queue, so none is missed. */
  async applyKeys(): Promise<void> {
    this.recovery.inventory.dropRetired()
    const apply = async (): Promise<void> => {
      if (this.signedWith === keyId(resolveLive(this.#context.signingKey))) return
      await this.#resign()
      for (const model of this.all()) this.#notify(model, model.plan.servingNodes)
    }
    await this.#changes.run(apply)
  }

  async #resign(): Promise<void> {
    const signingKey = resolveLive(this.#context.signingKey)
    await resignManifests(this.all(), { ...this.#context, signingKey })
    this.signedWith = keyId(signingKey)
  }

  get(uid: string): Model | undefined {
    return this.#models.get(uid)
  }

  all(): Model[] {
    return [...this.#models.values()]
  }

  /** The version that a campaign starts from: `wanted`, if it exists. Undefined before admission and during recovery. */
  baseVersion(uid: string, wanted = 0): BaseVersion | undefined {
    const model = this.#models.get(uid)
    if (model?.admission?.outcome !== 'Ready' || !model.latest) return undefined
    if (model.isFrozen || model.mayBeOutdated) return undefined
    const record =
      model.versions.find(({ version }) => version === wanted) ??
      findServedAhead(model, this.recovery.inventory.listByModel(model.key)) ??
      model.base ??
      model.latest
    return toBaseVersion(record, model.plan)
  }

  async apply(plan: CheckedModelPlan): Promise<Model> {
    return this.#changes.run(async () => {
      const known = this.#models.get(plan.uid)
      if (known) await this.#update(known, plan)
      const model = known ?? (await this.#create(plan))
      await this.deletions.remove(plan.uid)
      model.planSerial = this.#planCount += 1
      await this.recovery.onPlanApplied(model)
      // An adoption may have replaced the Model object.
      return this.#models.get(plan.uid) ?? model
    })
  }

  /** Records that the EdgeModel has vanished and that the operator did not handle its deletion. */
  async markOrphaned(uid: string): Promise<void> {
    await this.#changes.run(async () => {
      const model = this.#models.get(uid)
      if (model) await this.recovery.onOrphaned(model)
    })
  }

  async delete(uid: string): Promise<void> {
    await this.#changes.run(async () => {
      const model = this.#models.get(uid)
      if (!model) {
        // The hub may have lost this model when it lost its volume. Nodes may still have the model's versions.
        if (!this.deletions.has(uid)) await this.deletions.add({ uid, key: '', digests: [] })
        this.#context.updateNodes()
        return
      }
      // Also delete earlier models with this name, so that the next EdgeModel cannot adopt their versions. The
      // exception is when this model was itself still waiting to adopt those versions.
      const hasReplaced = model.planSerial > 0 && model.history.record.uid !== ''
      const replaced = this.all().filter(
        (other) => hasReplaced && other !== model && other.key === model.key && !other.isActive,
      )
      for (const each of [...replaced, model]) await this.#remove(each)
      this.recovery.queueReconcile(model.key)
    })
  }

  async publish(uid: string, publication: Publication): Promise<VersionRecord> {
    return this.#publications.publish(this.#require(uid), publication)
  }

  /** Throws ModelRejectedError if the file cannot be the next version, and RequestError while the model recovers. */
  async importVersion(uid: string, request: ImportRequest): Promise<ImportResult> {
    return importVersion(this.#shared, this.#require(uid), request)
  }

  /**
   * Re-signs a node's desired version so that it is newer than the agent's current manifest. That manifest may come
   * from a deleted EdgeModel, or from a time when the hub's clock was ahead.
   */
  renewManifestFor(model: Model, node: string): void {
    const { logger, onChange } = this.#context
    const renew = async (): Promise<void> => {
      const record = model.getTarget(node)?.version
      const floorMs = model.agents.of(node).details?.floorUnixMs ?? 0
      if (model.isFrozen || model.mayBeOutdated) return
      if (!record || floorMs < record.createdMs || model.deleted.signal.aborted) return
      await renewManifest(this.#context, model, { record, floorMs })
      onChange(model, [node])
    }
    this.#changes
      .run(renew)
      .catch((error: unknown) => logger.warn({ err: error, node }, 'failed to re-sign version manifest'))
  }

  async stop(): Promise<void> {
    this.recovery.stop()
    await Promise.allSettled([...this.all().map(stopModel), this.#sources.idle(), this.#publications.idle()])
    await Promise.all([this.#marking, this.#changes.idle()])
    // An adoption in progress may have registered another model.
    await Promise.allSettled(this.all().map(stopModel))
  }

  #require(uid: string): Model {
    const model = this.#models.get(uid)
    if (!model) throw new RequestError('missing', 'ModelUnknown', `no plan was applied for model ${uid}`)
    return model
  }

  async #create(plan: CheckedModelPlan): Promise<Model> {
    const model = await Model.create(join(this.#directory, plan.uid), plan)
    await this.#register(model)
    this.recovery.electActiveModels()
    this.#notify(model, model.plan.servingNodes)
    return model
  }

  /** The model stays frozen until recovery has checked it. The caller must then decide which models are active. */
  async #register(model: Model): Promise<void> {
    model.isFrozen = true
    const onChange = (changed: Model, nodes: readonly string[]): void => {
      this.#context.onChange(changed, nodes)
      this.recovery.queueReconcile(changed.key)
    }
    await startBackgroundTasks(model, { ...this.#context, onChange })
    this.#models.set(model.plan.uid, model)
    this.#context.fleet.setServingNodes(model, [], model.plan.servingNodes)
  }

  #unregister(model: Model): void {
    if (this.#models.get(model.plan.uid) === model) this.#models.delete(model.plan.uid)
    this.#context.fleet.setServingNodes(model, model.plan.servingNodes, [])
    this.recovery.electActiveModels()
  }

  #notify(model: Model, nodes: readonly string[]): void {
    if (model.deleted.signal.aborted) return
    this.#context.onChange(model, nodes)
    model.rollout?.queueReconcile()
    model.exportQueue?.poke()
    this.#sources.sync(model)
    this.recovery.queueReconcile(model.key)
  }

  async #update(model: Model, planned: CheckedModelPlan): Promise<void> {
    const plan = withFirstCreation(withLastRolledOut(planned, model.plan), model.plan)
    if (JSON.stringify(plan) === JSON.stringify(model.plan)) return
    const change = describeDataChange(model.plan.data, plan.data)
    if (change !== undefined) throw new RequestError('conflict', 'PlanImmutable', change)
    assertUnchanged(`model ${plan.uid}`, IMMUTABLE_FIELDS, model.plan, plan)
    const { servingNodes: before } = model.plan
    const affectsAgents = AGENT_FIELDS.some(
      (field) => JSON.stringify(model.plan[field]) !== JSON.stringify(plan[field]),
    )
    await prepareForSource(model, plan)
    await model.savePlan(plan)
    const moved = this.#context.fleet.setServingNodes(model, before, plan.servingNodes)
    this.#notify(model, affectsAgents ? [...new Set([...moved, ...plan.servingNodes])] : moved)
  }

  async #remove(model: Model): Promise<void> {
    const { signedUid: uid, key, lineage, history } = model
    await stopModel(model)
    const digests = [...history.record.lost, ...lineage].map(({ digest }) => digest)
    // If the disk is full, the deletion can be recorded only after the files are removed.
    const isRecorded = await this.deletions.add({ uid, key, digests }).then(
      () => true,
      () => false,
    )
    await removeTree(model.directory)
    this.#unregister(model)
    this.#context.onChange(model, [])
    this.#context.updateNodes()
    this.#context.sweep()
    if (!isRecorded) await this.deletions.save()
  }

  /** Commits the adoption by writing the later plan to the earlier directory. loadModels() recovers from a crash. */
  async #adopt(earlier: Model, later: Model): Promise<void> {
    const { clock, onChange, updateNodes, sweep } = this.#context
    recordAdoptedSource(earlier, later)
    earlier.history.update({ uid: earlier.signedUid, orphanedAtMs: undefined, isRetired: undefined })
    await earlier.history.save()
    await earlier.agents.save()
    await Promise.all([stopModel(earlier), stopModel(later)])
    await removeTree(later.directory)
    const adopted = await moveToOwnDirectory(
      earlier.directory,
      withFirstCreation(later.plan, earlier.plan),
      clock.now(),
    )
    Object.assign(adopted, { planSerial: later.planSerial, confirmedRevision: earlier.confirmedRevision })
    await this.#register(adopted)
    this.recovery.electActiveModels()
    await restartRollout(adopted)
    this.#unregister(earlier)
    this.#unregister(later)
    this.#notify(adopted, adopted.plan.servingNodes)
    onChange(earlier, [])
    updateNodes()
    sweep()
  }
}

function toBaseVersion(
  { version, digest, size, campaign, quantization, checks }: VersionRecord,
  plan: CheckedModelPlan,
): BaseVersion {
  // Only a campaign on an imported file computes column scales, and it keeps those that the file already has.
  const unlearnt = campaign === '' ? getDataNeedingSurvey(plan.data) : undefined
  return {
    version,
    digest,
    size,
    unlearnt,
    data: plan.data,
    checks,
    ...(quantization && { quantization: plan.quantization ?? {} }),
  }
}
