// All models of the hub. Admits the first version of each and publishes further ones. A version is an .onnx file, named
// by its digest, and a signed manifest.
import type { KeyObject } from 'node:crypto'
import { join } from 'node:path'
import type { Logger } from 'pino'
import { SerialQueue } from '#federation/serial-queue.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { addVersion, admit } from './admission.ts'
import type { Fleet } from './fleet.ts'
import { renewManifest, signAnew } from './manifests.ts'
import { Rollout, type RolloutContext } from './rollout/rollout.ts'
import type { ModelSource } from './model-source.ts'
import { Model } from './model.ts'
import { ModelDeltas } from './model-deltas.ts'
import type { Publisher } from './publishing/copied.ts'
import { Publishing, withLastRolledOut } from './publishing/publishing.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import { type CheckedModelPlan, refuseChanges } from '#federation/coordinator/plan/plans.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { listDirectory, makeDirectory, removeTree } from '#federation/coordinator/store/files.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { BaseVersion } from '#federation/coordinator/hub/surveying.ts'
import { unlearntIn } from '#training/data/learnt-scales.ts'
import { orAborted } from '#federation/coordinator/sleep.ts'

export interface ModelsContext {
  readonly blobs: BlobStore
  readonly source: ModelSource
  readonly compiler: ModelCompiler
  readonly publisher?: Publisher | undefined
  readonly signingKey: KeyObject
  readonly clock: Clock
  readonly logger: Logger
  /** The model has changed, and with it what these nodes should serve. */
  readonly onChange: (model: Model, nodes: readonly string[]) => void
  readonly fleet: Fleet
  readonly sweep: () => void
  /** Called and awaited before the plan of a new model is written. */
  readonly planComes: () => Promise<void>
}

const IDENTITY = ['namespace', 'name', 'storageUri', 'digest', 'data'] as const

/** A round whose parameters become a version. */
export interface Publication extends Pick<VersionRecord, 'rounding'> {
  readonly campaign: string
  readonly round: number
  readonly baseDigest: string
  /** The file that was compiled: the base, or the base with scales that were learnt. */
  readonly modelDigest: string
  /** Manifest of the campaign's compilation. */
  readonly compilationDigest: string
  readonly parametersDigest: string
  readonly metrics: Record<string, number>
  readonly participants: number
  readonly samples: number
}

export class Models {
  readonly #directory: string
  readonly #context: ModelsContext
  readonly #models = new Map<string, Model>()
  readonly #admissions = new Map<string, Promise<void>>()
  readonly #publications = new Map<string, Promise<VersionRecord>>()
  readonly #changes = new SerialQueue()

  constructor(root: string, context: ModelsContext) {
    this.#directory = join(root, 'models')
    this.#context = context
  }

