/*
 * Estimates the memory of a whole training pod, and compiles a model so that it fits the pod's limit. The estimate
 * includes the process and its sample buffers, but not a table's rows, whose size only the node knows.
 */
import { formatMemoryLimit, formatMemoryNeed } from '#util/memory-quantity.ts'
import { collectGarbage } from '#util/process/memory.ts'

import type { Personalization, TrainingConfigurationInput } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import type { TrainingManifest } from '../../manifest.ts'
import type { Model } from '../../onnx/read.ts'
import { hasMediaInput } from '../backbone/split.ts'
import { BatchSizeError } from '../batch-size.ts'
import type { CompiledModel } from '../compile.ts'
import { compilePersonalized, type PersonalizedModel } from '../personalization.ts'
import { estimateFileBytes, GRAPH_SIZE_FACTOR } from './estimate.ts'
import { EVALUATION_SHARE, formatMemoryPlan, MemoryLimitError } from './plan.ts'
import { getRowBytes, MAX_CHUNK_BYTES } from './sample-bytes.ts'

const MIB = 2 ** 20
/** Node.js, ONNX Runtime and the pod's own code. */
const PROCESS_BYTES = 192 * MIB
/** The image library, the file being decoded and the list of files. */
const DECODER_BYTES = 64 * MIB
/** Beyond what training holds, a pod has the encoded update and the next round's download. */
const PARAMETER_COPIES = 2
/** A backbone reads this many samples at a time. */
const BACKBONE_SAMPLES = 8
const LIMIT_FIELD = 'template.resources.limits.memory'

export interface PodRequest {
  readonly configuration: TrainingConfigurationInput
  readonly personalization?: Personalization | undefined
  /** If absent, the plan is that of `configuration`, however much memory it needs. */
  readonly podLimitBytes?: number | undefined
}

export interface PodModel extends PersonalizedModel {
  /** The estimated peak memory of a training pod. */
  readonly podBytes: number
  /** A warning, if the pod's limit forced a slower plan. */
  readonly slowdown?: string
}

/** No plan fits the pod's limit. */
export class PodMemoryError extends ModelError {}

/** What the plan's search needs to know about a compilation, so that its graphs can be released. */
interface Footprint {
  readonly podBytes: number
  readonly manifest: TrainingManifest
  readonly shards: number
  /** The number of models that the pod trains. */
  readonly models: number
  /** The pod's memory outside training, for a batch size. */
  readonly getOverhead: (batchSize: number) => number
}

/** @throws PodMemoryError with a limit and, if there is one, a batch size that would fit */
export async function compileForPod(model: Model, request: PodRequest): Promise<PodModel> {
  const { podLimitBytes: limit = Infinity } = request
  const first = await compileIfFitting(model, request, limit)
  if ('shared' in first) return first
  const fitted = await compileWithin(model, request, first, first.manifest.batchSize)
  if (!(fitted instanceof MemoryLimitError)) return noteSlowPlan(fitted, limit, first)
  const batchSize = await findBatchSize(model, request, first, fitted)
  const lower = batchSize === undefined ? '' : `, or with training.batchSize ${batchSize}`
  const [smallest, fastest] = [findSmallestLimit(first, fitted), first.podBytes].map(formatMemoryNeed)
  const limits = smallest === fastest ? fastest : `${fastest} (${smallest} with a slower plan)`
  throw new PodMemoryError(
    `training with batchSize ${first.manifest.batchSize} does not fit into the ${formatMemoryLimit(limit)} of ` +
      `${LIMIT_FIELD}: create the campaign with a limit of ${limits}${lower}`,
  )
}

/** @param compiled the result of compileEvaluation */
export function estimateEvaluationPod(
  model: Model,
  {
    manifest,
    evaluation,
    arenaBytes,
  }: Pick<CompiledModel, 'manifest' | 'evaluation'> & { arenaBytes: number },
): number {
  return (
    estimateOverhead(model, manifest, manifest.batchSize) + estimateFileBytes(evaluation.length) + arenaBytes
  )
}

async function compileIfFitting(
  model: Model,
  request: PodRequest,
  limit: number,
): Promise<PodModel | Footprint> {
  const compiled = await compileAndMeasure(model, request)
  const { podBytes, shared, personal } = compiled
  if (podBytes <= limit) return compiled
  const { manifest } = shared
  const getOverhead = estimateOverhead.bind(undefined, model, manifest)
  return { podBytes, manifest, shards: shared.report.shards, models: personal ? 2 : 1, getOverhead }
}

