// Runs the planner for one model, persists the decision, and returns each node's target. Persists before notifying.
import type { Clock } from '#federation/coordinator/clock.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { RolloutPlan, RolloutState } from '#federation/wire/generated/tributary.ts'
import { updateBaselines, type Baselines } from './baselines.ts'
import { decidedBy, handlingOf, isKept, nodesConcerned, type Decided } from './decided.ts'
import { FleetView, type ServedModel } from './fleet-view.ts'
import { judge } from './gates.ts'
import { goBack, type Retreat } from './going-back.ts'
import type { Plan } from './plan.ts'
import { planRollout } from './planner.ts'
import { isRefused, isRolledBack, restorePrevious, waitingVersions, type Progress } from './progress.ts'
import { applyRequests, markRequestsHandled } from './requests.ts'
import type { RolloutFile } from './rollout-file.ts'
import { rulesOf, type Rules } from './rules.ts'
import { installedOn, type FleetNode } from './step-nodes.ts'
import { nodesEverTold } from './told.ts'
import type { RestoredOutcome, RolloutOutcome, Wish } from './wish.ts'

interface DeciderContext {
  readonly clock: Pick<Clock, 'now'>
  readonly renew: Retreat['renew']
  /** The desired state of these nodes may have changed. */
  readonly onDecided: (nodes: readonly string[]) => void
}

export class Decider {
  readonly #model: ServedModel
  readonly #context: DeciderContext
  readonly #fleet: FleetView
  readonly #file: RolloutFile
  #first: number | undefined
  #decided: Decided | undefined
  #parsed: { plan: RolloutPlan; rules: Rules } | undefined

  constructor(model: ServedModel, context: DeciderContext, file: RolloutFile) {
    this.#model = model
    this.#context = context
    this.#file = file
    this.#fleet = new FleetView(model)
  }

  /** Undefined until this process has made its first decision. */
  get state(): RolloutState | undefined {
    return this.#decided?.state
  }

  get stable(): number {
    return this.#progress?.stable ?? 0
  }

