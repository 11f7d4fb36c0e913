// Tracks desired and loaded models. They are indexed by node, so handling one node never scans other nodes. Agent
// reports are persisted at most every 10 s, and on shutdown.
import type { Logger } from 'pino'
import { SerialQueue } from '#util/serial-queue.ts'
import type { WallClock } from '#util/clock.ts'
import { checkRelease, hidesReleases, RELEASE_TOO_OLD, type ReleaseProblem } from '#federation/releases.ts'
import { type DesiredModel, type Parent, ServedModel } from '#federation/wire/generated/tributary.ts'
import { Prefetches } from './prefetches.ts'
import type { Model } from '../models/stored-model.ts'
import type { SwitchPolicy } from '../rollout/target.ts'

/** A node's desired model. Times are absolute, so the value does not change as the clock advances. */
export interface Desired extends Omit<DesiredModel, 'rules'> {
  readonly handling: SwitchPolicy | undefined
}

export interface NodeReport {
  readonly release: string
  readonly served: readonly ServedModel[]
}

export interface FleetContext {
  readonly clock: WallClock
  readonly logger: Logger
  /** Called when an agent connects, disconnects or reports a change. The desired models are unaffected. */
  readonly onAgentChange: (model: Model) => void
  /** Called when an agent rejects its desired version because it already has a more recently signed manifest. */
  readonly onStaleManifest: (model: Model, node: string) => void
  /** Returns the edge controller from which the node can also download the model, if any. */
  readonly findMirror: (modelUid: string, node: string) => Parent | undefined
}

const SAVE_INTERVAL_MS = 10_000
/** An agent reports one of these reasons when it rejects a manifest that is older than its current manifest. */
const STALE_MANIFEST_REASONS = new Set(['VersionRollback', 'VersionConflict'])

const isNamed = ({ plan }: Model, namespace: string, name: string): boolean =>
  plan.namespace === namespace && plan.name === name

/** An agent that is too old is reported for each of the node's models, even for one that it has never installed. */
function withProblem(served: ServedModel | undefined, { reason, message }: ReleaseProblem): ServedModel {
  return {
    ...(served ?? ServedModel.create()),
    failureReason: reason,
    failureMessage: message,
    failedVersion: 0,
  }
}

/** An upgraded agent reports nothing about a model that it has not installed, so this report replaces its problem. */
function clearOldProblem({ agents }: Model, node: string): ServedModel | undefined {
  return agents.of(node).record?.failureReason === RELEASE_TOO_OLD ? ServedModel.create() : undefined
}

export class Fleet {
  readonly #context: FleetContext
  readonly #connected = new Set<string>()
  readonly #modelsByNode = new Map<string, Set<Model>>()
  readonly #unsaved = new Set<Model>()
  readonly #prefetches = new Prefetches()
  readonly #writes = new SerialQueue()
  #saveTimer: NodeJS.Timeout | undefined

  constructor(context: FleetContext) {
    this.#context = context
  }

  /** Number of nodes that should serve at least one model. */
  get size(): number {
    return this.#modelsByNode.size
  }

