// Opens the samples that the models are compared on, and evaluates a model on each of their blocks.
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { FileSet } from '#data-readers/folders/file-set.ts'
import { FileStore } from '#data-readers/folders/file-store.ts'
import { isFileDataset, listFiles } from '#data-readers/folders/open.ts'
import type { SampleTable } from '#data-readers/read.ts'
import {
  applySplit,
  type LabeledSource,
  type SampleSet,
  type SplitOptions,
  type SurveyRequest,
} from '#data-readers/sample-set.ts'
import { isShuffled } from '#data-readers/split.ts'
import { toSampleSet } from '#data-readers/table-set.ts'
import { pickRows } from '#data-readers/windows/select.ts'
import { evaluateWithStatistics } from '#federation/metrics/evaluate.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import type { NodeEvaluation } from '#federation/metrics/summarize.ts'
import { blurWeights, isRough } from '#federation/metrics/weights.ts'
import type { Summary } from '#federation/survey/summary.ts'
import type { RecordCache } from '#util/cache/record-cache.ts'
import type { LocalTrainer, SampleSource, TrainingManifest } from '#training/index.ts'
import { selectRows } from '#training/runtime/sample-source.ts'
import { getSampleWeight } from '#training/runtime/sample-weights.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { evaluateAnomalyScores } from '../anomalies.ts'
import { DeviceReader } from '../engine/device-reader.ts'
import type { DeviceData } from '../fleet/tables.ts'
import { openTestSamples } from '../test-samples.ts'
import type { TestSet } from '../test-set.ts'
import { type Blocks, type Dependence, divideIntoBlocks } from './blocks.ts'

/** A simulated node's samples, or the settings with which a pod has read its own. */
export type NodeData = DeviceData | DatasetConfiguration

export interface ScoredSamples extends Blocks {
  readonly source: LabeledSource
  /** For an autoencoder: 1 for each anomaly, 0 for each normal sample. */
  readonly anomalies?: Float32Array | undefined
  readonly hasRoughWeights?: boolean | undefined
  /** Absent for images and audio. */
  readonly table?: Pick<SampleTable, 'featureSizes'> | undefined
}

export interface NodeSamples extends AsyncDisposable {
  readonly training: SampleSource
  readonly heldOut: ScoredSamples
  /** Surveys the training samples. */
  readonly summarize: (request: SurveyRequest) => Promise<Summary>
}

interface Reading {
  readonly manifest: TrainingManifest
  readonly cache: RecordCache
  readonly signal: AbortSignal
}

export interface NodeSettings {
  readonly split: SplitOptions
  /** The held-out weights are averaged over this many samples, as they were in the campaign. */
  readonly minimumSamples: number
}

/** The split depends only on the samples and the campaign's settings, so it is the one that the node had. */
export async function openNodeSamples(
  data: NodeData,
  { split, minimumSamples }: NodeSettings,
  reading: Reading,
): Promise<NodeSamples> {
  const { manifest, signal } = reading
  const read = await readNodeData(data, reading)
  const set = toSampleSet(read)
  await set.prepare?.({ manifest, signal })
  const division = await set.divide(manifest, split)
  const { training, heldOut } = applySplit(division.source, division)
  const weights = heldOut.weights && blurWeights(heldOut.weights, minimumSamples)
  // Without times, or if invalid labels were dropped, only the order tells which readings or frames are neighbors.
  const isTable = !('divide' in read) && read.rows === division.source.count
  const inOrder = set.grows ? { spans: new Float64Array(2 * heldOut.count).map((_, at) => at >> 1) } : {}
  const { groups, count = 0 } = division.identity ?? {}
  const ofFiles = groups && { groups: pickRows(groups, count, division.heldOut) }
  const dependence = { ...inOrder, ...(isTable ? findDependence(read, division.heldOut, split) : ofFiles) }
  return {
    training,
    summarize: async (request) => await set.summarize(split, request),
    heldOut: {
      source: { ...heldOut, resident: undefined, weights },
      hasRoughWeights: heldOut.weights && weights && isRough(heldOut.weights, weights),
      table: 'divide' in read ? undefined : read,
      ...divideIntoBlocks(heldOut.count, dependence),
    },
    [Symbol.asyncDispose]: async () => await set.close?.(),
  }
}

