// The rate-limited reconcile loop of one model's rollout. Runs the decider after changes and reports errors.
import type { Logger } from 'pino'
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import { wakeAfter, type WallClock } from '#util/clock.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { hashRollout } from '#federation/rollout-digest.ts'
import type { Model } from '../models/stored-model.ts'
import { Decider } from './decider.ts'
import type { RollbackInput } from './rollback.ts'
import { RolloutFile } from './rollout-file.ts'
import { INITIAL_STATE } from './status.ts'
import type { RestoredOutcome, ModelRollout, RolloutOutcome, NodeTarget } from './target.ts'

export interface RolloutContext {
  readonly clock: WallClock
  readonly logger: Logger
  readonly renew: RollbackInput['renew']
  /** Called when the rollout status, or the desired state of these nodes, may have changed. */
  readonly onChange: (model: Model, nodes: readonly string[]) => void
}

/** Minimum time between reconciles, because thousands of agents report continuously. */
const MIN_RECONCILE_INTERVAL_MS = 1_000
const MAX_SLEEP_MS = 60_000

interface ReconcileFailure {
  readonly cause: string
  /** The status shows `reason`. `cause` is used only to deduplicate log lines. */
  readonly reason: string
  readonly message: string
}

export class Rollout implements ModelRollout {
  readonly #model: Model
  readonly #context: RolloutContext
  readonly #decider: Decider
  readonly #stopping = new AbortController()
  #failure: ReconcileFailure | undefined
  #loop: Promise<void> | undefined
  #deciding: Promise<number> | undefined
  #isDirty = false
  #cancelTimer = (): void => undefined

  private constructor(model: Model, context: RolloutContext, file: RolloutFile) {
    this.#model = model
    this.#context = context
    const onDecided = (nodes: readonly string[]): void => {
      this.#failure = undefined
      context.onChange(model, nodes)
    }
    this.#decider = new Decider(model, { ...context, onDecided }, file)
  }

  static async load(model: Model, context: RolloutContext): Promise<Rollout> {
    return new Rollout(model, context, await RolloutFile.open(model.directory))
  }

  queueReconcile(): void {
    if (!this.#model.plan.rollout && !this.#decider.state && !this.outcome) return
    this.#isDirty = true
    this.#loop ??= this.#runLoop().finally(() => (this.#loop = undefined))
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#loop
    this.#cancelTimer()
  }

  /** The status for the operator; undefined without spec.rollout. */
  get state(): RolloutState | undefined {
    if (!this.#model.plan.rollout) return undefined
    const state = this.#decider.state ?? INITIAL_STATE
    if (!this.#failure) return state
    const { reason, message } = this.#failure
    const specDigest = hashRollout(this.#model.plan.rollout.rollout)
    return { ...state, stable: this.#decider.stable, reason, message, specDigest }
  }

  get base(): VersionRecord | undefined {
    return this.#decider.base
  }

  get outcome(): RolloutOutcome | undefined {
    return this.#decider.outcome
  }

  get neededVersions(): number[] {
    return this.#decider.neededVersions
  }

  async restore(outcome: RestoredOutcome): Promise<void> {
    // Wait for any running decision first. It uses stale progress and would overwrite the restored progress.
    await this.#deciding
    await this.#decider.restore(outcome)
  }

  isPinnedOrRejected(version: number): boolean {
    return this.#decider.isPinnedOrRejected(version)
  }

  getTarget(node: string): NodeTarget | undefined {
    return this.#decider.getTarget(node)
  }

  async #runLoop(): Promise<void> {
    const { clock } = this.#context
    const stopSignal = AbortSignal.any([this.#model.deleted.signal, this.#stopping.signal])
    // Yield first, so that changes made in the same tick are reconciled together.
    await Promise.resolve()
    while (this.#isDirty && !stopSignal.aborted) {
      this.#isDirty = false
      this.#cancelTimer()
      this.#deciding = this.#decide().catch((error: unknown) => {
        if (!stopSignal.aborted) this.#reportFailure(error)
        return clock.now() + MIN_RECONCILE_INTERVAL_MS
      })
      const wakeAtMs = await this.#deciding
      const sleepMs = Math.min(Math.max(MIN_RECONCILE_INTERVAL_MS, wakeAtMs - clock.now()), MAX_SLEEP_MS)
      if (this.#model.plan.rollout) this.#cancelTimer = wakeAfter(clock, sleepMs, () => this.queueReconcile())
      await sleepUnlessAborted(Math.max(MIN_RECONCILE_INTERVAL_MS, this.#model.throttleMs), stopSignal)
    }
  }

  /** Reports a failed reconcile in the status. Retries run every second, so each cause is logged only once. */
  #reportFailure(error: unknown): void {
    const { onChange, logger } = this.#context
    const { reason, message } = toRequestError(error)
    const cause = error instanceof Error && 'code' in error ? String(error.code) : String(error)
    if (this.#failure?.cause === cause) return
    logger.error({ err: error, model: this.#model.plan.uid }, 'failed to reconcile rollout; retrying')
    this.#failure = { cause, reason, message: `the rollout is stalled: ${message}` }
    onChange(this.#model, [])
  }

  async #decide(): Promise<number> {
    return this.#model.isFrozen ? Number.POSITIVE_INFINITY : this.#decider.decide()
  }
}