  /** Replaces a model's serving nodes and returns the nodes that were added or removed. */
  setServingNodes(model: Model, before: readonly string[], now: readonly string[]): string[] {
    const old = new Set(before)
    const current = new Set(now)
    const added = now.filter((node) => !old.has(node))
    const removed = before.filter((node) => !current.has(node))
    for (const node of added) {
      this.#modelsByNode.set(node, new Set(this.#modelsByNode.get(node)).add(model))
      // Mark the node as connected now. Its stream would do that too, but in a large fleet only after a delay.
      if (this.#connected.has(node)) model.agents.setConnected(node, true, this.#context.clock.now())
    }
    for (const node of removed) {
      const models = this.#modelsByNode.get(node)
      models?.delete(model)
      if (models?.size === 0) this.#modelsByNode.delete(node)
      model.agents.forget(node)
      model.deltas?.forget(node)
    }
    if (!model.agents.isSaved) this.#scheduleSave(model)
    return [...added, ...removed]
  }

  getDesired(node: string): Desired[] {
    return [...this.#getModels(node)].flatMap((model) => {
      const target = model.isActive ? model.getTarget(node) : undefined
      if (!target) return []
      const { namespace, name, uid, threads, driftPeriodSeconds } = model.plan
      const { version, manifest, handling } = target
      const mirror = this.#context.findMirror(uid, node)
      const deltas = model.deltas?.getOffers(node) ?? []
      const desired = {
        namespace,
        name,
        version: version.version,
        manifest,
        mirror,
        deltas,
        handling,
        threads,
        driftPeriodSeconds,
        conversions: model.plan.conversions?.digests[node],
        createdUnixMs: model.createdUnixMs,
      }
      if (!target.upcoming || model.agents.of(node).record?.digest !== version.digest) return [desired]
      const upcoming = this.#prefetches.getUpcoming(node, target.upcoming, {
        hasMirror: mirror !== undefined,
        deltas,
      })
      return [{ ...desired, deltas: [], upcoming }]
    })
  }

  /** The release of a node's agent and fetcher, given the one that the fetcher has reported. */
  getRelease(node: string, reported: string): string {
    if (!hidesReleases(reported)) return reported
    for (const { plan } of this.#getModels(node)) {
      const release = plan.agentImages?.releases[node]
      // A node may be named `constructor`.
      if (typeof release === 'string') return release
    }
    return reported
  }

  /** Records an agent's report. Models that the node should not serve are ignored. */
  report(node: string, { release, served }: NodeReport, lastReportMs = this.#context.clock.now()): void {
    const actual = this.getRelease(node, release)
    for (const model of this.#getModels(node)) {
      const problem = checkRelease('agent', actual, model.plan.need)
      const found = served.find(({ namespace, name }) => isNamed(model, namespace, name))
      const report = problem ? withProblem(found, problem) : (found ?? clearOldProblem(model, node))
      if (!model.isActive || !report) continue
      const { namespace: _namespace, name: _name, details, ...loaded } = report
      const change = model.agents.report({ node, ...loaded, lastReportMs }, details)
      if (STALE_MANIFEST_REASONS.has(loaded.failureReason)) this.#context.onStaleManifest(model, node)
      if (change !== 'nothing') model.rollout?.queueReconcile()
      if (change !== 'news') continue
      model.deltas?.onReport(node)
      this.#scheduleSave(model)
      this.#context.onAgentChange(model)
    }
  }

  /** Records which candidate versions have reached the node, and clears that record for the node's other models. */
  setReceived(node: string, candidates: readonly Desired[]): void {
    for (const model of this.#getModels(node)) {
      const found = candidates.find(({ namespace, name }) => isNamed(model, namespace, name))
      if (model.agents.setReceived(node, found?.version)) model.rollout?.queueReconcile()
    }
  }

  setConnected(node: string, connected: boolean): void {
    if (connected) this.#connected.add(node)
    else this.#connected.delete(node)
    for (const model of this.#getModels(node)) {
      if (!model.agents.setConnected(node, connected, this.#context.clock.now())) continue
      model.rollout?.queueReconcile()
      this.#context.onAgentChange(model)
    }
  }

  async stop(): Promise<void> {
    await this.#writes.run(async () => this.#save())
    clearTimeout(this.#saveTimer)
  }

  #getModels(node: string): Iterable<Model> {
    return this.#modelsByNode.get(node) ?? []
  }

  #scheduleSave(model: Model): void {
    this.#unsaved.add(model)
    this.#saveTimer ??= setTimeout(() => {
      this.#saveTimer = undefined
      this.#writes.add(async () => this.#save())
    }, SAVE_INTERVAL_MS)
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
        this.#scheduleSave(model)
      }
    }
  }
}
