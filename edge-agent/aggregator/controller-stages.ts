// The round stages that differ between an edge controller and the hub. The controller uses the hub's compiled graphs
// and opens the rounds that the hub plans. It sends committed updates to the hub for merging.
import type { Logger } from 'pino'

import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildCommit } from '#federation/coordinator/campaign/commit.ts'
import { Round } from '#federation/coordinator/campaign/round.ts'
import type { Stages } from '#federation/coordinator/campaign/stages.ts'
import { failOutdatedPods } from '#federation/coordinator/nodes/outdated-pods.ts'
import type { AttemptRecord } from '#federation/coordinator/store/records.ts'
import type { TierPlan } from '#federation/wire/generated/tributary.ts'
import type { WallClock } from '#util/clock.ts'

import {
  decideAttempt,
  decideOvertakenEnd,
  createEvalOnlyAttempt,
  toResultRecord,
  toStartRecord,
} from './round-plan.ts'

export interface ControllerStagesContext {
  readonly plan: () => TierPlan | undefined
  readonly clock: WallClock
  readonly logger: Logger
  /** Called when there may be something to deliver: a round was committed, or a late update arrived. */
  readonly onUpdates: () => void
}

export class ControllerStages implements Stages {
  readonly #context: ControllerStagesContext
  readonly #withoutStatistics = new WeakSet<Round>()

  constructor(context: ControllerStagesContext) {
    this.#context = context
  }

  async prepare(campaign: Campaign): Promise<void> {
    await failOutdatedPods(campaign)
    const tier = this.#context.plan()
    if (!tier) return
    const changed = await campaign.locked(async () => {
      const started = await this.#start(campaign, tier)
      const ended = await this.#closeOvertaken(campaign, tier)
      const merged = await this.#storeResult(campaign, tier)
      return started || ended || merged
    })
    if (changed || campaign.hubRules?.takesLate) this.#context.onUpdates()
    if (changed) campaign.changed()
    await this.#dropStatistics(campaign)
  }

  attemptToOpen(campaign: Campaign, nowMs: number): AttemptRecord | undefined {
    return decideAttempt(this.#context.plan(), campaign, nowMs)
  }

  async afterCommit(_campaign: Campaign, round: Round): Promise<boolean> {
    this.#context.onUpdates()
    return Promise.resolve(round.result !== undefined)
  }

  /** The hub has summarized every round before the newest, so their statistics are never relayed again. */
  async #dropStatistics({ rounds, current }: Campaign): Promise<void> {
    for (const round of [...rounds.values()]) {
      if (round === current || !round.closed || this.#withoutStatistics.has(round)) continue
      await round.statistics.removeAll()
      this.#withoutStatistics.add(round)
    }
  }

  async #start(campaign: Campaign, { start }: TierPlan): Promise<boolean> {
    const hasAll = campaign.start && (campaign.start.scoredBase ?? !start?.scoredBase)
    if (!start || (hasAll && campaign.start.checks?.columns === start.checks?.columns)) return false
    await campaign.saveStart(toStartRecord(start, getPlanType(campaign.plan).hasGraphs))
    return true
  }

  /** Closes rounds that the hub has moved past. Their accepted updates are still forwarded. */
  async #closeOvertaken(campaign: Campaign, { basis, merged }: TierPlan): Promise<boolean> {
    const now = this.#context.clock.now()
    const open = basis?.round ?? 0
    const before = Math.max(open, (merged?.round ?? 0) + 1)
    let changed = false
    for (const round of [...campaign.rounds.values()].filter(({ number }) => number < before)) {
      const end = decideOvertakenEnd(round)
      if (end === 'commit')
        await round.save('commit', buildCommit(campaign.counted.get(round.number).values(), now))
      if (end === 'short') {
        const { attempt } = round.attempt
        await round.save('short', { attempt, closedMs: now, reason: 'RoundOvertaken' })
      }
      if (!round.closed && round.number < open) await round.save('closed', { closedMs: now })
      changed ||= end !== undefined
    }
    return changed
  }

  async #storeResult(campaign: Campaign, { merged }: TierPlan): Promise<boolean> {
    if (!merged || !campaign.start) return false
    const now = this.#context.clock.now()
    const known = campaign.rounds.get(merged.round)
    if (known?.result || (!known && (campaign.current?.number ?? 0) > merged.round)) return false
    const result = toResultRecord(merged, now)
    const attempt = createEvalOnlyAttempt(merged, now)
    if (!result || !attempt) return false
    const round = known ?? (await Round.create(campaign.roundDirectory(merged.round), attempt))
    if (round.isCollecting()) {
      await round.save('short', { attempt: round.attempt.attempt, closedMs: now, reason: 'RoundOvertaken' })
    }
    await round.save('result', result)
    campaign.add(round)
    return true
  }
}
