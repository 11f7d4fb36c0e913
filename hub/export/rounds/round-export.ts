// Exports the rounds of every campaign in the background. Neither training nor the deletion of a campaign waits for
// the bucket. Rounds of a running campaign are collected for some minutes, because engines are slow on many small files.
import { join } from 'node:path'
import type { Logger } from 'pino'
import type { Registry } from 'prom-client'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import { getPlannedTask } from '#federation/campaign-types.ts'
import type { CheckedCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import type { WallClock } from '#util/clock.ts'
import { getErrorMessage } from '#util/errors.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { sum, sumBy } from '#util/sum.ts'
import { Backlog, type BacklogOptions } from './backlog.ts'
import { registerRoundExportMetrics, type RoundExportMetrics } from './metrics.ts'
import type { ExportedCampaign } from './row.ts'
import { MAX_FILE_ROUNDS, type RoundTable } from './table.ts'

const PASS_INTERVAL_MS = 10_000
/** Running campaigns are exported every five minutes. Retries slow down to the same interval. */
export const PASSES_PER_FLUSH = 30
/** Of all deleted campaigns together, so that a long outage cannot fill the volume. */
const MAX_KEPT_ROUNDS = 50_000
/** Each failure can take a whole timeout, and the cause is logged when the pass ends. */
const MAX_FAILURES_PER_PASS = 3

export interface SourceCampaign {
  readonly plan: Pick<CheckedCampaignPlan, 'uid' | 'namespace' | 'name' | 'modelUid' | 'task' | 'finished'>
  readonly current?: { readonly number: number; readonly closed?: unknown } | undefined
}

type ReadRounds = (afterRound: number, limit: number) => Promise<LoggedRound[]>

export interface RoundSource {
  all(): SourceCampaign[]
  get(uid: string): SourceCampaign | undefined
  readRounds(uid: string, afterRound: number, limit: number): Promise<LoggedRound[]>
  beforeDelete(hook: (campaign: SourceCampaign, read: ReadRounds) => Promise<void>): void
}

export interface RoundExportOptions {
  /** The root of the hub's volume. */
  readonly directory: string
  readonly table: RoundTable
  readonly campaigns: RoundSource
  readonly models: { get(uid: string): { readonly plan: { readonly name: string } } | undefined }
  readonly clock: WallClock
  readonly registry: Registry
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>
  readonly maxKeptRounds?: number
}

export class RoundExport {
  readonly #options: RoundExportOptions
  readonly #store: BacklogOptions
  readonly #metrics: RoundExportMetrics
  readonly #backlogs = new Map<string, Backlog>()
  readonly #stopping = new AbortController()
  #running: Promise<void> | undefined

  /** Call once the campaigns are loaded, and before any can be deleted. */
  static async start(options: RoundExportOptions): Promise<RoundExport> {
    const self = new RoundExport(options)
    const backlogs = await Backlog.loadAll(self.#store, (uid) => {
      const campaign = options.campaigns.get(uid)
      return campaign && self.#describe(campaign)
    })
    for (const backlog of backlogs) self.#backlogs.set(backlog.campaign.uid, backlog)
    options.campaigns.beforeDelete(async (campaign, read) => self.#keepRounds(campaign, read))
    self.#running = self.#run()
    return self
  }

  private constructor(options: RoundExportOptions) {
    const { directory, table, logger, registry } = options
    this.#options = options
    this.#store = { directory: join(directory, 'round-export'), storageUri: table.storageUri, logger }
    this.#metrics = registerRoundExportMetrics(registry, () => this.#countPending())
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#running
    for (const backlog of this.#backlogs.values()) await backlog.save()
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping
    const { logger, clock, table } = this.#options
    for (let pass = 0, failures = 0; !signal.aborted; pass += 1) {
      const errors = await this.#exportDue(failures > 0 || pass % PASSES_PER_FLUSH === 0)
      if (this.#stopping.signal.aborted) return
      this.#metrics.failing.set(Number(errors.length > 0))
      const fields = { storageUri: table.storageUri, pendingRounds: this.#countPending() }
      if (errors.length > 0)
        logger.warn({ ...fields, cause: errors[0] }, 'failed to export rounds; will retry')
      else if (failures > 0) logger.info(fields, 'the export of rounds works again')
      failures = errors.length > 0 ? failures + 1 : 0
      await sleepUnlessAborted(PASS_INTERVAL_MS * Math.min(2 ** failures, PASSES_PER_FLUSH), signal, clock)
    }
  }

  /** Returns an error message for each campaign that failed. */
  async #exportDue(includesRunning: boolean): Promise<string[]> {
    const { campaigns } = this.#options
    for (const campaign of campaigns.all()) this.#getBacklog(campaign)
    const errors: string[] = []
    for (const [uid, backlog] of [...this.#backlogs]) {
      if (this.#stopping.signal.aborted || errors.length === MAX_FAILURES_PER_PASS) break
      const live = campaigns.get(uid)
      try {
        if (backlog.isDeleted) await this.#exportDeleted(backlog)
        else if (live && (includesRunning || live.plan.finished))
          await this.#export(backlog, getLastRound(live), async () =>
            campaigns.readRounds(uid, backlog.exported, MAX_FILE_ROUNDS),
          )
      } catch (error) {
        errors.push(`${backlog.campaign.namespace}/${backlog.campaign.name}: ${getErrorMessage(error)}`)
        this.#metrics.failing.set(1)
        // Move it to the end, so that campaigns that always fail cannot starve the others.
        this.#backlogs.delete(uid)
        this.#backlogs.set(uid, backlog)
      }
    }
    return errors
  }

  async #exportDeleted(backlog: Backlog): Promise<void> {
    await backlog.save()
    await this.#export(backlog, Infinity, async () => backlog.readKept())
    await backlog.remove()
    this.#backlogs.delete(backlog.campaign.uid)
  }

  async #export(backlog: Backlog, upTo: number, read: () => Promise<LoggedRound[]>): Promise<void> {
    while (backlog.exported < upTo) {
      const [first, ...rest] = await read()
      if (!first) return
      const last = await this.#options.table.append(backlog.campaign, [first, ...rest], this.#stopping.signal)
      const stored = [first, ...rest].filter(({ round }) => round <= last)
      this.#metrics.rounds.inc({ outcome: 'exported' }, stored.length)
      const missing = (stored.at(-1) ?? first).round - backlog.exported - stored.length
      this.#drop(backlog, missing, 'the hub no longer has them')
      await backlog.advance(last)
    }
  }

  async #keepRounds(campaign: SourceCampaign, read: ReadRounds): Promise<void> {
    const { maxKeptRounds = MAX_KEPT_ROUNDS } = this.#options
    const backlog = this.#getBacklog(campaign)
    let after = backlog.exported
    try {
      for (;;) {
        const room = maxKeptRounds - sumBy(this.#backlogs.values(), ({ kept }) => kept)
        const rounds = room > 0 ? await read(after, Math.min(room, MAX_FILE_ROUNDS)) : []
        if (rounds.length === 0) return
        await backlog.keep(rounds)
        after = rounds.at(-1)?.round ?? after
      }
    } finally {
      backlog.isDeleted = true
      const cause = `the campaign was deleted, and its log is unreadable or ${maxKeptRounds} rounds wait already`
      this.#drop(backlog, getLastRound(campaign) - after, cause)
    }
  }

  #drop({ campaign: { namespace, name } }: Backlog, rounds: number, cause: string): void {
    if (rounds <= 0) return
    this.#metrics.rounds.inc({ outcome: 'dropped' }, rounds)
    this.#options.logger.error({ namespace, name, rounds, cause }, 'dropped rounds from the export')
  }

  #getBacklog(campaign: SourceCampaign): Backlog {
    const described = this.#describe(campaign)
    const backlog = this.#backlogs.get(described.uid) ?? new Backlog(described, this.#store)
    // The EdgeModel may be deleted before its campaign.
    backlog.campaign = { ...described, model: described.model ?? backlog.campaign.model }
    this.#backlogs.set(described.uid, backlog)
    return backlog
  }

  #describe({ plan }: SourceCampaign): ExportedCampaign {
    const { uid, namespace, name, modelUid } = plan
    const task = getPlannedTask(plan)
    return { uid, namespace, name, task, model: this.#options.models.get(modelUid)?.plan.name }
  }

  #countPending(): number {
    const live = this.#options.campaigns.all().map((campaign) => {
      return Math.max(0, getLastRound(campaign) - (this.#backlogs.get(campaign.plan.uid)?.exported ?? 0))
    })
    return sum([...live, ...[...this.#backlogs.values()].map(({ kept }) => kept)])
  }
}

function getLastRound({ current }: SourceCampaign): number {
  return current ? current.number - (current.closed ? 0 : 1) : 0
}
