// What each node should serve, and what its agent has loaded, found by the node: the affairs of one node look at no other.
// Agents' words are written every 10 s at most, and when the hub stops.
import type { Logger } from 'pino'
import { SerialQueue } from '#federation/serial-queue.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import type { DesiredModel, Parent, ServedModel } from '#federation/wire/generated/tributary.ts'
import { EarlyFetches } from './early-fetches.ts'
import type { Model } from './model.ts'
import type { Handling } from './rollout/wish.ts'

/** What a node should serve, with times that do not pass. */
export interface Desired extends Omit<DesiredModel, 'rules'> {
  readonly handling: Handling | undefined
}

export interface FleetContext {
  readonly clock: Clock
  readonly logger: Logger
  /** An agent has come, gone or reported something new: what nodes should serve is as before. */
  readonly onAgentNews: (model: Model) => void
  /** An agent refuses what it should serve, as it has a version that was signed later. */
  readonly onRefusal: (model: Model, node: string) => void
  /** An edge controller that has the bytes of a model for a node, too. */
  readonly mirrorOf: (modelUid: string, node: string) => Parent | undefined
}

const SAVE_EVERY_MS = 10_000
/** Reasons of agents (edge-agent/agent/refusals.ts). */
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

  /** How many nodes should serve a model. */
  get size(): number {
    return this.#modelsOf.size
  }

  /**
   * Takes the nodes that a plan names in place of those that the plan before named.
   * @returns the nodes that began or ceased to serve the model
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

  /** What a node should serve now, and from where it may have it beside the hub. */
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

  /** Takes an agent's report on the models that it should serve. */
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
        this.#context.logger.warn({ err: error, model: model.plan.uid }, 'what agents say cannot be written')
        this.#saveSoon(model)
      }
    }
  }
}
