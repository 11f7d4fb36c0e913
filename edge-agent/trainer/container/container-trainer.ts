// The Trainer that delegates to the user's program. It turns jobs into tasks and validates the results; rounds, codecs,
// the outbox and failover are the same as for the built-in engine.
import { open, readFile } from 'node:fs/promises'

import type { Logger } from 'pino'

import { findTrainerLoss, toTrainerEvaluation, toUpdateMetrics } from '#federation/trainer/metrics.ts'
import { selectWarnings } from '#federation/trainer/report.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

import type {
  EvaluateJob,
  EvaluateJobResult,
  ModelFiles,
  Trainer,
  TrainerProgress,
  TrainJob,
  TrainJobResult,
} from '../jobs.ts'
import type { StateVector } from '../outbox/client-state.ts'
import { writeUpdate } from '../outbox/write-update.ts'
import { limitReported, tooFewSamplesError } from '../privacy/min-count.ts'
import { InvalidResultError } from './failures.ts'
import { GlobalModel } from './global-model.ts'
import { storeState, TRAINER_STATE } from './local-state.ts'
import { parseProgress, parseResult, type Result } from './messages.ts'
import { readUpdate } from './read-update.ts'
import { SharedFolder } from './shared-folder.ts'
import { type Offer, TaskBroker } from './task-broker.ts'
import { hashInputs, nameOutputs, TaskFiles } from './task-files.ts'
import { describeJob, getSettings, getTimeouts, type Job } from './task-settings.ts'
import { serveTasks } from './task-server.ts'

export interface ContainerOptions {
  /** The directory shared with the trainer. */
  readonly folder: string
  readonly node: string
  readonly log: Logger
}

const PROGRESS_INTERVAL_MS = 1000

export async function openContainerEngine({
  folder: path,
  node,
  log,
}: ContainerOptions): Promise<Trainer<ModelFiles>> {
  const folder = new SharedFolder(path)
  const broker = await TaskBroker.open(folder, log)
  const stop = await serveTasks(broker, folder)
  log.info({ folder: path }, 'serving tasks to the container trainer')
  return new ContainerTrainer({ folder, broker, node, log, stop })
}

interface Parts extends Pick<ContainerOptions, 'node' | 'log'> {
  readonly folder: SharedFolder
  readonly broker: TaskBroker
  readonly stop: () => void
}

class ContainerTrainer implements Trainer<ModelFiles> {
  readonly #parts: Parts
  readonly #files: TaskFiles
  /** An assignment may have several tasks. If the trainer did not come for one, the others do not wait again. */
  readonly #absences = new WeakMap<AbortSignal, TrainingFailure>()
  /** Reused, because allocating it in each round makes V8 run full garbage collections. */
  #update = new Float32Array(0)
  /** Reported with the next evaluation. */
  #lastTraining: { readonly samples: number; readonly notes: readonly string[] } = { samples: 0, notes: [] }
  /** All that the trainer has reported. They go with every evaluation, because one may arrive too late to count. */
  #warnings: string[] = []

  constructor(parts: Parts) {
    this.#parts = parts
    this.#files = new TaskFiles(parts.folder)
  }

