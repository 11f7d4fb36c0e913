// Runs one campaign: starts it, opens the planned round and executes the decisions of `decideRound`. `Stages` holds the
// differences between hub and edge controller. Each pass starts from the records, so it can resume after a failure or
// crash at any point.
import type { Logger } from 'pino'
import { toRequestError } from '../errors.ts'
import type { HubMetrics } from '../server/metrics.ts'
import { wakeAfter, type Clock } from '../clock.ts'
import type { AttemptRecord } from '../store/records.ts'
import type { Campaign } from './campaign.ts'
import { commitOf } from './commit.ts'
import { decideRound, type RoundDecision } from './decide.ts'
import { factsOf } from './facts.ts'
import { fullDisk } from './room-for-updates.ts'
import type { Round } from './round.ts'
import type { Stages } from './stages.ts'

export interface RunnerContext {
  readonly stages: Stages
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: HubMetrics
  /** This server's name in messages. Defaults to the hub. */
  readonly self?: string
  /** Called when blobs may have become unreferenced. */
  readonly sweep: () => void
}

const LONGEST_SLEEP_MS = 60_000
const RETRY_MS = 5_000

export class CampaignRunner {
  readonly #campaign: Campaign
  readonly #context: RunnerContext
  readonly #log: Logger
  readonly #stopObserving: () => void
  #cancelTimer = (): void => undefined
  #running: Promise<void> | undefined
  #again = false

  constructor(campaign: Campaign, context: RunnerContext) {
    this.#campaign = campaign
    this.#context = context
    this.#log = context.logger.child({ campaign: campaign.uid })
    campaign.begin(context.clock.now())
    this.#stopObserving = campaign.observe(() => this.poke())
    this.poke()
  }

  /** Schedules a pass. Repeated calls are coalesced. */
  poke(): void {
    this.#again = true
    this.#running ??= this.#runPasses().finally(() => {
      this.#running = undefined
    })
  }

  /** Runs a pass and resolves when all due work is done. */
  async settle(): Promise<void> {
    this.poke()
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
    while (this.#again && !this.#campaign.signal.aborted) {
      this.#again = false
      this.#cancelTimer()
      const sleepMs = await this.#guardedPass()
      if (sleepMs === undefined) continue
      this.#cancelTimer = wakeAfter(this.#context.clock, Math.min(sleepMs, LONGEST_SLEEP_MS), () =>
        this.poke(),
      )
    }
  }

  async #guardedPass(): Promise<number | undefined> {
    try {
      const sleepMs = await this.#pass()
      this.#campaign.hindrances.passFailed(undefined)
      const isFull = await this.#campaign.hindrances.isShort()
      return isFull ? Math.min(sleepMs ?? RETRY_MS, RETRY_MS) : sleepMs
    } catch (error) {
      if (this.#campaign.signal.aborted) return undefined
      this.#log.error({ err: error }, 'campaign pass failed; retrying')
      const { reason, message } = toRequestError(error, this.#context.self)
      const said = reason === 'DiskFull' ? await fullDisk(this.#campaign) : message
      this.#campaign.hindrances.passFailed({ reason, message: said })
      return RETRY_MS
    }
  }

  /** Does all due work. Returns the delay in milliseconds until the next timed step, if any. */
  async #pass(): Promise<number | undefined> {
    await this.#context.stages.prepare(this.#campaign)
    if (await this.#openPlannedRound()) this.#campaign.changed()
    for (;;) {
      const round = this.#campaign.current
      if (!round || this.#campaign.failure) return undefined
      const decision = await this.#decideAndRecord(round)
      if (decision.act === 'wait') {
        return decision.wakeAtMs === undefined
          ? undefined
          : Math.max(1, decision.wakeAtMs - this.#context.clock.now())
      }
      if (decision.act === 'merge' && !(await this.#context.stages.afterCommit(this.#campaign, round)))
        return undefined
      this.#campaign.changed()
    }
  }

  /** Opens the planned round or attempt, if it is the next one. */
  async #openPlannedRound(): Promise<boolean> {
    const campaign = this.#campaign
    const wanted = (): AttemptRecord | undefined =>
      this.#context.stages.attemptToOpen(campaign, this.#context.clock.now())
    if (!wanted()) return false
    return campaign.locked(async () => {
      const attempt = wanted()
      if (attempt) await campaign.open(attempt)
      return attempt !== undefined
    })
  }

  /**
   * Decides and persists under one lock, so that no update arrives in between. The common decision, to wait, takes no
   * lock.
   */
  async #decideAndRecord(round: Round): Promise<RoundDecision> {
    const decide = (): RoundDecision => decideRound(factsOf(this.#campaign, round), this.#context.clock.now())
    const seen = decide()
    if (seen.act === 'wait') return seen
    return this.#campaign.locked(async () => {
      const decision = decide()
      await this.#record(round, decision)
      return decision
    })
  }

  async #record(round: Round, decision: RoundDecision): Promise<void> {
    const nowMs = this.#context.clock.now()
    switch (decision.act) {
      case 'commit':
        await round.save('commit', commitOf(this.#campaign.counted.of(round.number).values(), nowMs))
        break
      case 'endShort':
        await round.save('short', {
          attempt: round.attempt.attempt,
          closedMs: nowMs,
          reason: decision.reason,
        })
        this.#context.metrics.roundsEnded.inc({ outcome: 'short' })
        break
      case 'close':
        await round.save('closed', { closedMs: nowMs })
        this.#context.metrics.roundsEnded.inc({ outcome: 'done' })
        await this.#campaign.forgetOldRounds()
        this.#context.sweep()
        break
      case 'wait':
      case 'merge':
    }
  }
}
