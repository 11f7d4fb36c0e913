// The durable record of what a site has answered. A campaign has one model, its rounds only ascend, and each round has
// one input. So the hub gets no more answers than the owner has approved, not even in the form of failures.
import { join } from 'node:path'
import * as z from 'zod'
import { ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { Refusal } from '../refusal.ts'
import type { SitePaths } from '../state.ts'

const Question = z.object({
  round: z.int(),
  /** Digest of the parameters. */
  input: z.string(),
  learningRate: z.number(),
  /** Digest of the approved settings. Only an edit of them gives a retry another learning rate. */
  settings: z.string(),
  /** Digest of the model with its scales and class weights, which no approval covers. */
  source: z.string(),
})
type Question = z.infer<typeof Question>
const Answered = Question.extend({ count: z.int() }).optional()
const RoundsRecord = z.object({ formatVersion, train: Answered, evaluate: Answered, base: Answered })
const AnswerRecord = z.object({ formatVersion, settings: z.string(), message: z.base64() })

const RESTORED = 'if the hub was restored from a backup, start a new campaign'

export class AnsweredRounds {
  readonly #path: string
  readonly #answerPath: string

  constructor({ rounds }: SitePaths, campaign: string) {
    this.#path = join(rounds, `${campaign}.json`)
    this.#answerPath = join(rounds, `${campaign}.answer.json`)
  }

  async count(): Promise<number> {
    const { train, evaluate } = await this.#read()
    return Math.max(train?.count ?? 0, evaluate?.count ?? 0)
  }

  /** Call before the work starts. A retry of the last round is allowed. `base` is an evaluator's round 0. */
  async add(kind: 'train' | 'evaluate' | 'base', question: Question): Promise<void> {
    const record = await this.#read()
    const { source } = record.train ?? record.evaluate ?? record.base ?? question
    if (source !== question.source)
      throw new Refusal(`the hub has changed the model during the campaign; ${RESTORED}`)
    const last = record[kind] ?? { ...question, round: -1, input: '', count: 0 }
    const isNew = question.round > last.round
    if (!isNew && !isRetry(question, last))
      throw new Refusal(
        `the hub asked to ${kind === 'train' ? kind : 'evaluate'} round ${question.round} anew, but the site has answered round ${last.round}; ${RESTORED}`,
      )
    await writeRecord(this.#path, {
      ...record,
      formatVersion: 1,
      [kind]: { ...question, count: last.count + Number(isNew) },
    })
  }

  /** For surveys and tasks. A second answer would show by its difference which rows were added. */
  async answerOnce(
    settings: string,
    answer: () => Promise<ParticipantMessage | undefined>,
  ): Promise<ParticipantMessage | undefined> {
    const stored = await readRecord(this.#answerPath, AnswerRecord)
    if (stored?.settings === settings) return ParticipantMessage.decode(Buffer.from(stored.message, 'base64'))
    const reply = await answer()
    const message = reply && Buffer.from(ParticipantMessage.encode(reply).finish()).toString('base64')
    if (message) await writeRecord(this.#answerPath, { formatVersion: 1, settings, message })
    return reply
  }

  async #read(): Promise<z.infer<typeof RoundsRecord>> {
    return (await readRecord(this.#path, RoundsRecord)) ?? {}
  }
}

function isRetry({ round, input, learningRate, settings }: Question, last: Question): boolean {
  return (
    round === last.round &&
    input === last.input &&
    (learningRate === last.learningRate || settings !== last.settings)
  )
}
