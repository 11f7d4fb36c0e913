// Trains a node alone, and evaluates its model, the starting version and the federated model on the same samples.
// The node repeats the training that it did in the campaign, with the same samples, seeds and learning rates, but
// continues from its own parameters. It needs no strategy and, because it shares nothing, no privacy.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric, toBuiltinSpec } from '#crds/federated-round/spec-access.ts'
import { readManifestFile } from '#edge-agent/trainer/onnx/load-trainers.ts'
import { roundSeed } from '#edge-agent/trainer/participant/seed.ts'
import { type EvaluationSettings, isBetter } from '#federation/metrics/settings.ts'
import { type NodeEvaluation, summarizeEvaluations } from '#federation/metrics/summarize.ts'
import type { Verdict } from '#insights/verdict/verdict.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { RecordCache } from '#lib/cache/record-cache.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { computeClassWeights } from '#training/compiler/class-weights.ts'
import { type CompiledModel, LocalTrainer, type SampleSource, TrainingDiverged } from '#training/index.ts'
import { elementCount } from '#training/manifest.ts'
import { FeatureCache } from '#training/runtime/features/feature-cache.ts'
import { compileCampaign } from '../compile.ts'
import type { TestSet } from '../test-set.ts'
import {
  evaluateBlocks,
  evaluateSamples,
  type Evaluator,
  type NodeData,
  type NodeSamples,
  type NodeSettings,
  openNodeSamples,
  openTestSet,
  type ScoredSamples,
} from './scored-samples.ts'

export interface AloneSettings extends NodeSettings {
  readonly spec: FederatedRoundSpec
  /** Paths of the starting version with its surveyed scales, the campaign's graph descriptor and its result. */
  readonly files: { readonly model: string; readonly manifest: string; readonly parameters: string }
  readonly evaluation: EvaluationSettings
  readonly test: TestSet | undefined
  /** For decoded files and the features of a frozen backbone. */
  readonly caches: { readonly dir: string; readonly maximumBytes: number }
}

export interface AloneJob {
  readonly kind: 'alone'
  readonly node: string
  readonly data: NodeData
  readonly rounds: readonly { readonly round: number; readonly learningRate: number }[]
}

export interface AloneResult {
  readonly kind: 'trained'
  readonly scoredOn: 'TestSet' | 'HeldOut'
  readonly samples: number
  readonly arePeriods: boolean
  readonly ratesAnomalies: boolean
  readonly weights?: Verdict['weights']
  /** One evaluation for each block. `unweighted` counts the samples of each class. */
  readonly blocks: Readonly<Record<'start' | 'alone' | 'federated' | 'unweighted', readonly NodeEvaluation[]>>
  /** Describes the labels of the training samples, for the baseline. */
  readonly training: NodeEvaluation
  /** All metrics of the node's own model. */
  readonly metrics: Readonly<Record<string, number>>
  readonly warnings: readonly string[]
}

interface Shared {
  readonly model: Uint8Array
  readonly compiled: CompiledModel
  readonly start: Float32Array
  readonly federated: Float32Array
  readonly test: ScoredSamples | undefined
  readonly warnings: readonly string[]
}

export class AloneTrainer {
  readonly #settings: AloneSettings
  readonly #spec: ReturnType<typeof toBuiltinSpec>
  readonly #cache: RecordCache
  readonly #featureCache: FeatureCache
  #shared: Promise<Shared> | undefined
  /** A test set gives the same results for every node. */
  #onTestSet: Omit<AloneResult['blocks'], 'alone'> | undefined

  constructor(settings: AloneSettings) {
    const { dir, maximumBytes } = settings.caches
    const spec = toBuiltinSpec(settings.spec)
    this.#settings = settings
    this.#spec = { ...spec, training: { ...spec.training, threads: 1, device: undefined } }
    this.#cache = new RecordCache(join(dir, 'samples'), { maximumBytes })
    this.#featureCache = new FeatureCache({ dir: join(dir, 'features'), maximumBytes, keepsOthers: true })
  }

