// Boosted trees: the node counts histograms of its training rows, and evaluates the finished trees on its held-out rows.
import { readFile } from 'node:fs/promises'
import { evaluateWithStatistics } from '#federation/metrics/evaluate.ts'
import type { Summary } from '#federation/survey/summary.ts'
import { BinnedRows } from '#federation/trees/binned-rows.ts'
import { readTreeDescriptor, type TreeDescriptor } from '#federation/trees/descriptor.ts'
import { evaluateForest } from '#federation/trees/evaluate.ts'
import { countSteps, decodeForest, getLabelLimits, type Forest } from '#federation/trees/forest.ts'
import { HistogramOverflow, Histograms } from '#federation/trees/histograms.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { loadBoostingKernels } from '#kernels/native-kernels.ts'
import { listCountingSamples } from '#training/runtime/sample-weights.ts'
import { getErrorMessage } from '#util/errors.ts'
import { memoize } from '#util/memoize.ts'
import { CampaignSamples, type DividedSamples } from '../data/campaign-samples.ts'
import { selectEvaluated } from '../data/compared-samples.ts'
import { isTooSmall } from '../data/count-samples.ts'
import { digestHeldOut } from '../data/held-out-digest.ts'
import { HistoryStore } from '../data/history-store.ts'
import type {
  DataJob,
  EvaluateJob,
  EvaluateJobResult,
  ModelFiles,
  SurveyJob,
  TrainJob,
  TrainJobResult,
} from '../jobs.ts'
import { writeIntegerUpdate } from '../outbox/write-update.ts'
import { WITHHELD_EVALUATION } from '../privacy/min-count.ts'
import type { NodeType, RunnerSettings } from './node-type.ts'

/** Bins and scores are kept for as long as the samples are. */
interface Rows {
  readonly histograms: Histograms
  readonly heldOut: BinnedRows
}

interface JobInputs extends Rows {
  readonly descriptor: TreeDescriptor
  readonly forest: Forest
  readonly samples: DividedSamples
}

class TreeTrainer {
  readonly #settings: RunnerSettings
  /** A simulation's thread works for several nodes, and each would otherwise apply all trees again in every round. */
  readonly #samples = new Map<string | undefined, CampaignSamples>()
  readonly #getRows = memoize((_samples: DividedSamples): { rows?: Rows } => ({}))
  #descriptor: { readonly path: string; readonly value: TreeDescriptor } | undefined

  constructor(settings: RunnerSettings) {
    this.#settings = settings
  }

  async train(job: TrainJob<ModelFiles>, _onProgress: unknown, signal: AbortSignal): Promise<TrainJobResult> {
    const { descriptor, forest, samples, histograms } = await this.#load(job, signal)
    const steps = countSteps(descriptor.trees, forest)
    // This also keeps the hub from asking for the fine grid in any round but the first.
    if (steps !== job.round - 1)
      throw new TrainingFailure('GraphsUnusable', `round ${job.round} cannot follow ${steps} finished trees`)
    const counted = listCountingSamples(samples.training, descriptor.samples).length
    const words = await histograms.count(forest, job.seed, signal).catch((error: unknown) => {
      throw error instanceof HistogramOverflow ? new TrainingFailure('DatasetMismatch', error.message) : error
    })
    this.#getSamples(job).updateReport()
    return { samples: counted, steps: 1, loss: 0, ...(await writeIntegerUpdate(words, job)) }
  }

  async evaluate(job: EvaluateJob<ModelFiles>, signal: AbortSignal): Promise<EvaluateJobResult> {
    const { descriptor, forest: grown, samples, heldOut: binned } = await this.#load(job, signal)
    // The base version's file has no class weights, so a loss that is compared with it has none either.
    const forest =
      job.isEvaluator === true || job.isComparison ? { ...grown, classWeights: new Float32Array() } : grown
    const { samples: manifest } = descriptor
    const data = this.#getSamples(job).updateReport()
    const { heldOut, overlap } = selectEvaluated(samples, job)
    const about = {
      columns: samples.columns,
      data,
      ...(overlap && { overlap }),
      ...(samples.grows && { isReread: true }),
    }
    if (await isTooSmall(job, heldOut, manifest)) return { ...WITHHELD_EVALUATION, ...about }
    const digest = job.digestsHeldOut && { heldOutDigest: await digestHeldOut(heldOut, manifest) }
    if (job.baseModel) {
      const { evaluateBaseModel } = await import('../onnx/base-model.ts')
      return {
        ...(await evaluateBaseModel(job.baseModel, { samples: heldOut, signal }, job.evaluation)),
        ...digest,
      }
    }
    const rows =
      heldOut === samples.heldOut ? binned : new BinnedRows(descriptor.trees, heldOut, loadBoostingKernels())
    const classWeights = grown.classWeights.length > 0 ? [...grown.classWeights] : undefined
    const result = await evaluateWithStatistics(
      {
        manifest: { ...manifest, classWeights },
        evaluate: async (request) => await evaluateForest({ rows, forest, manifest }, request),
      },
      { parameters: new Float32Array(), samples: heldOut, minCount: job.minCount, signal },
      job.evaluation,
    )
    return {
      ...result,
      ...about,
      ...digest,
      ...(forest.classWeights.length > 0 && { hasWeightedLoss: true }),
    }
  }

  async survey(job: SurveyJob, signal?: AbortSignal): Promise<Summary> {
    return await this.#getSamples(job).survey(job, signal)
  }

  #getSamples({ device }: DataJob): CampaignSamples {
    const { readData, samplesFile, onRead, historyDir } = this.#settings
    const known = this.#samples.get(device)
    if (known) return known
    const history = historyDir === undefined ? undefined : new HistoryStore(historyDir)
    const samples = new CampaignSamples(readData, samplesFile, onRead, history)
    this.#samples.set(device, samples)
    return samples
  }

  async #load(job: TrainJob<ModelFiles> | EvaluateJob<ModelFiles>, signal: AbortSignal): Promise<JobInputs> {
    const { descriptor, forest } = await this.#readModel(job)
    // The limits come from the forest, which the members of a masked group sign.
    const checks = { ...job.checks, limits: getLabelLimits(descriptor.trees, forest) }
    const samples = await this.#getSamples(job).load({ ...job, checks }, descriptor.samples, signal)
    const cache = this.#getRows(samples)
    cache.rows ??= {
      histograms: new Histograms(new BinnedRows(descriptor.trees, samples.training, loadBoostingKernels())),
      heldOut: new BinnedRows(descriptor.trees, samples.heldOut, loadBoostingKernels()),
    }
    return { descriptor, forest, samples, ...cache.rows }
  }

  async #readModel({ graphs, parameters }: TrainJob<ModelFiles> | EvaluateJob<ModelFiles>) {
    const { manifest: path } = graphs
    const bytes = await readFile(parameters)
    try {
      if (this.#descriptor?.path !== path) this.#descriptor = { path, value: await readTreeDescriptor(path) }
      return { descriptor: this.#descriptor.value, forest: decodeForest(this.#descriptor.value.trees, bytes) }
    } catch (error) {
      throw new TrainingFailure('GraphsUnusable', getErrorMessage(error))
    }
  }
}

export const growTrees: NodeType = (context) => new TreeTrainer(context)
