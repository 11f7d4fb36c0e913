// Trains a node alone, and evaluates its model, the starting version and the federated model on the same samples.
// A node alone needs no strategy and, because it shares nothing, no privacy.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { getCampaignType, getSeed } from '#crds/federated-round/spec-access.ts'
import { roundSeed } from '#edge-agent/trainer/participant/seed.ts'
import type { CampaignTypeName, TypesWith } from '#federation/campaign-types.ts'
import { type NodeEvaluation, summarizeEvaluations } from '#federation/metrics/summarize.ts'
import type { Inputs } from '#insights/verdict/explanation.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import { RecordCache } from '#util/cache/record-cache.ts'
import { getErrorMessage } from '#util/errors.ts'
import { type DataDescription, descriptionIn } from '#training/data/data-description.ts'
import { describeClassWeights } from '#training/data/stored-weights.ts'
import type { AloneEngine, AloneRound, AloneSettings, Learner } from './alone-engine.ts'
import { trainRounds } from './best-round.ts'
import { collectEvidence, type Evidence } from './evidence.ts'
import { type ImportanceJob, measureImportance } from './importance.ts'
import { loadNetworkEngine } from './network-engine.ts'
import {
  type BlockParameters,
  evaluateBlocks,
  evaluateSamples,
  type EvaluationContext,
  type NodeData,
  openNodeSamples,
  openTestSet,
  type ScoredSamples,
} from './scored-samples.ts'
import { loadTreeEngine } from './tree-engine.ts'

export interface AloneJob {
  readonly kind: 'alone'
  readonly node: string
  readonly data: NodeData
  readonly rounds: readonly Omit<AloneRound, 'seed'>[]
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

type ClassWeights = readonly number[] | undefined

interface Shared {
  readonly engine: AloneEngine
  readonly description: DataDescription | undefined
  /** The class weights of the version that the campaign started from. */
  readonly baseWeights: ClassWeights
  readonly test: ScoredSamples | undefined
  readonly warnings: readonly string[]
}

type ComparedType = Exclude<CampaignTypeName, TypesWith<{ notCompared: string }>>

const ENGINES: Record<ComparedType, (settings: AloneSettings, model: Uint8Array) => Promise<AloneEngine>> = {
  BuiltinTraining: loadNetworkEngine,
  TreeTraining: loadTreeEngine,
}

type ModelName = 'start' | 'alone' | 'federated'

interface Models {
  readonly start: Float32Array | undefined
  readonly alone: BlockParameters
  readonly federated: Float32Array
  /** Each model's scores are corrected with its own weights. */
  readonly classWeights: Readonly<Record<ModelName, ClassWeights>>
}
type Others = Omit<Scored['blocks'], 'alone'>

export class AloneTrainer {
  readonly #settings: AloneSettings
  readonly #cache: RecordCache
  #shared: Promise<Shared> | undefined
  /** A test set gives the same results for every node. */
  #onTestSet: Others | undefined
  #testEvidence: Evidence | undefined

  constructor(settings: AloneSettings) {
    const { dir, maximumBytes } = settings.caches
    this.#settings = settings
    this.#cache = new RecordCache(join(dir, 'samples'), { maximumBytes })
  }

