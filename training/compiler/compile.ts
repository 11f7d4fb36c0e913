/*
 * Compiles a model into two fixed-size graphs of standard ONNX operators: a training step (forward, loss, backward,
 * optimizer) and an evaluation graph. The output is deterministic: the same model and configuration give the same
 * bytes.
 */
import { computeBaseLayout, writeBase } from './frontend/base-weights.ts'
import { addBaseInputs } from './adapters/base-inputs.ts'
import { insertAdapters } from './adapters/insert.ts'
import { resolveClassWeights } from './class-weights.ts'
import {
  readConfiguration,
  type TrainingConfiguration,
  type TrainingConfigurationInput,
} from '../configuration.ts'
import { chooseShardCount } from './sharding.ts'
import { discover, type Discovered } from './frontend/discover.ts'
import { emitForward } from './step/forward.ts'
import { ModelError } from '../errors.ts'
import type { Graph, ValueInfo } from '../graph/graph.ts'
import { listMetrics, type SampleMetric } from './step/losses.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import { estimateArenaBytes, countHeldElements, estimateTrainingBytes } from './memory/estimate.ts'
import { memoryLimitError, type MemoryPlan, listMemoryPlans, UNLIMITED } from './memory/plan.ts'
import type { Model } from '../onnx/read.ts'
import { getFrameworkNames, type ModelParameter } from './frontend/parameters.ts'
import { prepareModel, type PreparedModel, selectOutput } from './frontend/prepare.ts'
import { prune } from '../graph/prune.ts'
import { type CompileReport, buildReport } from './report.ts'
import { addLoss } from './step/batch-gradients.ts'
import { analyzeModel, type AnalyzedModel } from './analyze.ts'
import { type CompiledStep, compileGpuStep, compileStep } from './step/training-step.ts'
import { COMPILED_OPSET, writeModel } from '../onnx/write.ts'

export interface CompiledModel {
  trainingStep: Uint8Array
  /** An ONNX graph that sums the loss and the metrics over a batch. */
  evaluation: Uint8Array
  /** The frozen weights, in the layout given by `manifest.base`. Set only if the model has adapters. */
  base?: Uint8Array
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
  model: Model,
  configuration: TrainingConfigurationInput,
): Promise<CompiledModel> {
  const settings = readConfiguration(configuration)
  const plain = prepareModel(selectOutput(model, settings.output), settings.frozen)
  const whole = settings.adapters ? insertAdapters(plain, settings.adapters, getFrameworkNames(model)) : plain
  const { warnings, ...analyzed } = await analyzeModel(whole, settings)
  const { prepared, discovered } = analyzed
  const unsharded = await compileWithinLimit(settings.memoryLimitBytes, analyzed)
  const graphs = (await compileInShards(analyzed, unsharded)) ?? { ...unsharded, shards: 1 }
  const { training, evaluation, memory, shards } = graphs
  const gpu = await compileForGpu(analyzed, training.plan)
  const counts = prepared.parameters.map(({ value }) => elementCount(value.shape))
  const manifest: TrainingManifest = {
    version: 1,
    loss: settings.loss,
    optimizer: settings.optimizer,
    objective: settings.objective,
    ...(settings.privacy && { privacy: settings.privacy }),
    metrics: listMetrics(settings.loss),
    batchSize: settings.batchSize,
    threads: settings.threads,
    shards,
    evaluationBatchSize: evaluation.batchSize,
    ...training.interface,
    ...resolveClassWeights(settings, training.interface.label),
    ...(settings.adapters && { adapted: prepared.adapted, base: computeBaseLayout(prepared.base) }),
    parameterCount: sum(counts),
    trainableCount: sum(counts.filter((_, index) => prepared.parameters[index]?.trainable)),
    evaluation: evaluation.outputs,
    ...(gpu && { gpu: gpu.described }),
  }
  return {
    trainingStep: training.bytes,
    evaluation: evaluation.bytes,
    ...(settings.adapters && { base: writeBase(prepared.base) }),
    ...(gpu && { gpuStep: gpu.bytes }),
    manifest,
    initialParameters: flattenParameters(prepared.parameters),
    warnings,
    report: buildReport({
      warnings,
      model,
      plain,
      prepared,
      frozen: settings.frozen ?? [],
      shapes: discovered.shapes,
      manifest,
      trainingStep: training,
      evaluation,
      isActivationInLoss: prepared.nodes.some((node, index) => node !== whole.nodes[index]),
      memory,
      memoryLimit: settings.memoryLimitBytes,
    }),
  }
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
  throw memoryLimitError(limit, { bytes: smallest.memory, plan: smallest.training.plan }, traits)
}

