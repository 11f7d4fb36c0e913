// Detects jobs that crash the process, typically by exceeding the memory limit. After two crashes, a GPU job is retried
// on the CPU. Any other job is abandoned, and the failure sent to the hub names the remedy.
import { basename } from 'node:path'

import { type CrashJournal, QuarantinedError } from '#util/process/crash-journal.ts'
import type { Summary } from '#federation/survey/summary.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { formatMiB } from '#util/text/bytes.ts'
import type {
  EvaluateJobResult,
  EvaluateJob,
  GraphFiles,
  StatisticsJob,
  SurveyJob,
  TrainJobResult,
  TrainJob,
  Trainer,
  TrainerProgress,
} from '../jobs.ts'

/** A quarantined job is retried when any of these fields changes. */
export interface Fingerprint {
  /** The container's memory limit. */
  readonly memoryBytes: number
  /** The value of TRIBUTARY_DATASET. */
  readonly dataset: string
  readonly softwareVersion: string
  /** The pod's UID, if known. */
  readonly pod?: string | undefined
}

const ACTIVITIES = {
  train: 'training',
  evaluate: 'evaluation',
  survey: 'reading the data',
  statistics: 'reading the data',
}

interface JournaledJob extends Partial<Pick<TrainJob, 'graphs' | 'gpuFailure'>> {
  readonly kind: keyof typeof ACTIVITIES
}

export class JournaledTrainer implements Trainer {
  readonly #trainer: Trainer
  readonly #journal: Pick<CrashJournal, 'run'>
  readonly #fingerprint: Fingerprint
  #gpuFailure: string | undefined

  constructor(trainer: Trainer, journal: Pick<CrashJournal, 'run'>, fingerprint: Fingerprint) {
    this.#trainer = trainer
    this.#journal = journal
    this.#fingerprint = fingerprint
  }

  async train(
    job: TrainJob,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<TrainJobResult> {
    return await this.#run(job, async (each) => await this.#trainer.train(each, onProgress, signal))
  }

  async evaluate(job: EvaluateJob, signal: AbortSignal): Promise<EvaluateJobResult> {
    return await this.#run(job, async (each) => await this.#trainer.evaluate(each, signal))
  }

  async survey(job: SurveyJob, signal: AbortSignal): Promise<Summary> {
    return await this.#runJournaled(job, async (each) => await this.#trainer.survey(each, signal))
  }

  async computeStatistics(job: StatisticsJob, signal: AbortSignal): Promise<EvaluateJobResult> {
    return await this.#runJournaled(job, async (each) => await this.#trainer.computeStatistics(each, signal))
  }

  async close(): Promise<void> {
    await this.#trainer.close()
  }

  async #run<Job extends TrainJob | EvaluateJob, Result>(
    job: Job,
    work: (job: Job) => Promise<Result>,
  ): Promise<Result> {
    if (job.graphs.gpuStep === undefined) return await this.#runJournaled(job, work)
    if (this.#gpuFailure === undefined) {
      try {
        return await this.#runJournaled(job, work)
      } catch (error) {
        this.#gpuFailure = toGpuFailure(error)
        if (this.#gpuFailure === undefined) throw error
      }
    }
    return await this.#runJournaled({ ...job, gpuFailure: this.#gpuFailure }, work)
  }

  async #runJournaled<Job extends JournaledJob, Result>(
    job: Job,
    work: (job: Job) => Promise<Result>,
  ): Promise<Result> {
    const { kind, graphs, gpuFailure } = job
    const { memoryBytes, dataset, softwareVersion, pod } = this.#fingerprint
    const cpuSuffix = gpuFailure === undefined ? [] : ['CPU']
    // The key omits the parameters, which change every round but always need the same memory.
    const key = JSON.stringify([
      kind,
      graphs && getDigests(graphs),
      memoryBytes,
      dataset,
      softwareVersion,
      pod,
      ...cpuSuffix,
    ])
    try {
      return await this.#journal.run(key, async () => await work(job))
    } catch (error) {
      if (!(error instanceof QuarantinedError)) throw error
      throw new TrainingFailure(
        'TrainerKilled',
        `${ACTIVITIES[kind]} crashed this pod's process ${error.deaths} times and will not be retried. It probably needs more than ` +
          `the container's limit of ${formatMiB(memoryBytes, 'floor')}: raise spec.template.resources.limits.memory, then ` +
          'delete the pod',
      )
    }
  }
}

/** Describes the error as a GPU failure, or returns undefined if the GPU cannot have caused it. */
function toGpuFailure(error: unknown): string | undefined {
  if (!(error instanceof TrainingFailure)) return undefined
  if (error.reason === 'TrainerKilled')
    return "the GPU driver or a lack of memory crashed the pod's process twice"
  return error.reason === 'GraphsUnusable'
    ? `the GPU failed in a round: ${error.message.slice(0, 300)}`
    : undefined
}

/** Blob files are named after their digests. */
function getDigests({ personal, ...shared }: GraphFiles): string[] {
  return [...Object.values(shared), ...Object.values({ ...personal })].flatMap((path) =>
    path === undefined ? [] : [basename(path)],
  )
}