  async train(
    job: TrainJob<ModelFiles>,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<TrainJobResult> {
    await using model = await GlobalModel.open(job.graphs, job.parameters)
    const accept = async (id: string, body: string) => {
      const report = this.#parse(body)
      const trained = await this.#readTrained(job, model, id, report)
      const { notes, trainerNotes, ...metrics } = toUpdateMetrics(report, getSettings(job))
      return {
        result: { ...trained, ...metrics, notes: [...trained.notes, ...notes] },
        notes: [...report.notes, ...trained.notes, ...trainerNotes],
      }
    }
    const handlers = { accept, onProgress: throttleProgress(onProgress) }
    const { update, notes, local, ...figures } = await this.#run(job, model, handlers, signal)
    if (job.minCount && figures.samples < job.minCount) throw tooFewSamplesError(job.minCount)
    const initialLoss = job.measureInitialLoss ? { initialLoss: await this.#measureLoss(job, signal) } : {}
    this.#lastTraining = { samples: figures.samples, notes }
    const written = await writeUpdate({ update, state: await readResidual(job) }, model.descriptor, job)
    return { ...figures, ...initialLoss, ...written, state: [...written.state, ...local] }
  }

  async evaluate(job: EvaluateJob<ModelFiles>, signal: AbortSignal): Promise<EvaluateJobResult> {
    await using model = await GlobalModel.open(job.graphs, job.parameters)
    const accept = async (_id: string, body: string) => {
      const report = this.#parse(await Promise.resolve(body))
      const { trainerNotes, ...result } = toTrainerEvaluation(report, getSettings(job), job.evaluation)
      const limited = limitReported({ ...result, samples: report.samples }, job.minCount)
      return { result: { ...limited, notes: result.notes }, notes: [...report.notes, ...trainerNotes] }
    }
    const { notes, ...result } = await this.#run(job, model, { accept }, signal)
    const samples = this.#lastTraining.samples + result.samples
    return {
      ...result,
      ...(this.#warnings.length > 0 && { warnings: this.#warnings }),
      data: { rows: samples, samples, skipped: {}, notes: [...notes, ...this.#lastTraining.notes] },
    }
  }

  async survey(): Promise<never> {
    return await Promise.reject(
      new TrainingFailure('InternalError', 'a container trainer cannot answer a survey'),
    )
  }

  async computeStatistics(): Promise<never> {
    return await Promise.reject(
      new TrainingFailure('InternalError', 'a container trainer cannot run a Statistics task'),
    )
  }

  async close(): Promise<void> {
    this.#parts.stop()
    await Promise.resolve()
  }

  #parse(body: string): Result {
    const report = parseResult(body)
    this.#warnings = selectWarnings([...this.#warnings, ...report.warnings])
    return report
  }

  /**
   * An evaluation gives the initial loss, so that a trainer needs no code for the strategy. It follows the training,
   * which a restart of this process could otherwise not resume.
   */
  async #measureLoss(job: TrainJob<ModelFiles>, signal: AbortSignal): Promise<number> {
    const { loss } = (await this.evaluate({ ...job, kind: 'evaluate' }, signal)).metrics
    if (loss !== undefined) return loss
    throw new InvalidResultError('QFedAvg needs the loss of an evaluate task, from at least one sample')
  }

  async #run<Outcome>(
    job: Job,
    model: GlobalModel,
    handlers: Pick<Offer<Outcome>, 'accept' | 'onProgress'>,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const absence = this.#absences.get(signal)
    if (absence) throw absence
    const { broker, node } = this.#parts
    const sources = { parameters: job.parameters, state: job.state[TRAINER_STATE] }
    const inputs = await this.#files.prepare(model, sources, broker.takenId)
    const { names, ordered } = model.descriptor
    const { rounds, ...fields } = { ...describeJob(job), node, ...inputs }
    // Round 1 starts with an evaluation. After a restart, it must not displace the training that followed it.
    if (
      job.kind === 'evaluate' &&
      job.round !== undefined &&
      broker.takenId?.startsWith(hashInputs({ ...fields, kind: 'train' }))
    )
      throw new TrainingFailure('InternalError', 'the trainer is already training')
    const describe = (id: string) => ({
      id,
      ...fields,
      rounds,
      ...(job.kind === 'train' && nameOutputs(id)),
      ordered,
      names,
    })
    try {
      return await broker.run({ key: hashInputs(fields), ...getTimeouts(job), describe, ...handlers }, signal)
    } catch (error) {
      if (error instanceof TrainingFailure && ['TrainerUnresponsive', 'TrainerHung'].includes(error.reason))
        this.#absences.set(signal, error)
      throw error
    }
  }

  async #readTrained(job: TrainJob<ModelFiles>, model: GlobalModel, id: string, report: Result) {
    const settings = getSettings(job)
    const { samples } = report
    const steps = report.steps ?? 0
    if (samples === 0)
      throw new InvalidResultError(
        "samples is 0 after training: check that the data set's hostPath is right, has data and is readable by user 65532",
      )
    if (settings.needsSteps && steps === 0)
      throw new InvalidResultError(
        'FedNova needs steps, the number of optimizer steps, in each training result',
      )
    const loss = findTrainerLoss(report, settings)
    const { output, outputState } = nameOutputs(id)
    await using file = await this.#parts.folder.open(output, 'output')
    if (!file) throw new InvalidResultError("there is no file at the task's output")
    const { parameterCount } = model.descriptor
    if (this.#update.length !== parameterCount) this.#update = new Float32Array(parameterCount)
    const trained = await readUpdate(model, file, this.#update)
    const local = await this.#storeState(job, outputState)
    return { ...trained, local, samples, steps: Math.max(1, steps), loss: loss ?? 0 }
  }

  /** A commit replaces the whole client state, so the old file is stored again if there is no new one. */
  async #storeState({ state, stateFolder }: TrainJob<ModelFiles>, name: string): Promise<StateVector[]> {
    const old = state[TRAINER_STATE]
    await using file =
      (await this.#parts.folder.open(name, 'outputState')) ??
      (old === undefined ? undefined : await open(old))
    return file ? [await storeState(file, stateFolder)] : []
  }
}

/** The rounding error that error feedback carries from the last accepted update. */
async function readResidual({ state }: Job): Promise<Record<string, Float32Array>> {
  const path = state['residual']
  if (path === undefined) return {}
  const { buffer, byteOffset, byteLength } = await readFile(path)
  return { residual: new Float32Array(buffer.slice(byteOffset, byteOffset + byteLength)) }
}

function throttleProgress(send: (progress: TrainerProgress) => void): (body: string) => void {
  let next = 0
  return (body) => {
    const progress = parseProgress(body)
    if (!progress || performance.now() < next) return
    next = performance.now() + PROGRESS_INTERVAL_MS
    send({ ...progress, loss: 0 })
  }
}
