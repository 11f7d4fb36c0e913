// The trainer, but for work that ends the whole process, as a training step does that needs more memory than the container may take.
// What has done so twice is not begun again: the hub hears of it instead, and what to change. Where a GPU may be to blame, the
// work is begun once more without it.
import { basename } from 'node:path'

import { type Journal, SetAside } from '#federation/process/journal.ts'
import type { Summary } from '#federation/survey/summary.ts'

import { TrainingFailure } from './failures.ts'
import type {
  EvaluateAnswer,
  EvaluateJob,
  GraphFiles,
  SurveyJob,
  TrainAnswer,
  TrainJob,
  Trainer,
  TrainerProgress,
} from './jobs.ts'

/** When one of them changes, another try makes sense. */
export interface Circumstances {
  /** What the container may use. */
  readonly memoryBytes: number
  /** The value of TRIBUTARY_DATASET. */
  readonly dataset: string
  readonly softwareVersion: string
  /** UID, where it is known. */
  readonly pod?: string | undefined
}

const MIB = 1024 * 1024

export class JournaledTrainer implements Trainer {
  readonly #trainer: Trainer
  readonly #journal: Pick<Journal, 'run'>
  readonly #circumstances: Circumstances
  #gpuFailure: string | undefined

  constructor(trainer: Trainer, journal: Pick<Journal, 'run'>, circumstances: Circumstances) {
    this.#trainer = trainer
    this.#journal = journal
    this.#circumstances = circumstances
  }

  async train(
    job: TrainJob,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<TrainAnswer> {
    return await this.#run(job, async (each) => await this.#trainer.train(each, onProgress, signal))
  }

  async evaluate(job: EvaluateJob, signal: AbortSignal): Promise<EvaluateAnswer> {
    return await this.#run(job, async (each) => await this.#trainer.evaluate(each, signal))
  }

  /** Reads the data set alone. */
  async survey(job: SurveyJob, signal: AbortSignal): Promise<Summary> {
    return await this.#trainer.survey(job, signal)
  }

  async close(): Promise<void> {
    await this.#trainer.close()
  }

  async #run<Job extends TrainJob | EvaluateJob, Answer>(
    job: Job,
    work: (job: Job) => Promise<Answer>,
  ): Promise<Answer> {
    if (job.graphs.gpuStep === undefined) return await this.#journaled(job, work)
    if (this.#gpuFailure === undefined) {
      try {
        return await this.#journaled(job, work)
      } catch (error) {
        this.#gpuFailure = asGpuFailure(error)
        if (this.#gpuFailure === undefined) throw error
      }
    }
    return await this.#journaled({ ...job, gpuFailure: this.#gpuFailure }, work)
  }

  async #journaled<Job extends TrainJob | EvaluateJob, Answer>(
    job: Job,
    work: (job: Job) => Promise<Answer>,
  ): Promise<Answer> {
    const { kind, graphs, gpuFailure } = job
    const { memoryBytes, dataset, softwareVersion, pod } = this.#circumstances
    const again = gpuFailure === undefined ? [] : ['CPU']
    // Each round has other parameters and takes the same memory.
    const key = JSON.stringify([
      kind,
      digestsOf(graphs),
      memoryBytes,
      dataset,
      softwareVersion,
      pod,
      ...again,
    ])
    try {
      return await this.#journal.run(key, async () => await work(job))
    } catch (error) {
      if (!(error instanceof SetAside)) throw error
      const doing = kind === 'train' ? 'training' : 'evaluation'
      throw new TrainingFailure(
        'TrainerKilled',
        `${doing} has ended this pod's process ${error.deaths} times and is not tried again. It probably needs more than ` +
          `the ${Math.floor(memoryBytes / MIB)} MiB that the container may use: raise ` +
          'spec.template.resources.limits.memory, then delete the pod',
      )
    }
  }
}

/** Undefined for what a GPU does not cause. */
function asGpuFailure(error: unknown): string | undefined {
  if (!(error instanceof TrainingFailure)) return undefined
  if (error.reason === 'TrainerKilled')
    return "the GPU's driver, or too little memory, has ended the pod's process twice"
  return error.reason === 'GraphsUnusable'
    ? `the GPU failed in a round: ${error.message.slice(0, 300)}`
    : undefined
}

/** Files are named by their digests. */
function digestsOf({ personal, ...shared }: GraphFiles): string[] {
  return [...Object.values(shared), ...Object.values({ ...personal })].flatMap((path) =>
    path === undefined ? [] : [basename(path)],
  )
}
