// The summaries of all of a campaign's rounds, which outlast the rounds' directories. Every call first appends the
// closed rounds that the log lacks, so a crash or a failed write loses nothing while those rounds are retained.
import { join } from 'node:path'
import type { Logger } from 'pino'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { RoundLogFile } from './log-file.ts'
import { summarizeForLog } from './summary.ts'

const logs = new WeakMap<Campaign, RoundLog>()

export function getRoundLog(campaign: Campaign, logger: Logger): RoundLog {
  return logs.getOrInsertComputed(campaign, () => new RoundLog(campaign, logger))
}

class RoundLog {
  readonly #campaign: Campaign
  readonly #logger: Logger
  readonly #calls = new SerialQueue()
  #file: RoundLogFile | undefined

  constructor(campaign: Campaign, logger: Logger) {
    this.#campaign = campaign
    this.#logger = logger
  }

  /** Never throws, because training must not depend on the log. */
  async update(): Promise<void> {
    await this.#calls.run(() => this.#catchUp()).catch((error: unknown) => this.#warn(error))
  }

  /** Returns up to `limit` rounds with a number above `afterRound`, oldest first. */
  read(afterRound: number, limit: number): Promise<LoggedRound[]> {
    return this.#calls.run(async () => {
      const file = await this.#open()
      // Deleting a campaign is how a user frees a full disk, so its history must be readable then.
      await this.#catchUp().catch((error: unknown) => this.#warn(error))
      const logged = await file.read(afterRound, limit)
      const unlogged = this.#listUnlogged(file).filter(({ round }) => round > afterRound)
      return [...logged, ...unlogged].slice(0, limit)
    })
  }

  async #catchUp(): Promise<void> {
    const file = await this.#open()
    for (const round of this.#listUnlogged(file)) await file.append(round)
  }

  #listUnlogged({ last }: RoundLogFile): LoggedRound[] {
    const closed = [...this.#campaign.rounds.values()]
      .filter(({ number, closed }) => closed && number > (last?.round ?? 0))
      .sort((a, b) => a.number - b.number)
    const summaries: LoggedRound[] = []
    for (const round of closed)
      summaries.push(summarizeForLog(this.#campaign, round, summaries.at(-1) ?? last))
    return summaries
  }

  async #open(): Promise<RoundLogFile> {
    if (this.#file) return this.#file
    const { directory, uid } = this.#campaign
    this.#file = await RoundLogFile.open(join(directory, 'rounds.jsonl'))
    const { damagedLines } = this.#file
    if (damagedLines > 0)
      this.#logger.warn({ campaign: uid, damagedLines }, 'skipped damaged lines of the round log')
    return this.#file
  }

  #warn(error: unknown): void {
    this.#logger.warn(
      { err: error, campaign: this.#campaign.uid },
      'failed to log finished rounds; will retry',
    )
  }
}
