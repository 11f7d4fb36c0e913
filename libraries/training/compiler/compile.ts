/*
 * Compiles a model into two fixed-size graphs of standard ONNX operators: a training step (forward, loss, backward,
 * optimizer) and an evaluation graph. A frozen backbone becomes a third. The output is deterministic: the same model
 * and configuration give the same bytes.
 */
import { concat } from '#util/typed-arrays.ts'
import { sum } from '#util/sum.ts'
import { computeBaseLayout, writeBase } from './frontend/base-weights.ts'
import { insertAdapters } from './adapters/insert.ts'
import type { CompiledBackbone } from './backbone/graph.ts'
import { hasMediaInput, splitModel } from './backbone/split.ts'
import { markLargeImages } from './blocked/large-images.ts'
import { resolveClassWeights } from './class-weights.ts'
import { readConfiguration, type TrainingConfigurationInput } from '../configuration.ts'
import { chooseShardCount } from './sharding.ts'
import { discover } from './frontend/discover.ts'
import { buildEvaluation, type CompiledEvaluation, shrinkEvaluation } from './evaluation/sizing.ts'
import { warnAboutNormalization } from '../data/normalization-warnings.ts'
import { ModelError } from '../errors.ts'
import { collectWarnings, describeBuffers } from './hints.ts'
import { withDivergenceNote } from '../onnx/divergence-note.ts'
import { warnAboutBatchLoss } from './labels/batch-loss.ts'
import { checkClassCount } from './labels/class-count.ts'
import { warnAboutLossWeights, warnAboutUnusedLoss } from './labels/own-loss.ts'
import { prepareSupervised } from './labels/resolve.ts'
import { compileLockstep } from './lockstep/compile.ts'
import { appendLockstep } from './lockstep/format.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import { countHeldElements, estimateTrainingBytes } from './memory/estimate.ts'
import { memoryLimitError, type MemoryPlan, listMemoryPlans, UNLIMITED } from './memory/plan.ts'
import type { Model } from '../onnx/read.ts'
import { getFrameworkNames, type ModelParameter } from './frontend/parameters.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import { countPrivateElements, removeSeeds, toGraphSettings, withHostPrivacy } from './privacy.ts'
import { type CompileReport, buildReport } from './report.ts'
import { analyzeModel, type AnalyzedModel } from './analyze.ts'
import { usesLargeImageForms } from './step/forward.ts'
import { type CompiledStep, compileGpuStep, compileStep } from './step/training-step.ts'

export interface CompiledModel {
  trainingStep: Uint8Array
  /** An ONNX graph that sums the loss and the metrics over a batch. */
  evaluation: Uint8Array
  /** The frozen weights, in the layout given by `manifest.base`. */
  base?: Uint8Array
  /** ONNX file of the frozen layers that `manifest.backbone` describes. */
  backbone?: Uint8Array
  /** ONNX file of the step that `manifest.gpu` describes. */
  gpuStep?: Uint8Array
  manifest: TrainingManifest
  /** The model's initial parameters: little-endian float32, in graph descriptor order. */
  initialParameters: Uint8Array
  report: CompileReport
  /** Warnings that the model will probably not train as intended. The report lists them before the other hints. */
  warnings: string[]
}