/** A camera may still be adding frames, so a pod's files are listed only once. */
async function readNodeData(data: NodeData, { cache, signal }: Reading): Promise<SampleTable | SampleSet> {
  if (!('path' in data)) return await new DeviceReader(new Map([['', data]]), cache).read('')
  if (!isFileDataset(data)) return await readDataset(data)
  return new FileSet(await listFiles(data, { signal }), data, {
    store: new FileStore({ cache, sharesCache: true }),
  })
}

/** Throws if the test set does not fit the model. */
export async function openTestSet(
  { table, anomalies: marks }: TestSet,
  split: SplitOptions,
  { manifest, cache }: Reading,
): Promise<ScoredSamples | undefined> {
  if (!table) return undefined
  const store = new FileStore({ cache, sharesCache: true })
  const { source, anomalies } = await openTestSamples(table, manifest, marks, store)
  const dependence = 'folders' in table ? {} : findDependence(table, sequentialIndices(source.count), split)
  const hasBothKinds = anomalies?.includes(0) && anomalies.includes(1)
  return {
    source,
    ...(hasBothKinds && { anomalies }),
    ...(!('folders' in table) && { table }),
    ...divideIntoBlocks(source.count, dependence),
  }
}

/**
 * Finds out which samples are correlated (in the same group, or close in time), for the confidence intervals. The order
 * of rows is ignored if they have no timestamps and are split at random: it means nothing then, and would only widen
 * the intervals.
 */
function findDependence(
  { rows, groups, spans, splitsGroups, isUntimed }: SampleTable,
  samples: Uint32Array,
  { kind }: SplitOptions,
): Dependence {
  const isOrdered = !splitsGroups && !(isUntimed && isShuffled(kind))
  return {
    ...(groups && { groups: pickRows(groups, rows, samples) }),
    ...(spans && isOrdered && { spans: pickRows(spans, rows, samples) }),
  }
}

/** Evaluates any model of the engine. Only the engine knows what the `parameters` of a model mean. */
export type Predictor = Pick<LocalTrainer, 'manifest' | 'evaluate'>

export interface EvaluationContext {
  readonly trainer: Predictor
  readonly settings: EvaluationSettings
  readonly signal: AbortSignal
  readonly samplingSeed?: number
}

/** The model to evaluate: the same for all blocks of samples, or a function that returns each block's model. */
export type BlockParameters = Float32Array | ((block: number) => Float32Array)

/** Returns no evaluations if the model's predictions are not finite, because a score must cover all samples. */
export async function evaluateBlocks(
  { source, blocks, anomalies }: ScoredSamples,
  models: BlockParameters,
  context: EvaluationContext,
): Promise<NodeEvaluation[]> {
  const evaluations: NodeEvaluation[] = []
  for (const [samplingSeed, block] of blocks.entries()) {
    const parameters = typeof models === 'function' ? models(samplingSeed) : models
    const seeded = { ...context, samplingSeed }
    const samples = applySplit(source, { training: new Uint32Array(), heldOut: block }).heldOut
    const evaluation = anomalies
      ? await rateAnomalies(samples, selectRows(anomalies, source.count, block), parameters, seeded)
      : await evaluateSamples(samples, parameters, seeded)
    const { metrics, statistics } = evaluation
    if (statistics?.withheld === 'NotFinite' || !Object.values(metrics).every(Number.isFinite)) return []
    evaluations.push(evaluation)
  }
  return evaluations
}

export async function evaluateSamples(
  samples: LabeledSource,
  parameters: Float32Array,
  { trainer, settings, ...request }: EvaluationContext,
): Promise<NodeEvaluation> {
  const { labels: y, count } = samples
  const counts =
    !y || sequentialIndices(count).some((row) => getSampleWeight({ y, count }, row, trainer.manifest) > 0)
  if (!counts) return { participant: '', samples: 0, metrics: {} }
  return {
    participant: '',
    ...(await evaluateWithStatistics(trainer, { ...request, parameters, samples }, settings)),
  }
}

async function rateAnomalies(
  samples: SampleSource,
  anomalies: Float32Array,
  parameters: Float32Array,
  { trainer, signal, samplingSeed }: EvaluationContext,
): Promise<NodeEvaluation> {
  const all = new Float64Array(samples.count)
  await trainer.evaluate({
    parameters,
    samples,
    signal,
    samplingSeed,
    onBatch: ({ first, scores = [] }) => all.set(scores, first),
  })
  return evaluateAnomalyScores(all, anomalies, samples.weights)
}
