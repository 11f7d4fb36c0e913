// Runs one model's planner and returns each node's target version. Persists a decision before notifying nodes.
import { isUntrained } from '#federation/artifact/untrained.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { RolloutPlan, RolloutState } from '#federation/wire/generated/tributary.ts'
import type { WallClock } from '#util/clock.ts'
import { updateBaselines, type Baselines } from './gates/baselines.ts'
import {
  buildDecision,
  findSwitchTime,
  getSwitchPolicy,
  keepsVersion,
  listAffectedNodes,
  type Decision,
} from './decision.ts'
import { FleetView, type ServedModel } from './fleet-view.ts'
import { evaluateGate } from './gates/gates.ts'
import { prepareRollback, type RollbackInput } from './rollback.ts'
import type { Plan } from './planner/types.ts'
import { planRollout } from './planner/planner.ts'
import {
  findPreviousStable,
  isRejected,
  isRolledBack,
  isWithdrawn,
  restorePrevious,
  listDisplaced,
  listQueuedVersions,
  type Progress,
} from './planner/progress.ts'
import { applyRequests, markRequestsHandled } from './planner/user-requests.ts'
import type { RolloutFile } from './rollout-file.ts'
import { parseRules, type Rules } from './rules.ts'
import { getInstalledVersion, type FleetNode } from './planner/step-nodes.ts'
import type { RestoredOutcome, RolloutOutcome, NodeTarget } from './target.ts'

interface DeciderContext {
  readonly clock: Pick<WallClock, 'now'>
  readonly renew: RollbackInput['renew']
  /** The desired state of these nodes may have changed. */
  readonly onDecided: (nodes: readonly string[]) => void
}

export class Decider {
  readonly #model: ServedModel
  readonly #context: DeciderContext
  readonly #fleet: FleetView
  readonly #file: RolloutFile
  #startedMs: number | undefined
  #initialStable: number | undefined
  #decision: Decision | undefined
  #parsed: { plan: RolloutPlan; rules: Rules } | undefined

  constructor(model: ServedModel, context: DeciderContext, file: RolloutFile) {
    this.#model = model
    this.#context = context
    this.#file = file
    this.#fleet = new FleetView(model)
  }

  /** Undefined until this process has made its first decision. */
  get state(): RolloutState | undefined {
    return this.#decision?.state
  }

  get stable(): number {
    return this.#progress?.stable ?? 0
  }

