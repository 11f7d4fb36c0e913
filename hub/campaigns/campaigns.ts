// Registry of the hub's campaigns. Loads them from disk at startup and starts one runner for each.
import { join } from 'node:path'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { CheckedCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { listDirectory, makeDirectory, removeTree } from '#util/files/records.ts'
import type { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { dropMergedBytes } from '#federation/coordinator/merging/cleanup.ts'
import { CampaignRunner, type RunnerContext } from '#federation/coordinator/campaign/runner.ts'
import { Completions } from './completions.ts'
import { loadHistories } from './planning/history-file.ts'
import { dropStatistics } from './results/summarize-round.ts'
import { getRoundLog } from './round-log/round-log.ts'

type DeleteHook = (
  campaign: Campaign,
  read: (afterRound: number, limit: number) => Promise<LoggedRound[]>,
) => Promise<void>

interface CampaignsContext extends RunnerContext {
  readonly spares: SpareFiles
}

export class Campaigns {
  readonly completions: Completions
  readonly #directory: string
  readonly #context: CampaignsContext
  readonly #entries = new Map<string, { campaign: Campaign; runner: CampaignRunner }>()
  readonly #deletions = new Map<string, Promise<void>>()
  readonly #onChange: (campaign: Campaign) => void
  readonly #creations = new SerialQueue()
  readonly #deleteHooks: DeleteHook[] = []

  constructor(root: string, context: CampaignsContext, onChange: (campaign: Campaign) => void) {
    this.#directory = join(root, 'campaigns')
    this.#context = context
    this.#onChange = onChange
    this.completions = new Completions(root, {
      now: () => context.clock.now(),
      onDropped: ({ namespace, name }) =>
        context.logger.warn({ namespace, name }, 'too many completion records: dropped the oldest'),
    })
  }

  async load(): Promise<void> {
    await makeDirectory(this.#directory)
    await this.completions.load()
    for (const uid of await listDirectory(this.#directory)) {
      const campaign = await Campaign.load(join(this.#directory, uid))
      if (!campaign) continue
      for (const round of campaign.rounds.values()) {
        if (round.result) await dropMergedBytes(campaign, round, this.#context.spares)
        if (round.closed) await dropStatistics(round)
      }
      await loadHistories(campaign)
      this.#add(campaign)
    }
  }

  get(uid: string): Campaign | undefined {
    return this.#entries.get(uid)?.campaign
  }

  all(): Campaign[] {
    return [...this.#entries.values()].map(({ campaign }) => campaign)
  }

  async apply(plan: CheckedCampaignPlan): Promise<Campaign> {
    const campaign = await this.#creations.run(async () => {
      const known = this.get(plan.uid)
      if (known) return known
      const campaign = await Campaign.create(join(this.#directory, plan.uid), plan)
      this.#add(campaign)
      return campaign
    })
    assertRoundReachable(campaign, plan)
    await campaign.applyPlan(plan, this.#context.clock.now())
    if (plan.finished) this.#context.sweep()
    return campaign
  }

  /**
   * Like `apply`, but waits until the runner has opened the round that follows a finished one, or has failed to.
   * Otherwise, an edit of the spec could make the operator publish the finished round as the last one.
   */
  async applyAndOpen(plan: CheckedCampaignPlan): Promise<Campaign> {
    const campaign = await this.apply(plan)
    const done = campaign.current
    if (!done?.closed || plan.round?.round !== done.number + 1) return campaign
    const opened = Promise.withResolvers<undefined>()
    // A busy runner may not settle for a long time.
    const stopObserving = campaign.observe(() => {
      if (campaign.current !== done) opened.resolve(undefined)
    })
    await Promise.race([opened.promise, this.settle(campaign.uid)]).finally(stopObserving)
    return campaign
  }

  /** Returns up to `limit` finished rounds with a number above `afterRound`, oldest first. */
  async readRounds(uid: string, afterRound: number, limit: number): Promise<LoggedRound[]> {
    const campaign = this.get(uid)
    return campaign ? getRoundLog(campaign, this.#context.logger).read(afterRound, limit) : []
  }

  /** The hook runs when a campaign has stopped and its round log still exists. It delays the deletion. */
  beforeDelete(hook: DeleteHook): void {
    this.#deleteHooks.push(hook)
  }

  /** Resolves once the campaign is fully removed. Concurrent calls share one deletion. */
  async delete(uid: string): Promise<void> {
    const entry = this.#entries.get(uid)
    if (!entry) return this.#deletions.get(uid)
    this.#entries.delete(uid)
    const deletion = this.#delete(entry).finally(() => this.#deletions.delete(uid))
    this.#deletions.set(uid, deletion)
    return deletion
  }

  async #delete(entry: { campaign: Campaign; runner: CampaignRunner }): Promise<void> {
    entry.campaign.end('CampaignDeleted')
    await entry.runner.stop()
    await this.#runDeleteHooks(entry.campaign)
    await removeTree(entry.campaign.directory)
    this.#onChange(entry.campaign)
    this.#context.sweep()
  }

  async #runDeleteHooks(campaign: Campaign): Promise<void> {
    const { logger } = this.#context
    const log = getRoundLog(campaign, logger)
    for (const hook of this.#deleteHooks) {
      await hook(campaign, (afterRound, limit) => log.read(afterRound, limit)).catch((error: unknown) => {
        logger.error({ err: error, campaign: campaign.uid }, 'failed to save rounds of a deleted campaign')
      })
    }
  }

  /** Wakes campaigns that may be waiting for this model's first version. */
  modelChanged(modelUid: string): void {
    for (const { campaign, runner } of this.#entries.values()) {
      if (campaign.plan.modelUid === modelUid) runner.wake()
    }
  }

  /** Reconciles the campaign and resolves when no more work is due. */
  async settle(uid: string): Promise<void> {
    await this.#entries.get(uid)?.runner.settle()
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#entries.values()].map(({ runner }) => runner.stop()))
  }

  #add(campaign: Campaign): void {
    campaign.observe(() => this.#onChange(campaign))
    this.#entries.set(campaign.uid, { campaign, runner: new CampaignRunner(campaign, this.#context) })
    this.#onChange(campaign)
  }
}

/** Rejects a plan that skips a round, because that round would never open. */
function assertRoundReachable(campaign: Campaign, plan: CheckedCampaignPlan): void {
  const planned = plan.round?.round
  const current = campaign.current
  if (planned === undefined || planned === current?.number) return
  const next = current ? (current.closed ? current.number + 1 : current.number) : 1
  if (planned <= next) return
  throw new RequestError(
    'conflict',
    'RoundNotNext',
    `round ${planned} of campaign ${plan.uid} cannot open: the next round is ${next}`,
  )
}
