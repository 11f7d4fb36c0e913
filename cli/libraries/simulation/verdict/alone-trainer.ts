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
import type { Inputs } from '#insights/verdict/explanation.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { RecordCache } from '#util/cache/record-cache.ts'
import { getErrorMessage } from '#util/errors.ts'
import { computeClassWeights } from '#training/compiler/class-weights.ts'
import { type CompiledModel, LocalTrainer, type SampleSource, TrainingDiverged } from '#training/index.ts'
import { type DataDescription, descriptionIn } from '#training/data/data-description.ts'
import { elementCount } from '#training/manifest.ts'
import { FeatureCache } from '#training/runtime/features/feature-cache.ts'
import { compileCampaign } from '../compile.ts'
import type { TestSet } from '../test-set.ts'
import { collectEvidence, type Evidence } from './evidence.ts'
import { type ImportanceJob, measureImportance } from './importance.ts'
import { type PersonalSettings, rebuildPersonalModel } from './personal-model.ts'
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
  readonly personal: PersonalSettings | undefined
  /** For decoded files and the features of a frozen backbone. */
  readonly caches: { readonly dir: string; readonly maximumBytes: number }
}

export interface AloneJob {
  readonly kind: 'alone'
  readonly node: string
  readonly data: NodeData
  readonly rounds: readonly { readonly round: number; readonly learningRate: number }[]
  /** The samples on which the federated model may be explained. The test set comes first. */
  readonly explains: readonly Scored['scoredOn'][]
}

/** The evaluations of a node's models on one set of samples. */
export interface Scored {
  readonly scoredOn: 'TestSet' | 'HeldOut'
  readonly samples: number
  readonly arePeriods: boolean
  readonly weights?: FederationVerdict['weights']
  /** One evaluation for each block. `unweighted` counts the samples of each class. */
  readonly blocks: Readonly<Record<'start' | 'alone' | 'federated' | 'unweighted', readonly NodeEvaluation[]>>
}

export interface AloneResult extends Scored {
  readonly kind: 'trained'
  readonly ratesAnomalies: boolean
  /** Beside a test set: the scores on the node's held-out samples, unless they lack the test set's marks. */
  readonly own: Scored | undefined
  /** Describes the labels of the training samples, for the baseline. */
  readonly training: NodeEvaluation
  /** The training samples, counted once for each epoch. */
  readonly trained: number
  /** All metrics of the node's own model. */
  readonly metrics: Readonly<Record<string, number>>
  readonly explained: Evidence | undefined
  readonly warnings: readonly string[]
}

export type AloneReply = AloneResult | { readonly kind: 'measured'; readonly inputs: Inputs | undefined }

interface Shared {
  readonly model: Uint8Array
  readonly description: DataDescription | undefined
  readonly compiled: CompiledModel
  readonly start: Float32Array
  /** In the order of the campaign's graphs. */
  readonly global: Float32Array
  readonly test: ScoredSamples | undefined
  readonly warnings: readonly string[]
}

type Models = Record<'start' | 'alone' | 'federated', Float32Array>
type Others = Omit<Scored['blocks'], 'alone'>

export class AloneTrainer {
  readonly #settings: AloneSettings
  readonly #spec: ReturnType<typeof toBuiltinSpec>
  readonly #cache: RecordCache
  readonly #featureCache: FeatureCache
  #shared: Promise<Shared> | undefined
  /** A test set gives the same results for every node. */
  #onTestSet: Others | undefined
  #testEvidence: Evidence | undefined

  constructor(settings: AloneSettings) {
    const { dir, maximumBytes } = settings.caches
    const spec = toBuiltinSpec(settings.spec)
    this.#settings = settings
    this.#spec = { ...spec, training: { ...spec.training, threads: 1, device: undefined } }
    this.#cache = new RecordCache(join(dir, 'samples'), { maximumBytes })
    this.#featureCache = new FeatureCache({ dir: join(dir, 'features'), maximumBytes, keepsOthers: true })
  }

