// The rollout of one model: asks the planner when something is new, writes down how far it has come, and says what each node should have.
// Nodes are told only what is on the disk already.
import type { Logger } from 'pino'
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import { wakeAfter, type Clock } from '#federation/coordinator/clock.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import { sleep } from '#federation/coordinator/sleep.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { Model } from '../model.ts'
import { decidedBy, handlingOf, isKept, nodesConcerned, type Decided } from './decided.ts'
import { FleetView } from './fleet-view.ts'
import { judge } from './gates.ts'
import { goBack, type Retreat } from './going-back.ts'
import { planRollout, type Plan } from './planner.ts'
import { newestWanted, type Progress } from './progress.ts'
import { RolloutFile } from './rollout-file.ts'
import { rulesOf } from './rules.ts'
import { NOT_LOOKED_YET } from './state.ts'
import type { FleetNode } from './step-nodes.ts'
import { nodesEverTold } from './told.ts'
import type { RolloutOfModel, RolloutOutcome, Wish } from './wish.ts'

export interface RolloutContext {
  readonly clock: Clock
  readonly logger: Logger
  readonly renew: Retreat['renew']
  /** These nodes may have to be told something else, and the operator of the state. */
  readonly onChange: (model: Model, nodes: readonly string[]) => void
}

/** Thousands of agents give news all the time: the fleet is looked at so often at most. */
const LOOK_EVERY_MS = 1_000
const LONGEST_SLEEP_MS = 60_000

interface Trouble {
  readonly cause: string
  /** For people. */
  readonly reason: string
  readonly message: string
}

export class Rollout implements RolloutOfModel {
  readonly #model: Model
  readonly #context: RolloutContext
  readonly #fleet: FleetView
  readonly #stopping = new AbortController()
  readonly #file: RolloutFile
  #first: number | undefined
  #decided: Decided | undefined
  /** Why the last look came to no end. */
  #trouble: Trouble | undefined
  #looking: Promise<void> | undefined
  #deciding: Promise<number> | undefined
  #isNew = false
  #cancelTimer = (): void => undefined

  private constructor(model: Model, context: RolloutContext, file: RolloutFile) {
    this.#model = model
    this.#context = context
    this.#file = file
    this.#fleet = new FleetView(model)
  }

  static async load(model: Model, context: RolloutContext): Promise<Rollout> {
    return new Rollout(model, context, await RolloutFile.open(model.directory))
  }