  /** The version that campaigns start from. Pins and rejections apply immediately, without waiting for a reconcile. */
  get base(): VersionRecord | undefined {
    const { latest, versions, plan } = this.#model
    const { progress: stored } = this.#file
    if (!stored || !plan.rollout) return latest
    const { wanted } = this.#rulesOf(plan.rollout)
    const input = { wanted, versions: numbersOf(versions), nowMs: this.#context.clock.now() }
    const { progress } = applyRequests(input, stored)
    // Without serving nodes no version becomes stable, but campaigns must still build on each other.
    const isUnserved = plan.servingNodes.length === 0 && wanted.pin === undefined
    const newest = waitingVersions(input.versions, progress).at(-1) ?? progress.candidate?.version
    const base = (isUnserved ? newest : undefined) ?? progress.stable
    return versions.find(({ version }) => version === base) ?? latest
  }

  get outcome(): RolloutOutcome | undefined {
    const { progress } = this.#file
    return progress && { stable: progress.stable, refused: progress.refused.map(({ version }) => version) }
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
    const progress = { stable, refused: refusals, previous: earlier, handled, attempt }
    const { rollout } = this.#model.plan
    const wanted = rollout && this.#rulesOf(rollout).wanted
    await this.#file.write({ progress: wanted ? markRequestsHandled(wanted, progress) : progress })
    this.#decided = undefined
  }

  isPinnedOrRejected(version: number): boolean {
    const { rollout } = this.#model.plan
    const { progress } = this.#file
    if (!rollout) return false
    return (
      this.#rulesOf(rollout).wanted.pin !== undefined ||
      (progress !== undefined && isRefused(progress, version))
    )
  }

  wishFor(node: string): Wish | undefined {
    const { latest, versions, plan } = this.#model
    const progress = plan.rollout && this.#progress
    if (!progress) return latest && { version: latest, manifest: latest.manifest }
    const { stable, candidate } = progress
    const isTold = candidate !== undefined && this.#decided?.told.has(node) === true
    const wanted = this.#versionFor(node, isTold ? candidate.version : stable, progress)
    // If the hub has lost the node's version, prefer the stable one: the newest may not have passed its steps.
    const find = (number: number) => versions.find((each) => each.version === number)
    const version = find(wanted) ?? find(stable) ?? latest
    if (!version) return undefined
    const manifest = this.#file.wentBack(node, version.version)
      ? (version.renewed ?? version).manifest
      : version.manifest
    const handling = this.#decided && handlingOf(this.#decided, node)
    const upcoming = versions.find((each) => each.version === candidate?.version && each.version > wanted)
    return { version, manifest, handling, upcoming }
  }

  /** Until progress is persisted, the first version handed out stays stable, even if newer ones are published. */
  get #progress(): Progress | undefined {
    if (this.#file.progress) return this.#file.progress
    this.#first ??= this.#model.latest?.version
    return this.#first === undefined ? undefined : { stable: this.#first, refused: [] }
  }

  #rulesOf(plan: RolloutPlan): Rules {
    if (this.#parsed?.plan !== plan) this.#parsed = { plan, rules: rulesOf(plan) }
    return this.#parsed.rules
  }

  /** Uses the node's latest report, which may be newer than the last decision, to avoid accidental downgrades. */
  #versionFor(node: string, planned: number, progress: Progress): number {
    const installed = this.#fleet.versionOn(node)
    if (installed === 0) return planned
    // Every node keeps its version until this process has made its first decision.
    if (!this.#decided || isKept(this.#decided, node)) return installed
    return installed > planned && !isRolledBack(progress, installed) ? installed : planned
  }

  /** @returns the time at which to decide again even without new reports */
  async decide(): Promise<number> {
    const { clock, onDecided } = this.#context
    const { plan: modelPlan, versions } = this.#model
    const nowMs = clock.now()
    if (!modelPlan.rollout) {
      this.#decided = undefined
      this.#first = undefined
      onDecided(modelPlan.servingNodes)
      // All nodes get the newest version now. Drop the progress so that a later rollout starts from that version.
      await this.#file.remove()
      return Number.POSITIVE_INFINITY
    }
    const rules = this.#rulesOf(modelPlan.rollout)
    const drawn = this.#file.progress?.candidate?.version ?? versions.at(-1)?.version ?? 0
    const before = this.#file.progress?.stable ?? 0
    const nodes = this.#fleet.nodes(drawn, {
      held: rules.heldNodes,
      told: new Set(this.#file.told),
      nowMs,
    })
    const plan = planRollout({
      wanted: rules.wanted,
      versions: numbersOf(versions),
      progress: this.#progress,
      nodes,
      nowMs,
      judge: (gate, version, judged) =>
        judge(
          gate,
          ...this.#fleet.counts(gate.metric, { version, before, baselines: this.#file.baselines }, judged),
        ),
    })
    if (!plan) return Number.POSITIVE_INFINITY
    const next = decidedBy(rules, plan, { nodes, fleet: this.#fleet, nowMs, versions: numbersOf(versions) })
    const leaving = this.#nodesLeaving(plan, nodes)
    const back = await goBack(this.#file.back, {
      stable: plan.progress.stable,
      versions,
      nodes: leaving,
      floorOn: (node) => this.#fleet.floorOn(node),
      renew: this.#context.renew,
    })
    const told = plan.progress.candidate && nodesEverTold(nodes, next.told)
    await this.#file.write({
      progress: plan.progress,
      told,
      back,
      baselines: this.#baselinesFor(next, nodes),
    })
    const concerned = nodesConcerned(this.#decided, next, modelPlan.servingNodes)
    this.#decided = next
    onDecided([...leaving.map(({ name }) => name), ...concerned])
    return nextWakeMs(next, nowMs)
  }

  #baselinesFor({ plan, told }: Decided, nodes: readonly FleetNode[]): Baselines | undefined {
    const { candidate } = plan.progress
    if (!candidate?.isRetry) return undefined
    const joining = nodes.filter(({ name, wasTold }) => told.has(name) && !wasTold).map(({ name }) => name)
    return updateBaselines(this.#file.baselines, joining, (node) =>
      this.#fleet.countsOn(node, candidate.version),
    )
  }

  /** Returns the nodes that have a rolled-back version, or were sent it and may not have reported it yet. */
  #nodesLeaving({ progress }: Plan, nodes: readonly FleetNode[]): FleetNode[] {
    const isLeft = (version: number): boolean => version > progress.stable && isRolledBack(progress, version)
    const isAbandoned = isLeft(this.#file.progress?.candidate?.version ?? 0)
    return nodes.filter((node) => isLeft(installedOn(node)) || (isAbandoned && node.wasTold))
  }
}

function nextWakeMs({ plan, switchTime }: Decided, nowMs: number): number {
  const windowMs = switchTime && (switchTime.opensMs > nowMs ? switchTime.opensMs : switchTime.closesMs)
  return Math.min(plan.wakeAtMs ?? Number.POSITIVE_INFINITY, windowMs ?? Number.POSITIVE_INFINITY)
}

const numbersOf = (versions: readonly VersionRecord[]): number[] => versions.map(({ version }) => version)
