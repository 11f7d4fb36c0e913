/*
 * Compiles a model into two fixed-size graphs of standard ONNX operators: a training step (forward, loss, backward,
 * optimizer) and an evaluation graph. The output is deterministic: the same model and configuration give the same
 * bytes.
 */
import { layoutOf, writeBase } from '../adapters/base.ts'
import { readingBase } from '../adapters/base-readers.ts'
import { withAdapters } from '../adapters/insert.ts'
import { classWeightsOf } from './class-weights.ts'
import {
  readConfiguration,
  type TrainingConfiguration,
  type TrainingConfigurationInput,
} from '../configuration.ts'
import { shardsFor } from '../runtime/data-parallel/shares.ts'
import { discover, type Discovered } from './discover.ts'
import { emitForward } from './emit.ts'
import { ModelError } from '../errors.ts'
import type { Graph, ValueInfo } from '../model/graph.ts'
import { metricsFor, type SampleMetric } from './losses.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import { arenaBytes, heldElements, trainingBytes } from '../memory/memory-estimate.ts'
import { doesNotFit, type MemoryPlan, plansFor, UNLIMITED } from '../memory/memory-plan.ts'
import type { Model } from '../model/model.ts'
import { frameworkNamesOf, type ModelParameter } from './parameters.ts'
import { prepare, type Prepared, withOutput } from './prepare.ts'
import { prune } from './prune.ts'
import { type CompileReport, reportOf } from './report.ts'
import { addLoss } from './step.ts'
import { analyze, type Subject } from './subject.ts'
import { type CompiledStep, compileGpuStep, compileStep } from './training-step.ts'
import { COMPILED_OPSET, writeModel } from '../model/write.ts'

export interface CompiledModel {
  /** ONNX file of the training step. */
  trainingStep: Uint8Array
  /** ONNX file that sums loss and metrics over a batch. */
  evaluation: Uint8Array
  /** With adapters: the frozen weights, laid out as in `manifest.base`. */
  base?: Uint8Array
  /** ONNX file of the step that `manifest.gpu` describes. */
  gpuStep?: Uint8Array
  manifest: TrainingManifest
  /** The model's initial parameters: little-endian float32, in graph descriptor order. */
  initialParameters: Uint8Array
  report: CompileReport
  /** Signs that the model will train, but probably not as intended. The report lists them before its other hints. */
  warnings: string[]
}

