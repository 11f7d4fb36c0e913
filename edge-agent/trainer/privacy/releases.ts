// The durable record of what a node has released under a Rows guarantee: at most one update and one evaluation per
// round, in ascending rounds. With check-work.ts that makes at most maxRounds of each, whatever the hub asks for.
import { join } from 'node:path'

import * as z from 'zod'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'

import { RELEASES_FILE } from '../../state-dir/empty.ts'
import type { SplitSizes } from '../jobs.ts'
import { rejectAssignment } from './check-work.ts'

const Evaluation = z.strictObject({
  round: z.int().min(1),
  parametersDigest: z.string(),
  samples: z.int().min(0),
  metrics: z.record(z.string(), z.number()),
  columns: z.string().optional(),
  noisedMetric: z.strictObject({ sum: z.number(), count: z.number() }).optional(),
})
type Evaluation = z.infer<typeof Evaluation>

const ReleaseRecord = z.strictObject({
  formatVersion,
  campaign: z.string(),
  sizes: z.strictObject({ training: z.int().min(0), heldOut: z.int().min(0) }).optional(),
  /** The last round with an update. The outbox holds its bytes. */
  trained: z.int().min(0),
  /** The last round whose training diverged. That outcome follows from the noised steps, so it spends the round. */
  diverged: z.int().min(1).optional(),
  /** The last evaluation, with its noise. */
  evaluation: Evaluation.optional(),
})
type ReleaseRecord = z.infer<typeof ReleaseRecord>

/** For one job at a time. Every call reads the file, so that nothing counts as recorded unless it is on disk. */
export class Releases {
  readonly #path: string
  readonly #campaign: string

  constructor(workFolder: string, campaign: string) {
    this.#path = join(workFolder, RELEASES_FILE)
    this.#campaign = campaign
  }

  async checkTraining(round: number): Promise<void> {
    const { trained, diverged = 0 } = await this.#read()
    if (round === diverged)
      throw new TrainingFailure('TrainingDiverged', 'this round has diverged before, and is spent')
    assertNewRound('an update', round, Math.max(trained, diverged))
  }

  /** Otherwise a hub could read the sign of any number of noised gradients from whether they overflow. */
  async recordDivergence(round: number): Promise<void> {
    await this.#write({ ...(await this.#read()), diverged: round })
  }

  async recordTraining(round: number): Promise<void> {
    const record = await this.#read()
    if (round > record.trained) await this.#write({ ...record, trained: round })
  }

  /** Returns the earlier answer to a repeated request. Throws if the round is spent on other parameters. */
  async findEvaluation(round: number, parametersDigest: string): Promise<Evaluation | undefined> {
    const { evaluation } = await this.#read()
    if (evaluation?.round === round && evaluation.parametersDigest === parametersDigest) return evaluation
    assertNewRound('an evaluation', round, evaluation?.round ?? 0)
    return undefined
  }

  async recordEvaluation(evaluation: Evaluation): Promise<void> {
    await this.#write({ ...(await this.#read()), evaluation })
  }

  /** A data set that changes between two reads is split differently, so held-out rows could be trained on. */
  async pinSizes(sizes: SplitSizes): Promise<void> {
    const record = await this.#read()
    const { sizes: pinned = sizes } = record
    if (!record.sizes) await this.#write({ ...record, sizes })
    if (pinned.training === sizes.training && pinned.heldOut === sizes.heldOut) return
    throw new TrainingFailure(
      'DatasetNotProtected',
      'the number of samples has changed since this campaign first read the data set, but a Rows guarantee needs a ' +
        'fixed split; restore the data, or start a new campaign',
    )
  }

  /** A damaged record stops the node, because starting from zero would spend the guarantee again. */
  async #read(): Promise<ReleaseRecord> {
    const record = await readRecord(this.#path, ReleaseRecord).catch((error: unknown) => {
      const problem = `cannot tell which rounds this node has released: ${getErrorMessage(error)}`
      throw new TrainingFailure('DiskUnusable', `${problem}; the node can join the next campaign`)
    })
    return record?.campaign === this.#campaign ? record : { campaign: this.#campaign, trained: 0 }
  }

  async #write(record: ReleaseRecord): Promise<void> {
    await writeRecord(this.#path, { ...record, formatVersion: 1 })
  }
}

function assertNewRound(what: string, round: number, last: number): void {
  if (round > last) return
  throw rejectAssignment(
    `the hub asked for ${what} of round ${round} with new noise, but the node has released one for round ${last}. ` +
      'If the hub was restored from a backup, start a new campaign',
  )
}