async function compileWithPlan(
  plan: MemoryPlan,
  { prepared, discovered, settings }: AnalyzedModel,
  evaluation: CompiledEvaluation,
  shards = 1,
): Promise<Graphs | undefined> {
  const training = await compileStep(prepared, discovered, settings, plan)
  if (!training) return undefined
  const memory = estimateTrainingBytes({
    held: countHeldElements(settings.optimizer, training.interface, shards),
    base: computeBaseLayout(prepared.base).bytes,
    files: shards * training.bytes.length + evaluation.bytes.length,
    arenas: shards * training.arenaBytes + evaluation.arenaBytes,
    shards,
  })
  return { training, evaluation, memory }
}

/** Compiles a model whose batches are split across threads. Returns undefined if that is no faster or too big. */
async function compileInShards(
  { whole, prepared, settings }: AnalyzedModel,
  unsharded: Graphs,
): Promise<(Graphs & { shards: number }) | undefined> {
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
    whole,
    prepared,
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
  const { bytes, step } = await compileGpuStep(prepared, discovered, settings, plan)
  return { bytes, described: { device, step } }
}

/** Running statistics, such as those of BatchNormalization, depend on the whole batch. */
function mixesRows({ parameters }: PreparedModel): boolean {
  return parameters.some(({ trainable }) => !trainable)
}

/** Fraction of the memory limit that evaluation may use, unless evaluationBatchSize is set. */
const EVALUATION_SHARE = 0.1

/** Halves the evaluation batch until it fits its memory budget. The batch size does not affect the results. */
async function shrinkEvaluation(
  limit: number,
  baseline: CompiledEvaluation,
  analyzed: AnalyzedModel,
): Promise<CompiledEvaluation> {
  let found = baseline
  if (analyzed.settings.evaluationBatchSize !== undefined) return found
  while (found.arenaBytes > EVALUATION_SHARE * limit && found.batchSize > 1) {
    found = await buildEvaluation(analyzed, Math.ceil(found.batchSize / 2))
  }
  return found
}

async function buildEvaluation(
  { whole, prepared, discovered, settings }: AnalyzedModel,
  defaultBatchSize: number,
): Promise<CompiledEvaluation> {
  const batchSize = settings.evaluationBatchSize ?? defaultBatchSize
  const found = batchSize === settings.batchSize ? discovered : await discover(whole, batchSize)
  const evaluation = compileEvaluation(prepared, found, settings)
  return { ...evaluation, batchSize, arenaBytes: await estimateArenaBytes(evaluation.graph, batchSize) }
}

type SumOutputs = TrainingManifest['evaluation']

interface CompiledEvaluation {
  graph: Graph
  bytes: Uint8Array
  outputs: SumOutputs
  batchSize: number
  arenaBytes: number
}

function compileEvaluation(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: TrainingConfiguration,
): Pick<CompiledEvaluation, 'graph' | 'bytes' | 'outputs'> {
  const forward = emitForward(prepared, discovered, 'evaluation')
  const { builder, sampleWeight } = forward
  const { loss } = addLoss(prepared, forward, settings)
  const weightedSum = (perSample: string, base: string): string => {
    const weighted = builder.add('Mul', [perSample, sampleWeight])
    return builder.add('ReduceSum', [weighted], { keepdims: { kind: 'int', value: 0 } }, base)
  }
  const outputs: SumOutputs = {
    loss: weightedSum(loss.perSample, 'loss_sum'),
    weight: builder.sumAll(sampleWeight),
  }
  for (const [metric, perSample] of Object.entries(loss.metrics())) {
    outputs[metric as SampleMetric] = weightedSum(perSample, `${metric}_sum`)
  }
  const names = Object.values(outputs).filter((name) => name !== undefined)
  const graph = addBaseInputs(prune(builder, names.map(scalarOutput)), prepared.base)
  return { graph, bytes: writeModel(graph, 'evaluation', COMPILED_OPSET), outputs }
}

function scalarOutput(name: string): ValueInfo {
  return { name, type: 'float32', shape: [] }
}

function flattenParameters(parameters: readonly ModelParameter[]): Uint8Array {
  const values = parameters.flatMap(({ value }) => (value.data instanceof Float32Array ? [value.data] : []))
  const flat = new Float32Array(sum(values.map(({ length }) => length)))
  let offset = 0
  for (const value of values) {
    flat.set(value, offset)
    offset += value.length
  }
  return new Uint8Array(flat.buffer)
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