  /** The version that campaigns start from. Pins and rejections apply immediately, without waiting for a reconcile. */
  get base(): VersionRecord | undefined {
    const { latest, versions, plan } = this.#model
    const { progress: stored } = this.#file
    if (!stored || !plan.rollout) return latest
    const { spec } = this.#getRules(plan.rollout)
    const input = { spec, ...toPlanned(versions), nowMs: this.#context.clock.now() }
    const { progress } = applyRequests(input, stored)
    // If no node serves the model, no version becomes stable. Campaigns must still build on each other.
    const isUnserved = plan.servingNodes.length === 0 && spec.pin === undefined
    const newest = listQueuedVersions(input.versions, progress).at(-1) ?? progress.candidate?.version
    const base = (isUnserved ? newest : undefined) ?? progress.stable
    return versions.find(({ version }) => version === base) ?? latest
  }

  get outcome(): RolloutOutcome | undefined {
    const { progress } = this.#file
    return progress && { stable: progress.stable, refused: progress.refused.map(({ version }) => version) }
  }

  get neededVersions(): number[] {
    const { plan, versions } = this.#model
    const progress = plan.rollout && this.#progress
    if (!plan.rollout || !progress) return []
    const { pin, retry } = this.#getRules(plan.rollout).spec
    const numbers = toNumbers(versions)
    const named = [progress.candidate?.version, findPreviousStable(numbers, progress), pin, retry?.version]
    return [progress.stable, ...named.flatMap((each) => each ?? []), ...listQueuedVersions(numbers, progress)]
  }

  async restore({ stable, refused, previous, skipped = [] }: RestoredOutcome): Promise<void> {
    const known = this.#file.progress?.refused ?? []
    const atMs = this.#context.clock.now()
    const refusals = refused.map(
      (version) =>
        known.find((refusal) => refusal.version === version) ?? {
          version,
          reason: 'Restored',
          message: skipped.includes(version)
            ? `version ${version} was lost, and skipped by spec.recovery.skipVersions`
            : `version ${version} was rejected before the hub was restored`,
          atMs,
        },
    )
    const { progress: outdated } = this.#file
    const { handled, attempt } = outdated ?? {}
    const earlier = restorePrevious(outdated, stable, previous)
    const { rollout } = this.#model.plan
    const wanted = rollout && this.#getRules(rollout).spec
    // Suppose the backup has version 3 as stable, but the fleet is now on 2. Version 3 may roll out again only if no
    // other rollout has started since the backup. A pin or a pause in the spec is our only evidence of that.
    const mayReturn = outdated && (wanted?.pin !== undefined || wanted?.paused)
    const displaced = mayReturn ? listDisplaced(outdated, stable) : undefined
    const progress = { stable, refused: refusals, previous: earlier, displaced, handled, attempt }
    await this.#file.write({ progress: wanted ? markRequestsHandled(wanted, progress) : progress })
    this.#decision = undefined
  }

  isPinnedOrRejected(version: number): boolean {
    const { rollout } = this.#model.plan
    const { progress } = this.#file
    if (!rollout) return false
    return (
      this.#getRules(rollout).spec.pin !== undefined ||
      (progress !== undefined && isRejected(progress, version))
    )
  }

  getTarget(node: string): NodeTarget | undefined {
    const { latest, versions, plan } = this.#model
    const progress = plan.rollout && this.#progress
    if (!progress) return latest && { version: latest, manifest: latest.manifest }
    const { stable, candidate } = progress
    const isNotified = candidate !== undefined && this.#decision?.notified.has(node) === true
    const wanted = this.#resolveVersion(node, isNotified ? candidate.version : stable, progress)
    // If the hub lost the node's version, use the stable version. The newest version may still be a canary.
    const find = (number: number) => versions.find((each) => each.version === number)
    const version = find(wanted) ?? find(stable) ?? latest
    if (!version) return undefined
    const manifest = this.#file.wasRolledBack(node, version.version)
      ? (version.renewed ?? version).manifest
      : version.manifest
    const handling = this.#decision && getSwitchPolicy(this.#decision, node)
    const upcoming = versions.find((each) => each.version === candidate?.version && each.version > wanted)
    return { version, manifest, handling, upcoming }
  }

  /** Until progress is persisted, the first version sent to nodes stays stable, even if newer versions appear. */
  get #progress(): Progress | undefined {
    if (this.#file.progress) return this.#file.progress
    this.#initialStable ??= this.#model.latest?.version
    return this.#initialStable === undefined ? undefined : { stable: this.#initialStable, refused: [] }
  }

  #getRules(plan: RolloutPlan): Rules {
    if (this.#parsed?.plan !== plan) this.#parsed = { plan, rules: parseRules(plan) }
    return this.#parsed.rules
  }

  /** Uses the node's latest report, which may be newer than the last decision, to avoid accidental downgrades. */
  #resolveVersion(node: string, planned: number, progress: Progress): number {
    const installed = this.#fleet.getVersion(node)
    if (installed === 0) return planned
    // Every node keeps its version until this process has made its first decision.
    if (!this.#decision || keepsVersion(this.#decision, node)) return installed
    return installed > planned && !isRolledBack(progress, installed) ? installed : planned
  }

  /** Returns the time at which to decide again even without new reports. */
  async decide(): Promise<number> {
    const { clock, onDecided } = this.#context
    const { plan: modelPlan, versions } = this.#model
    const nowMs = clock.now()
    if (!modelPlan.rollout) {
      this.#decision = undefined
      this.#initialStable = undefined
      onDecided(modelPlan.servingNodes)
      // All nodes get the newest version now. Delete the saved progress so that a later rollout starts from there.
      await this.#file.remove()
      return Number.POSITIVE_INFINITY
    }
    const rules = this.#getRules(modelPlan.rollout)
    const orderVersion = this.#file.progress?.candidate?.version ?? versions.at(-1)?.version ?? 0
    const before = this.#file.progress?.stable ?? 0
    const nodes = this.#fleet.nodes(orderVersion, {
      held: rules.heldNodes,
      notified: new Set(this.#file.told),
      nowMs,
    })
    const switchTime = findSwitchTime(rules, nowMs)
    const plan = planRollout({
      spec: rules.spec,
      ...toPlanned(versions),
      progress: this.#progress,
      nodes,
      nowMs,
      startedMs: (this.#startedMs ??= nowMs),
      isWindowAhead: switchTime !== undefined && switchTime.opensMs > nowMs,
      evaluateGate: (gate, version, measured) =>
        evaluateGate(
          gate,
          ...this.#fleet.counts(gate.metric, { version, before, baselines: this.#file.baselines }, measured),
        ),
    })
    if (!plan) return Number.POSITIVE_INFINITY
    const next = buildDecision(rules, plan, {
      nodes,
      nowMs,
      versions: toNumbers(versions),
    })
    const leaving = this.#listRollbackNodes(plan, nodes)
    const back = await prepareRollback(this.#file.back, {
      stable: plan.progress.stable,
      versions,
      nodes: leaving,
      getSignedAtMs: (node) => this.#fleet.getSignedAtMs(node),
      renew: this.#context.renew,
    })
    await this.#file.write({
      progress: plan.progress,
      told: plan.progress.candidate && next.everNotified,
      back,
      baselines: this.#computeBaselines(next, nodes),
    })
    const affected = listAffectedNodes(this.#decision, next, modelPlan.servingNodes)
    this.#decision = next
    this.#fleet.recordNotified(nodes, next.everNotified, nowMs)
    onDecided([...leaving.map(({ name }) => name), ...affected])
    return getNextWakeMs(next, nowMs)
  }

  #computeBaselines({ plan, notified }: Decision, nodes: readonly FleetNode[]): Baselines | undefined {
    const { candidate } = plan.progress
    if (!candidate?.isRetry) return undefined
    const joining = nodes
      .filter(({ name, wasNotified: wasSent }) => notified.has(name) && !wasSent)
      .map(({ name }) => name)
    return updateBaselines(this.#file.baselines, joining, (node) =>
      this.#fleet.getNodeCounts(node, candidate.version),
    )
  }

  /** Returns the nodes that report a rolled-back version or may have received one without reporting it yet. */
  #listRollbackNodes({ progress }: Plan, nodes: readonly FleetNode[]): FleetNode[] {
    const isAbandoned = isWithdrawn(progress, this.#file.progress?.candidate?.version ?? 0)
    return nodes.filter(
      (node) => isWithdrawn(progress, getInstalledVersion(node)) || (isAbandoned && node.wasNotified),
    )
  }
}

function getNextWakeMs({ plan, switchTime }: Decision, nowMs: number): number {
  const windowMs = switchTime && (switchTime.opensMs > nowMs ? switchTime.opensMs : switchTime.closesMs)
  return Math.min(plan.wakeAtMs ?? Number.POSITIVE_INFINITY, windowMs ?? Number.POSITIVE_INFINITY)
}

const toNumbers = (versions: readonly VersionRecord[]): number[] => versions.map(({ version }) => version)

function toPlanned(records: readonly VersionRecord[]): {
  versions: number[]
  fallbacks: Map<number, number>
  untrained: number[]
} {
  const pairs = records.flatMap(({ version, quantization }) =>
    quantization?.fallbackVersion === undefined ? [] : [[version, quantization.fallbackVersion] as const],
  )
  return {
    versions: toNumbers(records),
    fallbacks: new Map(pairs),
    untrained: toNumbers(records.filter(isUntrained)),
  }
}