export async function compileTraining(
  model: Model,
  configuration: TrainingConfigurationInput,
): Promise<CompiledModel> {
  const settings = readConfiguration(configuration)
  const plain = prepare(withOutput(model, settings.output), settings.frozen)
  const whole = settings.adapters ? withAdapters(plain, settings.adapters, frameworkNamesOf(model)) : plain
  const { warnings, ...subject } = await analyze(whole, settings)
  const { prepared, discovered } = subject
  const asAWhole = await compileWithin(settings.memoryLimitBytes, subject)
  const graphs = (await compileInShards(subject, asAWhole)) ?? { ...asAWhole, shards: 1 }
  const { training, evaluation, memory, shards } = graphs
  const gpu = await compileForGpu(subject, training.plan)
  const counts = prepared.parameters.map(({ value }) => elementCount(value.shape))
  const manifest: TrainingManifest = {
    version: 1,
    loss: settings.loss,
    optimizer: settings.optimizer,
    objective: settings.objective,
    ...(settings.privacy && { privacy: settings.privacy }),
    metrics: metricsFor(settings.loss),
    batchSize: settings.batchSize,
    threads: settings.threads,
    shards,
    evaluationBatchSize: evaluation.batchSize,
    ...training.interface,
    ...classWeightsOf(settings, training.interface.label),
    ...(settings.adapters && { adapted: prepared.adapted, base: layoutOf(prepared.base) }),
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
    initialParameters: flatParameters(prepared.parameters),
    warnings,
    report: reportOf({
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

/** Tries the memory plans in order and returns the first that fits the limit. */
async function compileWithin(limit: number | undefined, subject: Subject): Promise<Graphs> {
  const { prepared, settings } = subject
  const asItIs = await compileBy(UNLIMITED, subject, await evaluationFor(subject, settings.batchSize))
  if (!asItIs) throw new Error('unreachable: the unlimited memory plan always compiles')
  if (limit === undefined || asItIs.memory <= limit) return asItIs
  const evaluation = await smallEvaluation(limit, asItIs.evaluation, subject)
  const nature = {
    batchSize: settings.batchSize,
    mixesRows: mixesRows(prepared),
    isPrivate: settings.privacy !== undefined,
  }
  let smallest = asItIs
  for (const plan of [UNLIMITED, ...plansFor(nature)]) {
    const graphs = await compileBy(plan, subject, evaluation)
    if (graphs && graphs.memory <= limit) return graphs
    if (graphs && graphs.memory < smallest.memory) smallest = graphs
  }
  throw doesNotFit(limit, { bytes: smallest.memory, plan: smallest.training.plan }, nature)
}

async function compileBy(
  plan: MemoryPlan,
  { prepared, discovered, settings }: Subject,
  evaluation: CompiledEvaluation,
  shards = 1,
): Promise<Graphs | undefined> {
  const training = await compileStep(prepared, discovered, settings, plan)
  if (!training) return undefined
  const memory = trainingBytes({
    held: heldElements(settings.optimizer, training.interface, shards),
    base: layoutOf(prepared.base).bytes,
    files: shards * training.bytes.length + evaluation.bytes.length,
    arenas: shards * training.arenaBytes + evaluation.arenaBytes,
    shards,
  })
  return { training, evaluation, memory }
}

/**
 * Compiles for data-parallel threads that each take a shard of the batch. Returns undefined if sharding would not be
 * faster or would exceed the memory limit.
 */
async function compileInShards(
  { whole, prepared, settings }: Subject,
  asAWhole: Graphs,
): Promise<(Graphs & { shards: number }) | undefined> {
  const { microseconds } = asAWhole.training
  const parameters = sum(prepared.parameters.map(({ value }) => elementCount(value.shape)))
  const shards = shardsFor(settings, { mixesRows: mixesRows(prepared), microseconds, parameters })
  if (shards === 1) return undefined
  const batchSize = Math.ceil(settings.batchSize / shards)
  const discovered = await discover(whole, batchSize).catch((error: unknown) => {
    // The model runs only with the full batch size.
    if (error instanceof ModelError) return undefined
    throw error
  })
  if (!discovered) return undefined
  const ofShard = {
    whole,
    prepared,
    discovered,
    settings: { ...settings, batchSize, update: 'Host' as const },
  }
  const graphs = await compileBy(UNLIMITED, ofShard, asAWhole.evaluation, shards)
  if (!graphs || graphs.memory > (settings.memoryLimitBytes ?? Infinity)) return undefined
  return { ...graphs, shards }
}

/** Reuses the CPU's memory plan, so that a memory limit also bounds activations on a GPU. */
async function compileForGpu(
  { prepared, discovered, settings }: Subject,
  plan: MemoryPlan,
): Promise<{ bytes: Uint8Array; described: TrainingManifest['gpu'] } | undefined> {
  const { device = 'CPU' } = settings
  if (device === 'CPU') return undefined
  const { bytes, step } = await compileGpuStep(prepared, discovered, settings, plan)
  return { bytes, described: { device, step } }
}

/** Running statistics, such as those of BatchNormalization, depend on the whole batch. */
function mixesRows({ parameters }: Prepared): boolean {
  return parameters.some(({ trainable }) => !trainable)
}

/** Fraction of the memory limit that evaluation may use, unless evaluationBatchSize is set. */
const EVALUATION_SHARE = 0.1

/** Halves the evaluation batch until it fits its share of the limit. Results do not depend on the batch size. */
async function smallEvaluation(
  limit: number,
  asItIs: CompiledEvaluation,
  subject: Subject,
): Promise<CompiledEvaluation> {
  let found = asItIs
  if (subject.settings.evaluationBatchSize !== undefined) return found
  while (found.arenaBytes > EVALUATION_SHARE * limit && found.batchSize > 1) {
    found = await evaluationFor(subject, Math.ceil(found.batchSize / 2))
  }
  return found
}

async function evaluationFor(
  { whole, prepared, discovered, settings }: Subject,
  otherwise: number,
): Promise<CompiledEvaluation> {
  const batchSize = settings.evaluationBatchSize ?? otherwise
  const found = batchSize === settings.batchSize ? discovered : await discover(whole, batchSize)
  const evaluation = compileEvaluation(prepared, found, settings)
  return { ...evaluation, batchSize, arenaBytes: await arenaBytes(evaluation.graph, batchSize) }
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
  prepared: Prepared,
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
  const graph = readingBase(prune(builder, names.map(scalarOutput)), prepared.base)
  return { graph, bytes: writeModel(graph, 'evaluation', COMPILED_OPSET), outputs }
}

function scalarOutput(name: string): ValueInfo {
  return { name, type: 'float32', shape: [] }
}

function flatParameters(parameters: readonly ModelParameter[]): Uint8Array {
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