export async function compileTraining(
  given: Model,
  configuration: TrainingConfigurationInput,
): Promise<CompiledModel> {
  const configured = readConfiguration(configuration)
  const { model, prepared: plain, settings } = prepareSupervised(given, toGraphSettings(configured))
  const whole = settings.adapters ? insertAdapters(plain, settings.adapters, getFrameworkNames(model)) : plain
  const { head, backbone, warnings: uncached } = await splitModel(whole, settings)
  // Other models must keep the bits and the memory use of earlier releases.
  const plainForms = !(settings.fasterForms ?? hasMediaInput(model))
  const analyzed = {
    ...(await analyzeModel({ ...head, nodes: removeSeeds(head.nodes, settings), plainForms }, settings)),
    backboneBytes: backbone?.memoryBytes,
  }
  const hints = [
    ...warnAboutNormalization(given),
    ...warnAboutLossWeights(plain),
    ...collectWarnings(model, plain, whole.parameters),
  ]
  const warnings = [...warnAboutUnusedLoss(given, settings), ...analyzed.warnings, ...uncached, ...hints]
  const { prepared, discovered } = analyzed
  const unsharded = await compileWithinLimit(settings.memoryLimitBytes, analyzed)
  const sharded = await compileInShards(analyzed, unsharded)
  const graphs = sharded ?? { ...unsharded, shards: 1 }
  const lockstep = plainForms ? undefined : await compileLockstep(analyzed, unsharded)
  const { training, evaluation, memory } = graphs
  const gpu = await compileForGpu(analyzed, training.plan)
  const manifest = withBackbone(
    { ...withHostPrivacy(describeGraphs(analyzed, graphs), configured), ...(gpu && { gpu: gpu.described }) },
    backbone,
  )
  warnings.unshift(...checkClassCount(given, manifest), ...warnAboutBatchLoss(analyzed, training.plan))
  const note = describeBuffers(model, whole.parameters)
  const isLarge = usesLargeImageForms(prepared, discovered)
  const mark = (file: Uint8Array): Uint8Array => (isLarge ? markLargeImages(file) : file)
  return {
    trainingStep: appendLockstep(
      withDivergenceNote(mark(training.bytes), note),
      lockstep && { plan: lockstep.plan, graph: mark(lockstep.graph) },
    ),
    evaluation: mark(evaluation.bytes),
    ...(manifest.base && { base: writeBase(prepared.base) }),
    ...(backbone && { backbone: backbone.file }),
    ...(gpu && { gpuStep: gpu.bytes }),
    manifest,
    initialParameters: flattenParameters(prepared.parameters),
    warnings,
    report: buildReport({
      warnings,
      model,
      plain,
      whole,
      prepared,
      backbone,
      frozen: settings.frozen ?? [],
      shapes: discovered.shapes,
      manifest: { ...manifest, shards: lockstep?.plan.shards ?? manifest.shards },
      trainingStep: training,
      evaluation,
      isActivationInLoss:
        settings.loss.type !== 'Model' && prepared.nodes.some((node, index) => node !== head.nodes[index]),
      memory: lockstep?.memory ?? memory,
      memoryLimit: settings.memoryLimitBytes,
    }),
  }
}

function describeGraphs(
  { prepared, settings }: AnalyzedModel,
  { training, evaluation, shards }: Graphs & { shards: number },
): TrainingManifest {
  const hasBase = settings.adapters !== undefined || prepared.base.length > 0
  const counts = prepared.parameters.map(({ value }) => elementCount(value.shape))
  return {
    version: 1,
    loss: settings.loss,
    optimizer: settings.optimizer,
    objective: settings.objective,
    batchSize: settings.batchSize,
    threads: settings.threads,
    shards,
    evaluationBatchSize: evaluation.batchSize,
    ...training.interface,
    ...resolveClassWeights(settings, training.interface.label),
    ...(settings.adapters && { adapted: prepared.adapted }),
    ...(hasBase && { base: computeBaseLayout(prepared.base) }),
    parameterCount: sum(counts),
    trainableCount: sum(counts.filter((_, index) => prepared.parameters[index]?.trainable)),
    ...evaluation.described,
  }
}

/** With a backbone, `input` still describes a sample, and the head's input becomes `backbone.features`. */
function withBackbone(head: TrainingManifest, backbone: CompiledBackbone | undefined): TrainingManifest {
  if (!backbone) return head
  const { input, described } = backbone
  const shape = input.shape.with(0, head.input.shape[0] ?? 1)
  return { ...head, input: { ...input, shape }, backbone: { ...described, features: head.input } }
}

interface Graphs {
  training: CompiledStep
  evaluation: CompiledEvaluation
  /** Estimated memory use in bytes. */
  memory: number
}

