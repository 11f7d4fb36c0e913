// The reconcile loop of one model's rollout: runs the decider after changes, rate-limited, and reports failures.
import type { Logger } from 'pino'
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import { wakeAfter, type Clock } from '#federation/coordinator/clock.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import { sleep } from '#federation/coordinator/sleep.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { digestOfRollout } from '#operator/rollout-digest.ts'
import type { Model } from '../model.ts'
import { Decider } from './decider.ts'
import type { Retreat } from './going-back.ts'
import { RolloutFile } from './rollout-file.ts'
import { NOT_LOOKED_YET } from './state.ts'
import type { RestoredOutcome, RolloutOfModel, RolloutOutcome, Wish } from './wish.ts'

export interface RolloutContext {
  readonly clock: Clock
  readonly logger: Logger
  readonly renew: Retreat['renew']
  /** Called when the rollout status, or the desired state of these nodes, may have changed. */
  readonly onChange: (model: Model, nodes: readonly string[]) => void
}

/** Minimum time between reconciles, because thousands of agents report continuously. */
const LOOK_EVERY_MS = 1_000
const LONGEST_SLEEP_MS = 60_000

interface Trouble {
  readonly cause: string
  /** Reason and message for the status. `cause` only deduplicates log lines. */
  readonly reason: string
  readonly message: string
}

export class Rollout implements RolloutOfModel {
  readonly #model: Model
  readonly #context: RolloutContext
  readonly #decider: Decider
  readonly #stopping = new AbortController()
  /** Why the last reconcile failed. */
  #trouble: Trouble | undefined
  #looking: Promise<void> | undefined
  #deciding: Promise<number> | undefined
  #isNew = false
  #cancelTimer = (): void => undefined

  private constructor(model: Model, context: RolloutContext, file: RolloutFile) {
    this.#model = model
    this.#context = context
    const onDecided = (nodes: readonly string[]): void => {
      this.#trouble = undefined
      context.onChange(model, nodes)
    }
    this.#decider = new Decider(model, { ...context, onDecided }, file)
  }

  static async load(model: Model, context: RolloutContext): Promise<Rollout> {
    return new Rollout(model, context, await RolloutFile.open(model.directory))
  }

  poke(): void {
    if (!this.#model.plan.rollout && !this.#decider.state && !this.outcome) return
    this.#isNew = true
    this.#looking ??= this.#look().finally(() => (this.#looking = undefined))
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#looking
    this.#cancelTimer()
  }

  /** The status for the operator; undefined without spec.rollout. */
  get state(): RolloutState | undefined {
    if (!this.#model.plan.rollout) return undefined
    const state = this.#decider.state ?? NOT_LOOKED_YET
    if (!this.#trouble) return state
    const { reason, message } = this.#trouble
    const specDigest = digestOfRollout(this.#model.plan.rollout.rollout)
    return { ...state, stable: this.#decider.stable, reason, message, specDigest }
  }

  get base(): VersionRecord | undefined {
    return this.#decider.base
  }

  get outcome(): RolloutOutcome | undefined {
    return this.#decider.outcome
  }

  async restore(outcome: RestoredOutcome): Promise<void> {
    // Wait for an in-flight decision, which is based on stale progress and would overwrite the restore.
    await this.#deciding
    await this.#decider.restore(outcome)
  }

  isPinnedOrRejected(version: number): boolean {
    return this.#decider.isPinnedOrRejected(version)
  }

  wishFor(node: string): Wish | undefined {
    return this.#decider.wishFor(node)
  }

  async #look(): Promise<void> {
    const { clock } = this.#context
    const ended = AbortSignal.any([this.#model.deleted.signal, this.#stopping.signal])
    // Yield first, so that changes made in the same tick are reconciled together.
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

  /** Reports a failed reconcile in the status. Retries run every second, so each cause is logged only once. */
  #standStill(error: unknown): void {
    const { onChange, logger } = this.#context
    const { reason, message } = toRequestError(error)
    const cause = error instanceof Error && 'code' in error ? String(error.code) : String(error)
    if (this.#trouble?.cause === cause) return
    logger.error({ err: error, model: this.#model.plan.uid }, 'failed to reconcile rollout; retrying')
    this.#trouble = { cause, reason, message: `the rollout is stalled: ${message}` }
    onChange(this.#model, [])
  }

  async #decide(): Promise<number> {
    return this.#model.isFrozen ? Number.POSITIVE_INFINITY : this.#decider.decide()
  }
}