async function compileAndMeasure(
  model: Model,
  { configuration, personalization }: PodRequest,
): Promise<PodModel> {
  const compiled = await compilePersonalized(model, configuration, personalization)
  const { shared, personal } = compiled
  const overhead = estimateOverhead(model, shared.manifest, shared.manifest.batchSize)
  return {
    ...compiled,
    podBytes: overhead + estimateTrainer(shared) + (personal ? estimateTrainer(personal) : 0),
  }
}

/** `memory.peak` counts frozen weights inside a graph file as if they were nodes, which would cause false warnings. */
function estimateTrainer({ report, manifest, trainingStep, evaluation }: CompiledModel): number {
  const files = manifest.shards * trainingStep.length + evaluation.length
  return report.memory.peak - GRAPH_SIZE_FACTOR * files + estimateFileBytes(files)
}

/** Does not depend on the plan, so that a budget derived from one compilation holds for the next. */
function estimateOverhead(model: Model, manifest: TrainingManifest, batchSize: number): number {
  const { backbone, threads, parameterCount } = manifest
  const sampleBytes = getRowBytes(manifest)
  const batchBytes =
    batchSize * (backbone ? getRowBytes({ ...manifest, input: backbone.features }) : sampleBytes)
  // Training, evaluation and the threads together each have a batch.
  const buffers = (threads > 1 ? 3 : 2) * batchBytes + (backbone ? BACKBONE_SAMPLES * sampleBytes : 0)
  const media = hasMediaInput(model) ? DECODER_BYTES + Math.max(0, MAX_CHUNK_BYTES - batchBytes) : 0
  return PROCESS_BYTES + buffers + media + PARAMETER_COPIES * Float32Array.BYTES_PER_ELEMENT * parameterCount
}

function getBudget(
  { podLimitBytes = Infinity }: PodRequest,
  { models, getOverhead }: Footprint,
  batchSize: number,
): number {
  return Math.max(1, Math.floor((podLimitBytes - getOverhead(batchSize)) / models))
}

async function compileWithin(
  model: Model,
  request: PodRequest,
  footprint: Footprint,
  batchSize: number,
): Promise<PodModel | MemoryLimitError> {
  // The previous compilation's arrays are outside the heap, so V8 would not collect them in time.
  collectGarbage()
  const { memoryLimitBytes: own = Infinity } = request.configuration
  const memoryLimitBytes = Math.min(own, getBudget(request, footprint, batchSize))
  const configuration = { ...request.configuration, batchSize, memoryLimitBytes }
  try {
    return await compileAndMeasure(model, { ...request, configuration })
  } catch (error) {
    if (error instanceof MemoryLimitError) return error
    throw error
  }
}

/** Halves the batch size. Compiles only the sizes that can fit if activations shrink with the batch. */
async function findBatchSize(
  model: Model,
  request: PodRequest,
  footprint: Footprint,
  { smallest: { bytes, stepBytes, evaluationBytes } }: MemoryLimitError,
): Promise<number | undefined> {
  for (let size = footprint.manifest.batchSize >> 1; size >= 1; size >>= 1) {
    const least = bytes - evaluationBytes - stepBytes * (1 - size / footprint.manifest.batchSize)
    if (least > getBudget(request, footprint, size)) continue
    try {
      if (!((await compileWithin(model, request, footprint, size)) instanceof MemoryLimitError)) return size
    } catch (error) {
      if (error instanceof BatchSizeError) return undefined
      if (!(error instanceof ModelError)) throw error
    }
  }
  return undefined
}

/** A higher limit gives evaluation a larger batch, so its share is reserved. */
function findSmallestLimit(
  { podBytes, manifest, models, getOverhead }: Footprint,
  { smallest }: MemoryLimitError,
): number {
  const budget = Math.max(
    smallest.bytes,
    (smallest.bytes - smallest.evaluationBytes) / (1 - EVALUATION_SHARE),
  )
  // A personal model also holds the global parameters.
  const reference = models > 1 ? Float32Array.BYTES_PER_ELEMENT * manifest.parameterCount : 0
  return Math.min(podBytes, getOverhead(manifest.batchSize) + models * (budget + reference))
}

function noteSlowPlan(compiled: PodModel, limit: number, { podBytes, shards }: Footprint): PodModel {
  const { shared } = compiled
  const { plan } = shared.report
  const isSplit = plan.microBatches > 1 || plan.segments > 1
  if (!isSplit && shared.report.shards === shards) return compiled
  const change = isSplit ? formatMemoryPlan(plan) : 'one copy of the graph for all threads'
  const slowdown =
    `to fit into the ${formatMemoryLimit(limit)} of ${LIMIT_FIELD}, training uses a slower plan (${change}); ` +
    `a campaign with a limit of ${formatMemoryNeed(podBytes)} does not need it`
  return { ...compiled, slowdown }
}