async function compileWithinLimit(limit: number | undefined, analyzed: AnalyzedModel): Promise<Graphs> {
  const { prepared, settings } = analyzed
  const baseline = await compileWithPlan(
    UNLIMITED,
    analyzed,
    await buildEvaluation(analyzed, settings.batchSize),
  )
  if (!baseline) throw new Error('unreachable: the unlimited memory plan always compiles')
  if (limit === undefined || baseline.memory <= limit) return baseline
  const evaluation = await shrinkEvaluation(limit, baseline.evaluation, analyzed)
  const traits = {
    batchSize: settings.batchSize,
    mixesRows: mixesRows(prepared),
    isPrivate: settings.privacy !== undefined,
  }
  let smallest = baseline
  for (const plan of [UNLIMITED, ...listMemoryPlans(traits)]) {
    const graphs = await compileWithPlan(plan, analyzed, evaluation)
    if (graphs && graphs.memory <= limit) return graphs
    if (graphs && graphs.memory < smallest.memory) smallest = graphs
  }
  const { plan, arenaBytes: stepBytes } = smallest.training
  const evaluationBytes = smallest.evaluation.arenaBytes
  throw memoryLimitError(limit, { bytes: smallest.memory, plan, stepBytes, evaluationBytes }, traits)
}

async function compileWithPlan(
  plan: MemoryPlan,
  { prepared, discovered, settings, backboneBytes = 0 }: AnalyzedModel,
  evaluation: CompiledEvaluation,
  shards = 1,
): Promise<Graphs | undefined> {
  const training = await compileStep(prepared, discovered, settings, plan)
  if (!training) return undefined
  const parameters = sum(prepared.parameters.map(({ value }) => elementCount(value.shape)))
  const extra = settings.privacy ? countPrivateElements(parameters) : 0
  const memory = estimateTrainingBytes({
    held: countHeldElements(settings.optimizer, training.interface, shards) + extra,
    base: computeBaseLayout(prepared.base).bytes,
    files: shards * training.bytes.length + evaluation.bytes.length,
    arenas: shards * training.arenaBytes + evaluation.arenaBytes,
    shards,
  })
  return { training, evaluation, memory: memory + backboneBytes }
}

/** Compiles a model whose batches are split across threads. Returns undefined if that is no faster or too big. */
async function compileInShards(
  analyzed: AnalyzedModel,
  unsharded: Graphs,
): Promise<(Graphs & { shards: number }) | undefined> {
  const { whole, prepared, settings } = analyzed
  // A shard's loss would compare only the shard's rows.
  if (analyzed.mixesRows && settings.loss.type === 'Model') return undefined
  const { microseconds } = unsharded.training
  const parameters = sum(prepared.parameters.map(({ value }) => elementCount(value.shape)))
  const shards = chooseShardCount(settings, { mixesRows: mixesRows(prepared), microseconds, parameters })
  if (shards === 1) return undefined
  const batchSize = Math.ceil(settings.batchSize / shards)
  const discovered = await discover(whole, batchSize).catch((error: unknown) => {
    // The model runs only with the full batch size.
    if (error instanceof ModelError) return undefined
    throw error
  })
  if (!discovered) return undefined
  const shardModel = {
    ...analyzed,
    discovered,
    settings: { ...settings, batchSize, update: 'Host' as const },
  }
  const graphs = await compileWithPlan(UNLIMITED, shardModel, unsharded.evaluation, shards)
  if (!graphs || graphs.memory > (settings.memoryLimitBytes ?? Infinity)) return undefined
  return { ...graphs, shards }
}

/** Reuses the CPU's memory plan, so that a memory limit also bounds activations on a GPU. */
async function compileForGpu(
  { prepared, discovered, settings }: AnalyzedModel,
  plan: MemoryPlan,
): Promise<{ bytes: Uint8Array; described: TrainingManifest['gpu'] } | undefined> {
  const { device = 'CPU' } = settings
  if (device === 'CPU') return undefined
  // The forms for large images are tuned for the CPU.
  const { bytes, step } = await compileGpuStep({ ...prepared, plainForms: true }, discovered, settings, plan)
  return { bytes, described: { device, step } }
}

/** Running statistics, such as those of BatchNormalization, depend on the whole batch. */
function mixesRows({ parameters }: PreparedModel): boolean {
  return parameters.some(({ trainable }) => !trainable)
}

function flattenParameters(parameters: readonly ModelParameter[]): Uint8Array {
  const values = parameters.flatMap(({ value }) => (value.data instanceof Float32Array ? [value.data] : []))
  return new Uint8Array(concat(values, (length) => new Float32Array(length)).buffer)
}