  async run(job: AloneJob, signal: AbortSignal): Promise<AloneResult> {
    const { evaluation: settings, personal, spec } = this.#settings
    const shared = await (this.#shared ??= this.#prepare(signal))
    const { engine, test } = shared
    const { manifest, start, limits } = engine
    const split = { ...this.#settings.split, ...(limits && { limits }) }
    await using samples = await openNodeSamples(
      job.data,
      { ...this.#settings, split },
      {
        manifest,
        cache: this.#cache,
        signal,
      },
    )
    const rounds = listRounds(job, engine, getSeed(spec))
    const federated = await engine.getFederated(samples.training, rounds, signal)
    await using learner = await engine.openLearner(samples, signal)
    const context = { trainer: learner.predictor, settings, signal }
    const plan = { node: job.node, spec, rounds, patience: engine.patience, heldOut: samples.heldOut }
    const weighted = withClassWeights(context, getOwnWeights(learner, shared))
    const { parameters: alone, byBlock, warnings, count } = await trainRounds(plan, learner, weighted)
    const measured = await measureAlone(samples.heldOut, alone, weighted)
    const classWeights = {
      start: shared.baseWeights,
      alone: measured,
      federated: shared.description?.classWeights,
    }
    const models = { start, alone, federated, classWeights }
    const onTestSet = test && (await evaluateModels(test, models, context, this.#onTestSet))
    if (!personal) this.#onTestSet = onTestSet?.blocks
    const own = test?.anomalies
      ? undefined
      : await evaluateModels(samples.heldOut, { ...models, alone: byBlock }, context)
    const scored = onTestSet ? { ...onTestSet, scoredOn: 'TestSet' as const } : (own as Scored)
    const usual = test?.anomalies ? [await evaluateSamples(test.source, alone, context)] : scored.blocks.alone
    const collect = (on: ScoredSamples) => collectEvidence(on, federated, shared, context)
    let explained: Evidence | undefined
    if (test && job.explains.includes('TestSet')) explained = this.#testEvidence ??= await collect(test)
    else if (job.explains.includes('HeldOut')) explained = await collect(samples.heldOut)
    return {
      kind: 'trained',
      ...scored,
      own: test && own,
      ratesAnomalies: test?.anomalies !== undefined,
      training: await evaluateSamples(samples.training, learner.initial, context),
      trained: count * engine.epochs * samples.training.count,
      metrics: summarizeEvaluations(usual, settings).metrics,
      explained,
      warnings: [...shared.warnings, ...warnings],
    }
  }

  async measureImportance(job: ImportanceJob, signal: AbortSignal): Promise<AloneReply> {
    const { engine } = await (this.#shared ??= this.#prepare(signal))
    await using opened = await engine.openPredictor()
    const context = { trainer: opened.predictor, settings: this.#settings.evaluation, signal }
    return { kind: 'measured', inputs: await measureImportance(job, context) }
  }

  async #prepare(signal: AbortSignal): Promise<Shared> {
    const { files, test, spec, measuredWeights } = this.#settings
    const model = await readFile(files.model)
    const engine = await ENGINES[getCampaignType(spec).name as ComparedType](this.#settings, model)
    // Add the same class weights as in the published version, so that probabilities match `tributary predict`.
    const base = descriptionIn(model)
    const training = {
      trained: engine.classWeights,
      measured: measuredWeights,
      continues: engine.start !== undefined,
    }
    const description = { ...base, ...describeClassWeights(base, training) }
    const shared = { engine, description, baseWeights: base?.classWeights, warnings: [] }
    try {
      const reading = { manifest: engine.manifest, cache: this.#cache, signal }
      return { ...shared, test: test && (await openTestSet(test, this.#settings.split, reading)) }
    } catch (error) {
      const warning = `the verdict uses held-out samples, because the test set does not fit: ${getErrorMessage(error)}`
      return { ...shared, test: undefined, warnings: [warning] }
    }
  }
}

function listRounds({ node, rounds }: AloneJob, { countRounds }: AloneEngine, seed: number): AloneRound[] {
  const last = rounds.at(-1)
  const all =
    countRounds && last
      ? Array.from({ length: countRounds(last.round) }, (_, index) => ({ ...last, round: index + 1 }))
      : rounds
  return all.map((each) => ({ ...each, seed: roundSeed(seed, each.round, node) }))
}

function withClassWeights(context: EvaluationContext, classWeights: ClassWeights): EvaluationContext {
  return { ...context, settings: { ...context.settings, classWeights } }
}

/** A node alone corrects its scores only if the campaign does. */
const getOwnWeights = ({ classWeights }: Learner, { description }: Shared): ClassWeights =>
  description?.classWeights && classWeights

/** Returns the class weights that the node's own model would store, if they can change a metric. */
async function measureAlone(
  { source }: ScoredSamples,
  parameters: Float32Array,
  context: EvaluationContext,
): Promise<ClassWeights> {
  const { classWeights: trained = [] } = context.settings
  if (trained.length <= 2) return undefined
  const settings = {
    minimumSamples: 0,
    classWeights: trained,
    measuresClassWeights: true,
    storesClassWeights: true,
  }
  const evaluation = await evaluateSamples(source, parameters, { ...context, settings })
  const measured = summarizeEvaluations([evaluation], settings).details.classWeights
  return describeClassWeights(undefined, { trained, measured, continues: false }).classWeights
}

/** @param known the results that do not depend on the node, if they have been computed */
async function evaluateModels(
  scored: ScoredSamples,
  models: Models,
  context: EvaluationContext,
  known?: Others,
): Promise<Scored> {
  const { weights, ...source } = scored.source
  const evaluate = async (model: ModelName, samples = scored) =>
    models[model]
      ? await evaluateBlocks(samples, models[model], withClassWeights(context, models.classWeights[model]))
      : []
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
