// The rollout of one model: decides again when something is new, at a limited rate, and reports when deciding fails.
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
  readonly #decider: Decider
  readonly #stopping = new AbortController()
  /** Why the last look came to no end. */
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

  /** For the operator; undefined without a rollout. */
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
    // A decision that is being written was made from the outdated progress.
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

  async #decide(): Promise<number> {
    return this.#model.isFrozen ? Number.POSITIVE_INFINITY : this.#decider.decide()
  }
}