  async load(): Promise<void> {
    await makeDirectory(this.#directory)
    for (const uid of await listDirectory(this.#directory)) {
      const model = await Model.load(join(this.#directory, uid), this.#context.clock.now())
      if (!model) continue
      this.#models.set(uid, model)
      await this.#rollOut(model)
      this.#context.fleet.plan(model, [], model.plan.servingNodes)
    }
    await signAnew(this.all(), this.#context)
    for (const model of this.all()) {
      // Refused for want of memory, of which there is more now. How much there is depends on the nodes of all models.
      const tooLittle = model.admission?.memoryBytes ?? Infinity
      if (tooLittle < this.#context.compiler.memoryBytes) model.admission = undefined
      this.#add(model)
    }
  }

  get(uid: string): Model | undefined {
    return this.#models.get(uid)
  }

  all(): Model[] {
    return [...this.#models.values()]
  }

  /** What a campaign starts from; undefined before the model is admitted. */
  baseVersion(uid: string): BaseVersion | undefined {
    const model = this.#models.get(uid)
    if (model?.admission?.outcome !== 'Ready' || !model.latest) return undefined
    const { version, digest, size, campaign } = model.base ?? model.latest
    // The first campaign sets the scales for all that follow.
    const isTrained = campaign !== ''
    return { version, digest, size, unlearnt: isTrained ? undefined : unlearntIn(model.plan.data) }
  }

  async apply(plan: CheckedModelPlan): Promise<Model> {
    return this.#changes.run(async () => {
      const known = this.#models.get(plan.uid)
      if (known) {
        await this.#update(known, plan)
        return known
      }
      await this.#context.planComes()
      const model = await Model.create(join(this.#directory, plan.uid), plan)
      await this.#rollOut(model)
      this.#add(model)
      this.#context.onChange(model, this.#context.fleet.plan(model, [], plan.servingNodes))
      return model
    })
  }

  /** The EdgeModel no longer exists, although it was not deleted through the operator. */
  async markOrphaned(uid: string): Promise<void> {
    if (this.#models.has(uid)) this.#context.logger.warn({ model: uid }, 'model has no EdgeModel')
    return Promise.resolve()
  }

  async delete(uid: string): Promise<void> {
    const model = this.#models.get(uid)
    if (!model) return
    model.deleted.abort()
    await Promise.all([this.#admissions.get(uid), model.rollout?.stop(), model.deltas?.stop()])
    await model.publishing?.stop()
    await this.#changes.run(async () => {
      this.#models.delete(uid)
      await removeTree(model.directory)
    })
    this.#context.onChange(model, this.#context.fleet.plan(model, model.plan.servingNodes, []))
    this.#context.sweep()
  }

  /**
   * Makes a round's parameters the next version; the same round again gives the same version. Other changes of models do not wait for it.
   */
  async publish(uid: string, publication: Publication): Promise<VersionRecord> {
    const model = this.#models.get(uid)
    if (!model) throw new RequestError('missing', 'ModelUnknown', `no plan was applied for model ${uid}`)
    const key = JSON.stringify([uid, publication.campaign, publication.round])
    const publishing =
      this.#publications.get(key) ??
      this.#publish(model, publication).finally(() => this.#publications.delete(key))
    this.#publications.set(key, publishing)
    return publishing
  }

  /**
   * Signs what a node should serve later than what its agent says that it has: a version of an EdgeModel that is gone, say, from a time
   * when the hub's clock was ahead.
   */
  renewFor(model: Model, node: string): void {
    const { logger, onChange } = this.#context
    const renew = async (): Promise<void> => {
      const record = model.wishFor(node)?.version
      const floorMs = model.agents.of(node).details?.floorUnixMs ?? 0
      if (!record || floorMs < record.createdMs || model.deleted.signal.aborted) return
      await renewManifest(this.#context, model, { record, floorMs })
      onChange(model, [node])
    }
    this.#changes
      .run(renew)
      .catch((error: unknown) => logger.warn({ err: error, node }, 'a manifest cannot be signed anew'))
  }

  async stop(): Promise<void> {
    for (const model of this.all()) model.deleted.abort()
    const ofModels = this.all().flatMap(({ rollout, deltas, publishing }) => [
      rollout?.stop(),
      deltas?.stop(),
      publishing?.stop(),
    ])
    await Promise.allSettled([...ofModels, ...this.#admissions.values(), ...this.#publications.values()])
    await this.#changes.idle()
  }

  #add(model: Model): void {
    this.#models.set(model.plan.uid, model)
    model.rollout?.poke()
    model.publishing?.poke()
    if (model.admission) return
    const onChange = (): void => {
      this.#context.onChange(model, model.plan.servingNodes)
      model.rollout?.poke()
      model.publishing?.poke()
    }
    const admission = admit(model, { ...this.#context, onChange }).finally(() =>
      this.#admissions.delete(model.plan.uid),
    )
    this.#admissions.set(model.plan.uid, admission)
  }

  async #update(model: Model, planned: CheckedModelPlan): Promise<void> {
    const plan = withLastRolledOut(planned, model.plan)
    if (JSON.stringify(plan) === JSON.stringify(model.plan)) return
    refuseChanges(`model ${plan.uid}`, IDENTITY, model.plan, plan)
    const before = model.plan.servingNodes
    await model.savePlan(plan)
    this.#context.onChange(model, this.#context.fleet.plan(model, before, plan.servingNodes))
    model.rollout?.poke()
    model.publishing?.poke()
  }

  async #rollOut(model: Model): Promise<void> {
    const { onChange, clock, logger, blobs, compiler, publisher } = this.#context
    const renew: RolloutContext['renew'] = async (record, floorMs) =>
      this.#changes.run(async () => renewManifest(this.#context, model, { record, floorMs }))
    model.rollout = await Rollout.load(model, { onChange, clock, logger, renew })
    model.deltas = new ModelDeltas(model, {
      blobs,
      compiler,
      logger,
      onChange: (nodes) => onChange(model, nodes),
    })
    model.publishing = await Publishing.load(model, {
      ...{ blobs, publisher, clock, logger },
      onChange: () => onChange(model, []),
    })
  }

  async #publish(model: Model, publication: Publication): Promise<VersionRecord> {
    const { blobs, compiler, onChange } = this.#context
    const { campaign, round } = publication
    const published = model.versions.find(
      (version) => version.campaign === campaign && version.round === round,
    )
    if (published) return published
    return blobs.hold(async () => {
      const parts = {
        model: blobs.path(publication.modelDigest),
        manifest: blobs.path(publication.compilationDigest),
        parameters: blobs.path(publication.parametersDigest),
      }
      const made = await orAborted(compiler.publish(parts, model.deleted.signal), model.deleted.signal)
      const file = await blobs.put(made)
      return this.#changes.run(async () => {
        model.deleted.signal.throwIfAborted()
        const origin = { ...publication, parent: publication.baseDigest }
        const record = await addVersion(this.#context, model, file, origin)
        onChange(model, model.plan.servingNodes)
        model.rollout?.poke()
        return record
      })
    })
  }
}