  async run(job: AloneJob, signal: AbortSignal): Promise<AloneResult> {
    const { evaluation: settings, personal } = this.#settings
    const shared = await (this.#shared ??= this.#prepare(signal))
    const { compiled, start, test } = shared
    const reading = { manifest: compiled.manifest, cache: this.#cache, signal }
    await using samples = await openNodeSamples(job.data, this.#settings, reading)
    const federated = await this.#getFederated(job, samples.training, shared, signal)
    await using evaluator = await this.#load(await this.#compileFor(samples.training, shared), signal)
    const { parameters: alone, warnings } = await this.#train(job, samples, start, evaluator)
    const models = { start, alone, federated }
    const onTestSet = test && (await evaluateModels(test, models, evaluator, this.#onTestSet))
    if (!personal) this.#onTestSet = onTestSet?.blocks
    const own = test?.anomalies ? undefined : await evaluateModels(samples.heldOut, models, evaluator)
    const scored = onTestSet ? { ...onTestSet, scoredOn: 'TestSet' as const } : (own as Scored)
    const usual = test?.anomalies
      ? [await evaluateSamples(test.source, alone, evaluator)]
      : scored.blocks.alone
    const collect = (on: ScoredSamples) => collectEvidence(on, federated, shared, evaluator)
    let explained: Evidence | undefined
    if (test && job.explains.includes('TestSet')) explained = this.#testEvidence ??= await collect(test)
    else if (job.explains.includes('HeldOut')) explained = await collect(samples.heldOut)
    return {
      kind: 'trained',
      ...scored,
      own: test && own,
      ratesAnomalies: test?.anomalies !== undefined,
      training: await evaluateSamples(samples.training, start, evaluator),
      trained: job.rounds.length * this.#spec.training.epochs * samples.training.count,
      metrics: summarizeEvaluations(usual, settings).metrics,
      explained,
      warnings: [...shared.warnings, ...warnings],
    }
  }

  async measureImportance(job: ImportanceJob, signal: AbortSignal): Promise<AloneReply> {
    const { compiled } = await (this.#shared ??= this.#prepare(signal))
    await using evaluator = await this.#load(compiled, signal)
    return { kind: 'measured', inputs: await measureImportance(job, evaluator) }
  }

  async #load(compiled: CompiledModel, signal: AbortSignal): Promise<Evaluator & AsyncDisposable> {
    const options = { kernels: loadKernels().kernels, featureCache: this.#featureCache }
    const trainer = await LocalTrainer.load(compiled, options)
    return {
      trainer,
      signal,
      settings: this.#settings.evaluation,
      [Symbol.asyncDispose]: () => trainer.close(),
    }
  }

  async #getFederated(
    { node, rounds }: AloneJob,
    samples: SampleSource,
    { global, compiled }: Shared,
    signal: AbortSignal,
  ): Promise<Float32Array> {
    const { personal, files } = this.#settings
    const { epochs, seed } = this.#spec.training
    const seeded = rounds.map((each) => ({ ...each, seed: roundSeed(seed, each.round, node) }))
    const replay = { rounds: seeded, samples, epochs, global, signal, featureCache: this.#featureCache }
    return await reorder(
      personal ? await rebuildPersonalModel(personal, replay) : global,
      files.manifest,
      compiled,
    )
  }

  async #prepare(signal: AbortSignal): Promise<Shared> {
    const { files, test } = this.#settings
    const model = await readFile(files.model)
    const compiled = await compileCampaign(this.#spec, model)
    const start = toFloats(compiled.initialParameters)
    const global = toFloats(await readFile(files.parameters))
    const shared = { model, description: descriptionIn(model), compiled, start, global, warnings: [] }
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

/** @param known the results that do not depend on the node, if they have been computed */
async function evaluateModels(
  scored: ScoredSamples,
  models: Models,
  evaluator: Evaluator,
  known?: Others,
): Promise<Scored> {
  const { weights, ...source } = scored.source
  const evaluate = (model: keyof Models, samples = scored) =>
    evaluateBlocks(samples, models[model], evaluator)
  const federated = known?.federated ?? (await evaluate('federated'))
  return {
    scoredOn: 'HeldOut',
    samples: source.count,
    arePeriods: scored.arePeriods,
    weights: weights && (scored.hasRoughWeights ? 'Rough' : 'Used'),
    blocks: {
      federated,
      unweighted:
        known?.unweighted ?? (weights ? await evaluate('federated', { ...scored, source }) : federated),
      start: known?.start ?? (await evaluate('start')),
      alone: await evaluate('alone'),
    },
  }
}

const toFloats = (bytes: Uint8Array): Float32Array => new Float32Array(new Uint8Array(bytes).buffer)

/** Copies by name, because graphs for DP-SGD or personalization may order the parameters differently. */
async function reorder(
  values: Float32Array,
  manifest: string,
  compiled: CompiledModel,
): Promise<Float32Array> {
  const offsets = new Map(compiled.manifest.parameters.map(({ name, offset }) => [name, offset]))
  const parameters = toFloats(compiled.initialParameters)
  for (const { name, offset, shape } of (await readManifestFile(manifest)).parameters) {
    if (!offsets.has(name)) throw new Error(`the model for training alone has no parameter ${name}`)
    parameters.set(values.subarray(offset, offset + elementCount(shape)), offsets.get(name))
  }
  return parameters
}
