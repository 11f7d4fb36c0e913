// Runs one campaign: starts it, opens the planned round and executes the decisions of `decideRound`. Each reconcile
// pass starts from the persisted records, so it can resume after a failure or crash at any point.
import type { Logger } from 'pino'
import { toRequestError } from '../errors.ts'
import { observeRound, type HubMetrics } from '../server/metrics.ts'
import { wakeAfter, type WallClock } from '#util/clock.ts'
import type { AttemptRecord } from '../store/records.ts'
import type { Campaign } from './campaign.ts'
import { buildCommit } from './commit.ts'
import { decideRound, listCutOff, type RoundDecision } from './decide.ts'
import { findNextOfflineMs } from './offline-nodes.ts'
import { getRoundFacts } from './round-facts.ts'
import { describeFullDisk } from './disk-reserve.ts'
import type { Round } from './round.ts'
import type { Stages } from './stages.ts'

export interface RunnerContext {
  readonly stages: Stages
  readonly clock: WallClock
  readonly logger: Logger
  readonly metrics: HubMetrics
  /** This server's name in messages. Defaults to the hub. */
  readonly self?: string
  /** Called when blobs may have become unreferenced. */
  readonly sweep: () => void
}

const MAX_SLEEP_MS = 60_000
const RETRY_MS = 5_000

export class CampaignRunner {
  readonly #campaign: Campaign
  readonly #context: RunnerContext
  readonly #log: Logger
  readonly #stopObserving: () => void
  #cancelTimer = (): void => undefined
  #running: Promise<void> | undefined
  #isDirty = false

  constructor(campaign: Campaign, context: RunnerContext) {
    this.#campaign = campaign
    this.#context = context
    this.#log = context.logger.child({ campaign: campaign.uid })
    campaign.begin(context.clock.now())
    this.#stopObserving = campaign.observe(() => this.wake())
    this.wake()
  }

  /** Schedules a reconcile pass. Repeated calls are coalesced. */
  wake(): void {
    this.#isDirty = true
    this.#running ??= this.#runPasses().finally(() => {
      this.#running = undefined
    })
  }

  /** Reconciles the campaign and resolves when no more work is due. */
  async settle(): Promise<void> {
    this.wake()
    while (this.#running) await this.#running
  }

  async stop(): Promise<void> {
    this.#stopObserving()
    this.#cancelTimer()
    await this.#campaign.stop()
    await this.#running
    this.#cancelTimer()
  }

  async #runPasses(): Promise<void> {
    // Yield first, so that `wake` never runs a pass inside the change that triggered it.
    await Promise.resolve()
    while (this.#isDirty && !this.#campaign.signal.aborted) {
      this.#isDirty = false
      this.#cancelTimer()
      const sleepMs = await this.#guardedPass()
      if (sleepMs === undefined) continue
      this.#cancelTimer = wakeAfter(this.#context.clock, Math.min(sleepMs, MAX_SLEEP_MS), () => this.wake())
    }
  }

  async #guardedPass(): Promise<number | undefined> {
    try {
      const sleepMs = await this.#pass()
      this.#campaign.blockers.setPassFailure(undefined)
      const isFull = await this.#campaign.blockers.isDiskFull()
      return isFull ? Math.min(sleepMs ?? RETRY_MS, RETRY_MS) : sleepMs
    } catch (error) {
      if (this.#campaign.signal.aborted) return undefined
      this.#log.error({ err: error }, 'failed to reconcile campaign; retrying')
      const { reason, message } = toRequestError(error, this.#context.self)
      const detail = reason === 'DiskFull' ? await describeFullDisk(this.#campaign) : message
      this.#campaign.blockers.setPassFailure({ reason, message: detail })
      return RETRY_MS
    }
  }

  /** Does all work that is due. Returns the milliseconds until more work is due, if any is scheduled. */
  async #pass(): Promise<number | undefined> {
    const beganMs = this.#context.clock.now()
    await this.#context.stages.prepare(this.#campaign)
    if (await this.#openPlannedRound()) this.#campaign.changed()
    for (;;) {
      const round = this.#campaign.current
      if (!round || this.#campaign.failure) return undefined
      const decision = await this.#decideAndRecord(round)
      if (decision.act === 'wait') {
        // Wake up when the next node counts as offline, so that `prepare` can end the survey or notify the zones.
        const offlineMs = findNextOfflineMs(this.#campaign, round, beganMs)
        const wakeAtMs = Math.min(decision.wakeAtMs ?? Infinity, offlineMs)
        return wakeAtMs === Infinity ? undefined : Math.max(1, wakeAtMs - this.#context.clock.now())
      }
      if (decision.act === 'merge' && !(await this.#context.stages.afterCommit(this.#campaign, round)))
        return undefined
      this.#campaign.changed()
    }
  }

  /** Opens the planned round or attempt, if it is the next one. */
  async #openPlannedRound(): Promise<boolean> {
    const campaign = this.#campaign
    const nextAttempt = (): AttemptRecord | undefined =>
      this.#context.stages.attemptToOpen(campaign, this.#context.clock.now())
    if (!nextAttempt()) return false
    return campaign.locked(async () => {
      const attempt = nextAttempt()
      if (attempt) await campaign.open(attempt)
      return attempt !== undefined
    })
  }

  /** Decides and persists under one lock, so no update arrives in between. A decision to wait needs no lock. */
  async #decideAndRecord(round: Round): Promise<RoundDecision> {
    const { stages, clock } = this.#context
    const decide = (): RoundDecision => {
      const decision = decideRound(getRoundFacts(this.#campaign, round), clock.now())
      const isHeld = decision.act === 'close' && stages.mayClose?.(this.#campaign, round) === false
      return isHeld ? { phase: decision.phase, act: 'wait' } : decision
    }
    const unlocked = decide()
    if (unlocked.act === 'wait') return unlocked
    return this.#campaign.locked(async () => {
      const decision = decide()
      await this.#record(round, decision)
      return decision
    })
  }

  async #record(round: Round, decision: RoundDecision): Promise<void> {
    const nowMs = this.#context.clock.now()
    switch (decision.act) {
      case 'commit': {
        const commit = buildCommit(this.#campaign.counted.get(round.number).values(), nowMs)
        const cutOff = listCutOff(getRoundFacts(this.#campaign, round), nowMs)
        await round.save('commit', cutOff.length > 0 ? { ...commit, cutOff } : commit)
        break
      }
      case 'endShort':
        await round.save('short', {
          attempt: round.attempt.attempt,
          closedMs: nowMs,
          reason: decision.reason,
        })
        this.#context.metrics.roundsEnded.inc({ outcome: 'short' })
        break
      case 'close':
        await (this.#context.stages.close?.(this.#campaign, round, nowMs) ??
          round.save('closed', { closedMs: nowMs }))
        this.#context.metrics.roundsEnded.inc({ outcome: 'done' })
        observeRound(this.#context.metrics, round, nowMs)
        await this.#campaign.pruneOldRounds()
        this.#context.sweep()
        break
      case 'wait':
      case 'merge':
    }
  }
}
