// The durable record of the rounds that a site has worked on. Rounds only ascend, and each has one set of parameters, so
// the hub gets no more answers than the owner has approved.
import { join } from 'node:path'
import * as z from 'zod'
import { formatVersion } from '#lib/files/format-version.ts'
import { readRecord, writeRecord } from '#lib/files/records.ts'
import { Refusal } from '../refusal.ts'
import type { SitePaths } from '../state.ts'

const Answered = z
  .object({ round: z.int(), input: z.string(), count: z.int() })
  .default({ round: 0, input: '', count: 0 })
const RoundsRecord = z.object({ formatVersion, train: Answered, evaluate: Answered })

export class AnsweredRounds {
  readonly #path: string

  constructor({ rounds }: SitePaths, campaign: string) {
    this.#path = join(rounds, `${campaign}.json`)
  }

  async count(): Promise<number> {
    const { train, evaluate } = await this.#read()
    return Math.max(train.count, evaluate.count)
  }

  /** Call before the work starts. A retry of the last round is allowed. */
  async add(kind: 'train' | 'evaluate', round: number, input: string): Promise<void> {
    const record = await this.#read()
    const last = record[kind]
    if (round === last.round && input === last.input) return
    if (round <= last.round)
      throw new Refusal(
        `the hub asked to ${kind} round ${round} anew, but the site has answered round ${last.round}; if the hub was restored from a backup, start a new campaign`,
      )
    await writeRecord(this.#path, {
      ...record,
      formatVersion: 1,
      [kind]: { round, input, count: last.count + 1 },
    })
  }

  async #read(): Promise<z.infer<typeof RoundsRecord>> {
    return (await readRecord(this.#path, RoundsRecord)) ?? RoundsRecord.parse({})
  }
}
