// Trains and evaluates with ONNX Runtime in the training thread. On one processor, a job always gives the same bits.
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { readFile } from 'node:fs/promises'
import { basename } from 'node:path'

import { evaluateWithStatistics } from '#federation/metrics/evaluate.ts'
import type { Summary } from '#federation/survey/summary.ts'
import { TrainingDiverged } from '#training/errors.ts'
import type { Progress, SampleSource, TrainingManifest } from '#training/index.ts'
import { BufferPool } from '#training/runtime/buffer-pool.ts'
import { FeatureCache } from '#training/runtime/features/feature-cache.ts'
import { newBatch } from '#training/runtime/samples.ts'

import type { RunnerSettings } from '../campaign-types/node-type.ts'
import { CampaignSamples, type DividedSamples } from '../data/campaign-samples.ts'
import { selectEvaluated } from '../data/compared-samples.ts'
import { hasTrainingSamples, isTooSmall } from '../data/count-samples.ts'
import { HistoryStore } from '../data/history-store.ts'
import { digestHeldOut } from '../data/held-out-digest.ts'
import { redactGraphError } from '#util/redact-errors.ts'
import { writeUpdate } from '../outbox/write-update.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type {
  EvaluateJobResult,
  EvaluateJob,
  SplitSizes,
  SurveyJob,
  TrainJobResult,
  TrainJob,
  TrainerProgress,
} from '../jobs.ts'
import { type LoadedTrainers, loadTrainers, readManifestFile } from './load-trainers.ts'
import { trainLocally } from './local-training.ts'
import { ParameterFile } from './parameter-file.ts'
import { tooFewSamplesError, WITHHELD_EVALUATION } from '../privacy/min-count.ts'
import { checkGroups, checkManifest, createSteps, evaluateWithNoise } from '../privacy/rows-job.ts'
import { type ClientVectors, getPersonalParameters } from './personalization.ts'
import type { FormRequest } from './quantized-form.ts'

interface JobInputs {
  readonly trainers: LoadedTrainers
  readonly samples: DividedSamples
}

export class OnnxTrainer {
  readonly #settings: RunnerSettings
  readonly #parameters = new ParameterFile()
  readonly #memory = new BufferPool()
  readonly #samples: CampaignSamples
  readonly #features: FeatureCache | undefined
  /** The data sets that the feature cache has been purged for. */
  readonly #purged = new WeakSet<DividedSamples>()
  #trainers: { readonly graphs: string; readonly loaded: LoadedTrainers } | undefined

  constructor(settings: RunnerSettings) {
    this.#settings = settings
    const history = settings.historyDir === undefined ? undefined : new HistoryStore(settings.historyDir)
    this.#samples = new CampaignSamples(settings.readData, settings.samplesFile, settings.onRead, history)
    this.#features = settings.featureCache && new FeatureCache(settings.featureCache)
  }

  async train(
    job: TrainJob,
    onProgress: (progress: TrainerProgress) => void,
    signal: AbortSignal,
  ): Promise<TrainJobResult> {
    const { trainers, samples } = await this.#load(job, signal)
    const { manifest } = trainers.shared
    const { epochs, learningRate, seed, measureInitialLoss, minCount } = job
    if (minCount && !(await hasTrainingSamples(minCount, samples.training, manifest)))
      throw tooFewSamplesError(minCount)
    const running = runningMean(samples.training.count, manifest.batchSize)
    const round = {
      parameters: await this.#parameters.read(job.parameters, manifest.parameterCount),
      samples: samples.training,
      memory: this.#memory,
      epochs,
      learningRate,
      seed,
      measureInitialLoss,
      privacy: job.rows && createSteps(job.rows),
      signal,
      serverControl:
        job.serverControl === undefined
          ? undefined
          : await readVector(job.serverControl, manifest.trainableCount),
      state: await readState(job),
      onProgress: (progress: Progress) => onProgress(running(progress)),
    }
    const result = await withGraphErrors(signal, async () => trainLocally(trainers, round))
    this.#updateReport()
    const { update: _update, state: _state, ...stats } = result
    return { ...stats, ...(await writeUpdate(result, manifest, job)), ...countSamples(job, samples) }
  }

