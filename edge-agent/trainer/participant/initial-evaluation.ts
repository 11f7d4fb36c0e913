// Evaluates the parameters that round 1 starts from. The result travels with the node's first evaluation. It is a
// separate job, so it cannot change the update, and neither its failure nor its loss stops training.
import * as z from 'zod'

import type { InitialEvaluation } from '#federation/wire/generated/tributary.ts'
import { writeDurably } from '#util/files/durable.ts'
import { tryReadRecord } from '#util/files/records.ts'

import type { EvaluateJob, Trainer, TrainJob } from '../jobs.ts'
import { pickScores } from './base-comparison.ts'

const Numbers = z.array(z.number())
const Statistic = z.object({ length: z.number(), indices: Numbers, values: Numbers })
const Ratios = z.object({ values: z.record(z.string(), z.object({ sum: z.number(), count: z.number() })) })

const InitialRecord = z.object({
  formatVersion: z.literal(1),
  campaign: z.string(),
  /** The round of the node's first evaluation, once there was one. */
  sentWith: z.int().optional(),
  result: z.object({
    samples: z.int(),
    metrics: z.record(z.string(), z.number()),
    statistics: z
      .object({ values: z.record(z.string(), Statistic), withheld: z.string(), ratios: Ratios.optional() })
      .optional(),
    wasTrainedOn: z.boolean().optional(),
  }),
})
type InitialRecord = z.infer<typeof InitialRecord>

/** Returns undefined unless `job` trains round 1 and the campaign asks for statistics. */
export async function evaluateInitial<Files>(
  trainer: Pick<Trainer<Files>, 'evaluate'>,
  job: TrainJob<Files>,
  evaluation: EvaluateJob['evaluation'],
  signal: AbortSignal,
): Promise<InitialEvaluation | undefined> {
  if (job.round !== 1 || !evaluation) return undefined
  const result = await trainer.evaluate({ ...job, kind: 'evaluate', evaluation }, signal)
  return { ...pickScores(result), ...(result.overlap?.isLarge && { wasTrainedOn: true }) }
}

/** Keeps the result across restarts of the pod. A corrupt file, or one of another campaign, counts as absent. */
export class InitialEvaluationFile {
  readonly #path: string
  readonly #campaign: string

  constructor(path: string, campaign: string) {
    this.#path = path
    this.#campaign = campaign
  }

  async exists(): Promise<boolean> {
    return (await this.#read()) !== undefined
  }

  async save(result: InitialEvaluation, sentWith?: number): Promise<void> {
    const record: InitialRecord = { formatVersion: 1, campaign: this.#campaign, sentWith, result }
    await writeDurably(this.#path, JSON.stringify(record))
  }

  /** Returns the result for the first round that asks, also if that round is evaluated again. */
  async take(round: number): Promise<InitialEvaluation | undefined> {
    const record = await this.#read()
    if (!record) return undefined
    if (record.sentWith === undefined) await this.save(record.result, round)
    return (record.sentWith ?? round) === round ? record.result : undefined
  }

  async #read(): Promise<InitialRecord | undefined> {
    const record = await tryReadRecord(this.#path, InitialRecord)
    return record?.campaign === this.#campaign ? record : undefined
  }
}