  async run(job: AloneJob, signal: AbortSignal): Promise<AloneResult> {
    const { evaluation: settings } = this.#settings
    const shared = await (this.#shared ??= this.#prepare(signal))
    const { compiled, start, test } = shared
    const reading = { manifest: compiled.manifest, cache: this.#cache, signal }
    await using samples = await openNodeSamples(job.data, this.#settings, reading)
    const options = { kernels: loadKernels().kernels, featureCache: this.#featureCache }
    const trainer = await LocalTrainer.load(await this.#compileFor(samples.training, shared), options)
    try {
      const evaluator = { trainer, settings, signal }
      const { parameters, warnings } = await this.#train(job, samples, start, evaluator)
      const scored = test ?? samples.heldOut
      const others = this.#onTestSet ?? (await evaluateShared(scored, shared, evaluator))
      if (test) this.#onTestSet = others
      const alone = await evaluateBlocks(scored, parameters, evaluator)
      const usual = scored.anomalies ? [await evaluateSamples(scored.source, parameters, evaluator)] : alone
      return {
        kind: 'trained',
        scoredOn: test ? 'TestSet' : 'HeldOut',
        samples: scored.source.count,
        arePeriods: scored.arePeriods,
        ratesAnomalies: scored.anomalies !== undefined,
        weights: scored.source.weights && (scored.hasRoughWeights ? 'Rough' : 'Used'),
        blocks: { ...others, alone },
        training: await evaluateSamples(samples.training, start, evaluator),
        metrics: summarizeEvaluations(usual, settings).metrics,
        warnings: [...shared.warnings, ...warnings],
      }
    } finally {
      await trainer.close()
    }
  }

  async #prepare(signal: AbortSignal): Promise<Shared> {
    const { files, test } = this.#settings
    const model = await readFile(files.model)
    const compiled = await compileCampaign(this.#spec, model)
    const start = toFloats(compiled.initialParameters)
    const shared = { model, compiled, start, federated: await readFederated(files, compiled), warnings: [] }
    try {
      const reading = { manifest: compiled.manifest, cache: this.#cache, signal }
      return { ...shared, test: test && (await openTestSet(test, reading)) }
    } catch (error) {
      const warning = `the verdict uses held-out samples, because the test set does not fit: ${getErrorMessage(error)}`
      return { ...shared, test: undefined, warnings: [warning] }
    }
  }

  /** A node alone would take its class weights from its own labels. */
  async #compileFor({ labels }: SampleSource, { model, compiled }: Shared): Promise<CompiledModel> {
    const { classWeights = 'Equal' } = this.#spec.training
    if (classWeights === 'Equal') return compiled
    const counts = new Array<number>(compiled.manifest.label.classes ?? 2).fill(0)
    for (const label of labels ?? []) if (label in counts) counts[label] = (counts[label] ?? 0) + 1
    return await compileCampaign(this.#spec, model, computeClassWeights(classWeights, counts))
  }

  /** If the campaign's held-out samples decide which round it ends with, the node keeps its best round too. */
  async #train(
    { node, rounds }: AloneJob,
    { training: samples, heldOut }: NodeSamples,
    initial: Float32Array,
    evaluator: Evaluator,
  ): Promise<{ parameters: Float32Array; warnings: string[] }> {
    const { trainer, settings, signal } = evaluator
    const { training, publish, until } = this.#spec
    const metric =
      publish === 'BestRound' || until?.patience !== undefined ? getBestMetric(this.#spec) : undefined
    let parameters = initial
    let best: { parameters: Float32Array; value: number } | undefined
    for (const { round, learningRate } of rounds) {
      const request = { samples, learningRate, signal, epochs: training.epochs }
      try {
        const seed = roundSeed(training.seed, round, node)
        parameters = (await trainer.trainEpochs({ ...request, parameters, seed })).parameters
      } catch (error) {
        if (!(error instanceof TrainingDiverged) || parameters === initial) throw error
        const warning = `${node} diverged alone in round ${round}, so its score is that of an earlier round`
        return { parameters: best?.parameters ?? parameters, warnings: [warning] }
      }
      if (metric === undefined) continue
      const evaluation = await evaluateSamples(heldOut.source, parameters, evaluator)
      const value = summarizeEvaluations([evaluation], settings).metrics[metric]
      if (value !== undefined && (!best || isBetter(metric, value, best.value))) best = { parameters, value }
    }
    return { parameters: best?.parameters ?? parameters, warnings: [] }
  }
}

async function evaluateShared(scored: ScoredSamples, { start, federated }: Shared, evaluator: Evaluator) {
  const { weights, ...source } = scored.source
  const blocks = await evaluateBlocks(scored, federated, evaluator)
  const unweighted = weights ? await evaluateBlocks({ ...scored, source }, federated, evaluator) : blocks
  return { start: await evaluateBlocks(scored, start, evaluator), federated: blocks, unweighted }
}

const toFloats = (bytes: Uint8Array): Float32Array => new Float32Array(new Uint8Array(bytes).buffer)

/** Copies by name, because graphs for DP-SGD or personalization may order the parameters differently. */
async function readFederated(files: AloneSettings['files'], compiled: CompiledModel): Promise<Float32Array> {
  const values = toFloats(await readFile(files.parameters))
  const offsets = new Map(compiled.manifest.parameters.map(({ name, offset }) => [name, offset]))
  const parameters = toFloats(compiled.initialParameters)
  for (const { name, offset, shape } of (await readManifestFile(files.manifest)).parameters) {
    if (!offsets.has(name)) throw new Error(`the model for training alone has no parameter ${name}`)
    parameters.set(values.subarray(offset, offset + elementCount(shape)), offsets.get(name))
  }
  return parameters
}
