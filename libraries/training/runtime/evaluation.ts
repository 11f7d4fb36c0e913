/* Runs the evaluation graph over a set of samples. The same inputs give the same results on one processor. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'

import {
  COUNTED,
  elementCount,
  getScoring,
  type Metric,
  PREDICTIONS,
  SCORES,
  type TrainingManifest,
} from '../manifest.ts'
import type { InferenceSession } from '../onnx/onnx-runtime.ts'
import { Random } from '../random.ts'
import type { Engine } from './engine.ts'
import { batchTensors, parameterTensors, tensor } from './feeds.ts'
import type { EvaluatedBatch, EvaluateRequest, EvaluateResult, EvaluationSums } from './requests.ts'
import type { SampleSource } from './sample-source.ts'
import { getSampleWeight, listCountingSamples, pickWeights } from './sample-weights.ts'
import {
  type Batch,
  checkLabels,
  isIgnored,
  newBatch,
  padBatch,
  type Samples,
  sequentialIndices,
} from './samples.ts'

type Outputs = InferenceSession.ReturnType

/** Fixed, so that the losses of a sampling model differ between rounds only through its parameters. */
const SAMPLING_SEED = 1

export async function evaluateSamples(
  engine: Pick<Engine, 'manifest' | 'evaluate'>,
  request: EvaluateRequest & { samples: SampleSource },
): Promise<EvaluateResult> {
  const { manifest } = engine
  const { samples, onBatch } = request
  const { evaluationBatchSize: batchSize, evaluationUniforms = [] } = manifest
  // Throws if no label counts, as every metric would be 0 / 0.
  listCountingSamples(samples, manifest)
  const batch = newBatch(manifest, batchSize)
  const uniforms = evaluationUniforms.map((each) => ({
    ...each,
    data: new Float32Array(elementCount(each.shape)),
  }))
  const feeds = {
    ...batchTensors(manifest, batch),
    ...parameterTensors(manifest, request.parameters, 'name'),
    ...Object.fromEntries(uniforms.map(({ name, data, shape }) => [name, tensor(data, shape)])),
  }
  const drawUniforms = createDrawing(manifest, uniforms, request.samplingSeed ?? SAMPLING_SEED)
  const totals = new Map<string, number>()
  const order = sequentialIndices(samples.count)
  for (let first = 0; first < order.length; first += batchSize) {
    request.signal?.throwIfAborted()
    const rows = await loadBatch(batch, samples, order.subarray(first, first + batchSize), manifest)
    drawUniforms(batch)
    const outputs = await engine.evaluate(feeds, onBatch ? [] : [PREDICTIONS, SCORES])
    addTotals(totals, outputs)
    if (request.onMetrics) reportMetrics(outputs, manifest, (metrics) => request.onMetrics?.(metrics, first))
    const observed = onBatch && readBatch(manifest, outputs, batch, rows)
    if (observed)
      onBatch({ first, rows, weights: samples.weights?.subarray(first, first + rows), ...observed })
    await nextTurn()
  }
  const sums = toSums(totals, manifest)
  return { samples: samples.count, sums, metrics: computeMetrics(sums) }
}

/**
 * With DP-SGD, a sample's random numbers follow from its own values. With one stream for all, one more sample would
 * change the metrics of all later ones, and the noise covers only its own.
 */
function createDrawing(
  { privacy }: TrainingManifest,
  uniforms: readonly { data: Float32Array }[],
  seed: number,
): (batch: Batch) => void {
  const shared = new Random(seed)
  return ({ x }) => {
    if (uniforms.length === 0) return
    const random = privacy ? new Random(seed, crc32(x)) : shared
    for (const { data } of uniforms) random.fillUniform(data)
  }
}

/** Returns the number of rows without padding. */
async function loadBatch(
  batch: Batch,
  source: SampleSource,
  indices: Uint32Array,
  manifest: TrainingManifest,
): Promise<number> {
  await source.fill(indices, batch)
  padBatch(batch, indices.length)
  const labeled = { y: batch.y, count: batch.weight.length, weights: pickWeights(source, indices) }
  if (!source.labels) checkLabels(labeled, manifest.label)
  batch.weight.set(Array.from(indices, (_, row) => getSampleWeight(labeled, row, manifest)))
  return indices.length
}

function addTotals(totals: Map<string, number>, outputs: Outputs): void {
  for (const [name, { data }] of Object.entries(outputs))
    if (name !== PREDICTIONS && name !== SCORES) totals.set(name, (totals.get(name) ?? 0) + Number(data[0]))
}

function reportMetrics(
  outputs: Outputs,
  manifest: TrainingManifest,
  report: (metrics: EvaluateResult['metrics']) => void,
): void {
  const totals = new Map<string, number>()
  addTotals(totals, outputs)
  const sums = toSums(totals, manifest)
  if (sums.weight !== 0) report(computeMetrics(sums))
}

/** Rescales metrics that cover other labels than the loss, so that every sum is divided by `weight`. */
function toSums(totals: ReadonlyMap<string, number>, { evaluation }: TrainingManifest): EvaluationSums {
  const { loss, weight, ...metrics } = evaluation
  const getTotal = (name: string): number => totals.get(name) ?? NaN
  const sums: EvaluationSums = { loss: getTotal(loss), weight: getTotal(weight) }
  const counted = totals.get(COUNTED) ?? sums.weight
  if (counted === 0) return sums
  for (const [key, name] of Object.entries(metrics))
    if (name !== undefined) sums[key as keyof typeof metrics] = getTotal(name) * (sums.weight / counted)
  return sums
}

/** Returns undefined if the graph lacks the predictions that its descriptor implies, as those of older hubs do. */
function readBatch(
  manifest: TrainingManifest,
  outputs: Outputs,
  batch: Batch,
  rows: number,
): Omit<EvaluatedBatch, 'first' | 'rows'> | undefined {
  const [predictions, scores] = [PREDICTIONS, SCORES].map((name) => {
    const data = outputs[name]?.data as Float32Array | undefined
    return data?.subarray(0, (data.length / batch.weight.length) * rows)
  })
  if (!predictions && getScoring(manifest)) return undefined
  return {
    predictions: predictions ?? new Float32Array(),
    labels: readScoredLabels(manifest, batch, rows),
    ...(scores && { scores }),
  }
}

/** With several label inputs, the scored labels are the start of each row. */
function readScoredLabels(manifest: TrainingManifest, { y, weight }: Batch, rows: number): Samples['y'] {
  const scored = getScoring(manifest)?.label
  if (!scored) return new Float32Array()
  const size = y.length / weight.length
  const count = elementCount(scored.shape.slice(1))
  if (size === count && scored.type === manifest.label.type) return y.subarray(0, rows * size)
  const [labels, ignored] =
    scored.type === 'int32' ? [new Int32Array(rows * count), -1] : [new Float32Array(rows * count), NaN]
  for (let index = 0; index < labels.length; index++) {
    const value = y[Math.floor(index / count) * size + (index % count)] ?? 0
    labels[index] = isIgnored(value, manifest.label) ? ignored : value
  }
  return labels
}

function computeMetrics(sums: EvaluationSums): Partial<Record<Metric, number>> {
  const { loss, weight, correct, absoluteError, squaredError } = sums
  return {
    loss: loss / weight,
    ...(correct !== undefined && { accuracy: correct / weight }),
    ...(absoluteError !== undefined && { meanAbsoluteError: absoluteError / weight }),
    ...(squaredError !== undefined && { meanSquaredError: squaredError / weight }),
  }
}