  poke(): void {
    if (!this.#model.plan.rollout && !this.#decided && !this.#file.progress) return
    this.#isNew = true
    this.#looking ??= this.#look().finally(() => (this.#looking = undefined))
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#looking
    this.#cancelTimer()
  }

  /** The newest that the fleet did not give back. */
  get base(): VersionRecord | undefined {
    const { latest, versions, plan } = this.#model
    const { progress } = this.#file
    if (!progress || !plan.rollout) return latest
    const newest = newestWanted(numbersOf(versions), progress)
    return versions.find(({ version }) => version === newest) ?? latest
  }

  /** For the operator; undefined without a rollout. */
  get state(): RolloutState | undefined {
    if (!this.#model.plan.rollout) return undefined
    const state = this.#decided?.state ?? NOT_LOOKED_YET
    if (!this.#trouble) return state
    const { reason, message } = this.#trouble
    return { ...state, stable: this.#progress?.stable ?? 0, reason, message }
  }

  get outcome(): RolloutOutcome | undefined {
    const { progress } = this.#file
    return progress && { stable: progress.stable, refused: progress.refused.map(({ version }) => version) }
  }

  async restore({ stable, refused }: RolloutOutcome): Promise<void> {
    // A decision that is being written was made from the outdated progress.
    await this.#deciding
    const known = this.#file.progress?.refused ?? []
    const atMs = this.#context.clock.now()
    const refusals = refused.map(
      (version) =>
        known.find((refusal) => refusal.version === version) ?? {
          version,
          reason: 'Restored',
          message: `version ${version} was rejected before the hub was restored`,
          atMs,
        },
    )
    await this.#file.write({ progress: { stable, refused: refusals } })
    this.#decided = undefined
  }

  wishFor(node: string): Wish | undefined {
    const { latest, versions, plan } = this.#model
    const progress = plan.rollout && this.#progress
    if (!progress) return latest && { version: latest, manifest: latest.manifest }
    const { stable, candidate } = progress
    const isTold = candidate !== undefined && this.#decided?.told.has(node) === true
    const wanted = this.#keptVersion(node) ?? (isTold ? candidate.version : stable)
    const version = versions.find((each) => each.version === wanted) ?? latest
    if (!version) return undefined
    const manifest = this.#file.wentBack(node, version.version)
      ? (version.renewed ?? version).manifest
      : version.manifest
    const handling = this.#decided && handlingOf(this.#decided, node)
    const upcoming = versions.find((each) => each.version === candidate?.version && each !== version)
    return { version, manifest, handling, upcoming }
  }

  /** The first version that a node was told of in steps is that of the fleet: further ones may come before this is written down. */
  get #progress(): Progress | undefined {
    if (this.#file.progress) return this.#file.progress
    this.#first ??= this.#model.latest?.version
    return this.#first === undefined ? undefined : { stable: this.#first, refused: [] }
  }

  /** All nodes keep what they have until this process has looked at the fleet. */
  #keptVersion(node: string): number | undefined {
    const version = !this.#decided || isKept(this.#decided, node) ? this.#fleet.versionOn(node) : 0
    return version === 0 ? undefined : version
  }

  async #look(): Promise<void> {
    const { clock } = this.#context
    const ended = AbortSignal.any([this.#model.deleted.signal, this.#stopping.signal])
    // Not within the call: what follows from the news in the same turn is seen with it.
    await Promise.resolve()
    while (this.#isNew && !ended.aborted) {
      this.#isNew = false
      this.#cancelTimer()
      this.#deciding = this.#decide().catch((error: unknown) => {
        if (!ended.aborted) this.#standStill(error)
        return clock.now() + LOOK_EVERY_MS
      })
      const wakeAtMs = await this.#deciding
      const sleepMs = Math.min(Math.max(LOOK_EVERY_MS, wakeAtMs - clock.now()), LONGEST_SLEEP_MS)
      if (this.#model.plan.rollout) this.#cancelTimer = wakeAfter(clock, sleepMs, () => this.poke())
      await sleep(Math.max(LOOK_EVERY_MS, this.#model.restMs), ended)
    }
  }

  /** It is tried again each second: the log has each cause once, and the operator tells people. */
  #standStill(error: unknown): void {
    const { onChange, logger } = this.#context
    const { reason, message } = toRequestError(error)
    const cause = error instanceof Error && 'code' in error ? String(error.code) : String(error)
    if (this.#trouble?.cause === cause) return
    logger.error({ err: error, model: this.#model.plan.uid }, 'a rollout cannot go on, trying again')
    this.#trouble = { cause, reason, message: `the rollout stands still: ${message}` }
    onChange(this.#model, [])
  }

  /** @returns when to look again though nothing is heard */
  async #decide(): Promise<number> {
    const { clock, onChange } = this.#context
    const { plan: modelPlan, versions } = this.#model
    const nowMs = clock.now()
    if (this.#model.isFrozen) return Number.POSITIVE_INFINITY
    if (!modelPlan.rollout) {
      this.#decided = undefined
      this.#first = undefined
      this.#trouble = undefined
      onChange(this.#model, modelPlan.servingNodes)
      // All nodes get the newest version now. That is where a later rollout begins, not where this one was.
      await this.#file.remove()
      return Number.POSITIVE_INFINITY
    }
    const rules = rulesOf(modelPlan.rollout)
    const drawn = this.#file.progress?.candidate?.version ?? versions.at(-1)?.version ?? 0
    const before = this.#file.progress?.stable ?? 0
    const nodes = this.#fleet.nodes(drawn, {
      held: rules.heldNodes,
      told: new Set(this.#file.told),
      stable: before,
      nowMs,
    })
    const plan = planRollout({
      wanted: rules.wanted,
      versions: numbersOf(versions),
      progress: this.#progress,
      nodes,
      nowMs,
      judge: (gate, version, judged) =>
        judge(gate, ...this.#fleet.counts(gate.metric, { version, before }, judged)),
    })
    if (!plan) return Number.POSITIVE_INFINITY
    const next = decidedBy(rules, plan, { nodes, fleet: this.#fleet, nowMs })
    const leaving = this.#nodesLeaving(plan, next.told, nodes)
    const back = await goBack(this.#file.back, {
      stable: plan.progress.stable,
      versions,
      nodes: leaving,
      floorOn: (node) => this.#fleet.floorOn(node),
      renew: this.#context.renew,
    })
    const told = plan.progress.candidate && nodesEverTold(nodes, next.told)
    await this.#file.write({ progress: plan.progress, told, back })
    this.#trouble = undefined
    const concerned = nodesConcerned(this.#decided, next, modelPlan.servingNodes)
    this.#decided = next
    onChange(this.#model, [...leaving.map(({ name }) => name), ...concerned])
    const windowEndsMs = next.switchTime?.closesMs ?? Number.POSITIVE_INFINITY
    const windowOpensMs =
      next.switchTime && next.switchTime.opensMs > nowMs ? next.switchTime.opensMs : windowEndsMs
    return Math.min(plan.wakeAtMs ?? Number.POSITIVE_INFINITY, windowOpensMs)
  }

  /** Nodes that have a higher version than they should, or were told of one that was refused. */
  #nodesLeaving(
    { progress, chosen }: Plan,
    told: ReadonlySet<string>,
    nodes: readonly FleetNode[],
  ): FleetNode[] {
    const { stable, candidate } = progress
    const before = this.#file.progress?.candidate?.version ?? 0
    const isGivenUp = !candidate && before > stable
    const isBack = ({ name, version, wasTold }: FleetNode): boolean =>
      (version > stable && !chosen.has(name) && !told.has(name)) || (isGivenUp && wasTold)
    return nodes.filter(isBack)
  }
}

const numbersOf = (versions: readonly VersionRecord[]): number[] => versions.map(({ version }) => version)
