// Desired and loaded models, indexed by node, so that handling one node never scans the others. Agent reports are
// persisted at most every 10 s, and on shutdown.
import type { Logger } from 'pino'
import { SerialQueue } from '#federation/serial-queue.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import type { DesiredModel, Parent, ServedModel } from '#federation/wire/generated/tributary.ts'
import { EarlyFetches } from './early-fetches.ts'
import type { Model } from './model.ts'
import type { Handling } from './rollout/wish.ts'

/** A node's desired model, with absolute times, so that the value does not change as the clock advances. */
export interface Desired extends Omit<DesiredModel, 'rules'> {
  readonly handling: Handling | undefined
}

export interface FleetContext {
  readonly clock: Clock
  readonly logger: Logger
  /** Called when an agent connects, disconnects or reports a change. The desired models are unaffected. */
  readonly onAgentNews: (model: Model) => void
  /** Called when an agent rejects its desired version because it already has one that was signed later. */
  readonly onRefusal: (model: Model, node: string) => void
  /** Returns the edge controller from which the node can also download the model, if any. */
  readonly mirrorOf: (modelUid: string, node: string) => Parent | undefined
}

const SAVE_EVERY_MS = 10_000
/** Failure reasons with which an agent rejects a manifest that is older than its own. */
const SIGNED_TOO_EARLY = new Set(['VersionRollback', 'VersionConflict'])

export class Fleet {
  readonly #context: FleetContext
  readonly #modelsOf = new Map<string, Set<Model>>()
  readonly #unsaved = new Set<Model>()
  readonly #early = new EarlyFetches()
  readonly #writes = new SerialQueue()
  #soon: NodeJS.Timeout | undefined

  constructor(context: FleetContext) {
    this.#context = context
  }

  /** Number of nodes that should serve at least one model. */
  get size(): number {
    return this.#modelsOf.size
  }

  /**
   * Replaces the serving nodes of a model.
   * @returns the nodes that were added or removed
   */
  plan(model: Model, before: readonly string[], now: readonly string[]): string[] {
    const [old, current] = [new Set(before), new Set(now)]
    const began = now.filter((node) => !old.has(node))
    const ceased = before.filter((node) => !current.has(node))
    for (const node of began) this.#modelsOf.set(node, new Set(this.#modelsOf.get(node)).add(model))
    for (const node of ceased) {
      const models = this.#modelsOf.get(node)
      models?.delete(model)
      if (models?.size === 0) this.#modelsOf.delete(node)
      model.agents.forget(node)
      model.deltas?.forget(node)
    }
    if (!model.agents.isSaved) this.#saveSoon(model)
    return [...began, ...ceased]
  }

  /** Returns the models that a node should serve now, with their mirrors and deltas. */
  desired(node: string): Desired[] {
    return [...this.#of(node)].flatMap((model) => {
      const wish = model.isActive ? model.wishFor(node) : undefined
      if (!wish) return []
      const { namespace, name, uid } = model.plan
      const { version, manifest, handling } = wish
      const mirror = this.#context.mirrorOf(uid, node)
      const deltas = model.deltas?.offersTo(node) ?? []
      const desired = { namespace, name, version: version.version, manifest, mirror, deltas, handling }
      if (!wish.upcoming || model.agents.of(node).record?.digest !== version.digest) return [desired]
      const upcoming = this.#early.of(node, wish.upcoming, { hasMirror: mirror !== undefined, deltas })
      return [{ ...desired, deltas: [], upcoming }]
    })
  }

  /** Records an agent's report. Models that the node should not serve are ignored. */
  report(node: string, served: readonly ServedModel[]): void {
    const lastReportMs = this.#context.clock.now()
    for (const { namespace, name, details, ...loaded } of served) {
      for (const model of this.#of(node)) {
        if (!model.isActive || model.plan.name !== name || model.plan.namespace !== namespace) continue
        const isNew = model.agents.report({ node, ...loaded, lastReportMs }, details)
        if (SIGNED_TOO_EARLY.has(loaded.failureReason)) this.#context.onRefusal(model, node)
        if (isNew !== 'nothing') model.rollout?.poke()
        if (isNew !== 'news') continue
        model.deltas?.heard(node)
        this.#saveSoon(model)
        this.#context.onAgentNews(model)
      }
    }
  }

  setConnected(node: string, connected: boolean): void {
    for (const model of this.#of(node)) {
      if (!model.agents.setConnected(node, connected, this.#context.clock.now())) continue
      model.rollout?.poke()
      this.#context.onAgentNews(model)
    }
  }

  async stop(): Promise<void> {
    await this.#writes.run(async () => this.#save())
    clearTimeout(this.#soon)
  }

  #of(node: string): Iterable<Model> {
    return this.#modelsOf.get(node) ?? []
  }

  #saveSoon(model: Model): void {
    this.#unsaved.add(model)
    this.#soon ??= setTimeout(() => {
      this.#soon = undefined
      this.#writes.add(async () => this.#save())
    }, SAVE_EVERY_MS)
  }

  async #save(): Promise<void> {
    const models = [...this.#unsaved]
    this.#unsaved.clear()
    for (const model of models) {
      try {
        await model.agents.save()
      } catch (error) {
        if (model.deleted.signal.aborted) continue
        this.#context.logger.warn({ err: error, model: model.plan.uid }, 'failed to persist agent states')
        this.#saveSoon(model)
      }
    }
  }
}