  async evaluate(job: EvaluateJob, signal: AbortSignal): Promise<EvaluateJobResult> {
    const { trainers, samples } = await this.#load(job, signal)
    const { shared, device } = trainers
    const { manifest } = shared
    const { heldOut, overlap } = selectEvaluated(samples, job)
    const about = {
      columns: samples.columns,
      device,
      ...(overlap && { overlap }),
      ...(samples.grows && { isReread: true }),
    }
    if (await isTooSmall(job, heldOut, manifest))
      return { ...WITHHELD_EVALUATION, ...about, data: this.#updateReport() }
    const global = await this.#parameters.read(job.parameters, manifest.parameterCount)
    const state = await readState(job)
    const result = await withGraphErrors(signal, async () => {
      const parameters = getPersonalParameters(manifest, global, state)
      const request = { parameters, samples: heldOut, signal }
      return await (job.rows
        ? evaluateWithNoise(shared, request, job.rows)
        : evaluateWithStatistics(shared, { ...request, minCount: job.minCount }, job.evaluation))
    })
    await assertFiniteMetrics(result.metrics, heldOut, manifest)
    const float32 = getPersonalParameters(manifest, global, state) === global ? result : undefined
    const form = await evaluateAnyForm(job, { manifest, parameters: global, samples, float32, signal })
    const data = this.#updateReport()
    return {
      ...result,
      ...form,
      ...about,
      data,
      ...countSamples(job, samples),
      ...(job.digestsHeldOut && { heldOutDigest: await digestHeldOut(heldOut, manifest) }),
    }
  }

  async survey(job: SurveyJob, signal?: AbortSignal): Promise<Summary> {
    return await this.#samples.survey(job, signal)
  }

  async #load(job: TrainJob | EvaluateJob, signal: AbortSignal): Promise<JobInputs> {
    const graphs = JSON.stringify([job.graphs, job.gpuFailure])
    if (this.#trainers?.graphs !== graphs) await this.#dropTrainers()
    const manifest = this.#trainers?.loaded.shared.manifest ?? (await readManifestFile(job.graphs.manifest))
    if (job.rows) checkManifest(manifest, job.rows)
    const samples = await this.#samples.load(job, manifest, signal)
    if (job.rows) checkGroups(samples, job.rows)
    if (!this.#trainers) {
      const parameters = await this.#parameters.read(job.parameters, manifest.parameterCount)
      const start = {
        parameters,
        // An Evaluation task holds out all samples. The trial discards what it trains.
        samples: samples.training.count > 0 ? samples.training : samples.heldOut,
        learningRate: job.learningRate ?? Number.EPSILON,
        signal,
      }
      const loaded = await withGraphErrors(signal, async () =>
        loadTrainers(job, start, this.#settings, this.#features),
      )
      this.#trainers = { graphs, loaded }
    }
    const inputs = { trainers: this.#trainers.loaded, samples }
    this.#purgeFeatures(inputs)
    return inputs
  }

  #purgeFeatures({ trainers, samples }: JobInputs): void {
    const { backbone } = trainers.shared
    const { content } = samples.training
    if (!backbone || !content || this.#purged.has(samples)) return
    this.#features?.purge(backbone.id, content)
    this.#purged.add(samples)
  }

  #updateReport(): DataReport {
    return this.#samples.updateReport(this.#features?.notes)
  }

  async #dropTrainers(): Promise<void> {
    const trainers = this.#trainers?.loaded
    this.#trainers = undefined
    await trainers?.shared.close()
    await trainers?.personal?.close()
  }
}

/** A pod with `privacy` has no evaluation settings, whatever the hub asks for. */
async function evaluateAnyForm(
  { graphs, form, evaluation: settings }: EvaluateJob,
  request: Omit<FormRequest, 'settings' | 'ranges'>,
): Promise<Pick<EvaluateJobResult, 'form'>> {
  if (graphs.quantizedForm === undefined || !form || !settings) return {}
  const { evaluateForm } = await import('./quantized-form.ts')
  return { form: await evaluateForm(graphs.quantizedForm, { ...request, ...form, settings }) }
}

function countSamples(
  { rows }: TrainJob | EvaluateJob,
  { training, heldOut }: DividedSamples,
): { sizes?: SplitSizes } {
  return rows ? { sizes: { training: training.count, heldOut: heldOut.count } } : {}
}

async function readVector(path: string, length?: number): Promise<Float32Array> {
  const bytes = await readFile(path)
  const expected = (length ?? 0) * Float32Array.BYTES_PER_ELEMENT
  if (length !== undefined && bytes.byteLength !== expected) {
    const sizes = `${basename(path)} has ${bytes.byteLength} bytes, the graphs need ${expected}`
    throw new TrainingFailure('GraphsUnusable', sizes)
  }
  return new Float32Array(bytes.buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.byteLength))
}

/** Lengths are validated where the vectors are used. */
async function readState({ state }: TrainJob | EvaluateJob): Promise<ClientVectors> {
  const vectors: Record<string, Float32Array> = {}
  for (const [name, path] of Object.entries(state)) vectors[name] = await readVector(path)
  return vectors
}

/** Converts errors from running the graphs into redacted TrainingFailures. */
export async function withGraphErrors<Result>(
  signal: AbortSignal,
  run: () => Promise<Result>,
): Promise<Result> {
  try {
    return await run()
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof TrainingFailure) throw error
    if (error instanceof TrainingDiverged) throw new TrainingFailure('TrainingDiverged', error.message)
    throw new TrainingFailure('GraphsUnusable', redactGraphError(error))
  }
}

/** Throws if any metric is not finite, because the hub accepts only finite values. */
async function assertFiniteMetrics(
  metrics: Readonly<Record<string, number>>,
  samples: SampleSource,
  manifest: TrainingManifest,
): Promise<void> {
  const nonFinite = Object.entries(metrics).find(([, value]) => !Number.isFinite(value))
  if (!nonFinite) return
  const remedy = (await hasMissingInputs(samples, manifest))
    ? 'some of their inputs are missing: check that the model fills them in'
    : "check the node's data for extreme values and the model for a division by 0 or the logarithm of 0, or lower the learning rate"
  throw new TrainingFailure(
    'TrainingDiverged',
    `metric ${nonFinite[0]} on the held-out samples is ${nonFinite[1]}; ${remedy}`,
  )
}

async function hasMissingInputs(source: SampleSource, manifest: TrainingManifest): Promise<boolean> {
  // Decoded files have no missing values.
  if (source.content) return false
  const row = newBatch(manifest, 1)
  for (let index = 0; index < source.count; index++) {
    await source.fill(Uint32Array.of(index), row)
    if (row.x.includes(NaN)) return true
  }
  return false
}

/** Converts per-batch losses into the mean over all samples seen so far. */
function runningMean(samples: number, batchSize: number): (progress: Progress) => TrainerProgress {
  const stepsPerEpoch = Math.ceil(samples / batchSize)
  let sum = 0
  let seen = 0
  return ({ step, steps, loss }) => {
    const first = ((step - 1) % stepsPerEpoch) * batchSize
    const rows = Math.min(batchSize, samples - first)
    sum += loss * rows
    seen += rows
    return { steps: step, totalSteps: steps, loss: sum / seen }
  }
}
