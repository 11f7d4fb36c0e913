// The seam through which a pod with `privacy` works and communicates. It wraps three of the places where something
// enters or leaves: the execution of an assignment, the trainer's results, and the log. guard-stream.ts has the fourth.
import type { Logger } from 'pino'

import { findMinRows } from '#federation/privacy/min-rows.ts'
import { newNoiseKey } from '#federation/privacy/noise.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import type { ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { toTrainingFailure, TrainingFailure } from '#federation/wire/training-failures.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'

import type { ModelFiles, RowsJob, SplitSizes, Trainer } from '../jobs.ts'
import type { Outbox } from '../outbox/outbox.ts'
import { type GraphWork, workKey } from '../participant/assignments.ts'
import type { ExecuteWork } from '../participant/participant.ts'
import { checkWork, rejectAssignment } from './check-work.ts'
import { discloseFailure, discloseTraining, restrictLog } from './disclosure.ts'
import { openLocalLog } from './local-log.ts'
import { Releases } from './releases.ts'

interface PodOptions {
  readonly campaign: string
  readonly workFolder: string
  readonly trainerFolder?: string | undefined
  readonly log: Logger
}

export class PodPrivacy {
  /** Replaces the pod's log. */
  readonly log: Logger
  /** Stays on the node. */
  readonly localLog: Logger
  readonly #protection: Protection
  /** Set only under a Rows guarantee. */
  readonly #releases: Releases | undefined

  constructor(protection: Protection, { campaign, workFolder, trainerFolder, log }: PodOptions) {
    const unsupported = findMinRows(protection)
    if (unsupported !== undefined) throw new RangeError(unsupported)
    const isRows = protection.guarantee?.type === 'Rows'
    if (isRows && trainerFolder !== undefined)
      throw new RangeError('a Rows guarantee needs the built-in engine, but the pod has a container trainer')
    this.log = restrictLog(log)
    this.localLog = openLocalLog(workFolder, this.log)
    this.#protection = protection
    this.#releases = isRows ? new Releases(workFolder, campaign) : undefined
  }

  /**
   * The outbox is the first record of an update, so that a crash cannot cost the node a round. Call this before the
   * update is sent, and before the outbox is replaced or emptied.
   */
  async recordUpdate(outbox: Pick<Outbox, 'newest'>): Promise<void> {
    await this.#releases?.recordTraining((await outbox.newest())?.round ?? 0)
  }

  guardWork(execute: ExecuteWork, outbox: Pick<Outbox, 'newest'>): ExecuteWork {
    return async (work, key, signal) => {
      try {
        checkWork(work, this.#protection)
        // With limits, the hub could choose which samples count.
        const { checks } = work.value.training ?? {}
        const plain = withTraining(work, {
          evaluation: undefined,
          ...(checks && { checks: { ...checks, limits: [] } }),
        })
        if (!this.#releases) return await execute(plain, key, signal)
        if (work.kind === 'train') await this.recordUpdate(outbox)
        return await executeOnce({ execute, releases: this.#releases }, plain, signal)
      } catch (error) {
        signal.throwIfAborted()
        const failure = toTrainingFailure(error, describeDataFreeError)
        this.localLog.error(
          { round: work.value.round, reason: failure.reason, detail: failure.message },
          'work failed',
        )
        throw discloseFailure(failure)
      }
    }
  }

  guardEngine(trainer: Trainer<ModelFiles>): Trainer<ModelFiles> {
    const reject = async (): Promise<never> => await Promise.reject(rejectAssignment('a summary of the data'))
    return {
      train: async (job, onProgress, signal) => {
        await this.#releases?.checkTraining(job.round)
        const result = await trainer
          .train({ ...job, ...this.#newRowsJob() }, onProgress, signal)
          .catch(async (error: unknown) => {
            if (error instanceof TrainingFailure && error.reason === 'TrainingDiverged')
              await this.#releases?.recordDivergence(job.round)
            throw error
          })
        await this.#pinSizes(result.sizes)
        const { samples, steps, loss, metrics } = result
        this.localLog.info({ round: job.round, samples, steps, loss, metrics }, 'training finished')
        return discloseTraining(result, this.#protection)
      },
      evaluate: async (job, signal) => {
        const result = await trainer.evaluate({ ...job, ...this.#newRowsJob() }, signal)
        await this.#pinSizes(result.sizes)
        const { samples, metrics, noisedMetric, device, data } = result
        this.localLog.info(
          { samples, metrics, noisedMetric, device, notes: data?.notes },
          'evaluation finished',
        )
        return result
      },
      survey: reject,
      computeStatistics: reject,
      close: async () => await trainer.close(),
    }
  }

  #newRowsJob(): { rows?: RowsJob } {
    const { guarantee } = this.#protection
    return guarantee?.type === 'Rows' ? { rows: { guarantee, secret: newNoiseKey() } } : {}
  }

  async #pinSizes(sizes: SplitSizes | undefined): Promise<void> {
    if (!this.#releases) return
    if (!sizes) throw new Error('unreachable: the engine ignored the Rows guarantee')
    await this.#releases.pinSizes(sizes)
  }
}

function withTraining(work: GraphWork, changes: Partial<GraphWork['value']['training']>): GraphWork {
  return { ...work, value: { ...work.value, training: { ...work.value.training, ...changes } } } as GraphWork
}

interface Execution {
  readonly execute: ExecuteWork
  readonly releases: Releases
}

/** Under Rows, each release is durable before it is sent, and a repeated request gets the same one. */
async function executeOnce(
  { execute, releases }: Execution,
  work: GraphWork,
  signal: AbortSignal,
): Promise<ParticipantMessage | undefined> {
  // A later attempt may have another learning rate. The round is paid for, so it gets the update that exists.
  const key = workKey(withTraining(work, { learningRate: 0 }))
  if (work.kind === 'train') return await execute(work, key, signal)
  const { round, parameters } = work.value
  const earlier = await releases.findEvaluation(round, parameters?.digest ?? '')
  if (earlier) return { kind: { $case: 'evaluation', value: earlier } }
  const { kind } = (await execute(work, key, signal)) ?? {}
  if (kind?.$case !== 'evaluation') throw new Error('unreachable: an evaluation has no result')
  const { parametersDigest, samples, metrics, columns, noisedMetric } = kind.value
  const value = { round, parametersDigest, samples, metrics, columns, ...(noisedMetric && { noisedMetric }) }
  await releases.recordEvaluation(value)
  return { kind: { $case: 'evaluation', value } }
}
