// Rates an autoencoder's anomaly scores on a test set, whose samples may be marked as normal or anomalous.
import { StatisticsAccumulator } from '#federation/metrics/accumulator.ts'
import { type NodeEvaluation, summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { ANOMALY_SCORE } from '#training/data/data-description.ts'
import { InferenceSession, Tensor } from '#training/onnx/onnx-runtime.ts'
import type { TrainingManifest } from '#training/manifest.ts'
import type { SampleSource } from '#training/runtime/sample-source.ts'
import { newBatch } from '#training/runtime/samples.ts'

/** A rate is absent if it is undefined, for example without a threshold or without marked samples. */
export interface AnomalyRates {
  readonly auc?: number | undefined
  readonly averagePrecision?: number | undefined
  /** Share of the anomalies that score above the threshold. */
  readonly detectionRate?: number | undefined
  /** Share of the normal samples that score above the threshold. */
  readonly falseAlarmRate?: number | undefined
  /** Share of all samples that score above the threshold. */
  readonly alarmRate?: number | undefined
}

const TARGET = { kind: 'Classes', size: 2, isMask: false, ignores: false } as const
const SETTINGS = { metrics: ['auc', 'averagePrecision'], minimumSamples: 0 }

/** `anomalies` has 1 for each anomalous sample and 0 for each normal one. */
export function rateAnomalyScores(
  scores: readonly number[],
  threshold: number | undefined,
  anomalies: Float32Array | undefined,
): AnomalyRates {
  const getRate = (label?: number): number | undefined => {
    const chosen = scores.filter((_, sample) => label === undefined || anomalies?.[sample] === label)
    if (threshold === undefined || chosen.length === 0) return undefined
    return chosen.filter((score) => score > threshold).length / chosen.length
  }
  if (!anomalies) return { alarmRate: getRate() }
  const evaluation = evaluateAnomalyScores(Float64Array.from(scores), anomalies)
  const { auc, averagePrecision } = summarizeEvaluations([evaluation], SETTINGS).metrics
  return {
    auc,
    averagePrecision,
    detectionRate: getRate(1),
    falseAlarmRate: getRate(0),
    alarmRate: getRate(),
  }
}

/** Both metrics depend only on the order of the scores, so the scores can stand in for logits. */
export function evaluateAnomalyScores(
  scores: Float64Array,
  anomalies: Float32Array,
  weights?: Float32Array,
): NodeEvaluation {
  const accumulator = new StatisticsAccumulator(TARGET, SETTINGS)
  accumulator.add({
    rows: scores.length,
    labels: anomalies,
    predictions: scores,
    ...(weights && { weights }),
  })
  return { participant: 'test', samples: scores.length, metrics: {}, statistics: accumulator.finish() }
}

/** Runs a published model on the samples. Repeats samples to fill the last batch, whose size may be fixed. */
export async function computeAnomalyScores(
  model: Uint8Array,
  manifest: TrainingManifest,
  source: SampleSource,
): Promise<number[]> {
  const { input, evaluationBatchSize } = manifest
  const session = await InferenceSession.create(model, { intraOpNumThreads: 1 })
  try {
    const [metadata] = session.inputMetadata
    const declared = metadata?.isTensor ? metadata.shape[0] : undefined
    const batch = typeof declared === 'number' && declared > 0 ? declared : evaluationBatchSize
    const sample = input.shape.slice(1)
    const rows = newBatch(manifest, batch)
    const scores: number[] = []
    for (let first = 0; first < source.count; first += batch) {
      await source.fill(
        Uint32Array.from({ length: batch }, (_, row) => (first + row) % source.count),
        rows,
      )
      const feeds = { [metadata?.name ?? '']: new Tensor('float32', rows.x, [batch, ...sample]) }
      const outputs = await session.run(feeds, [ANOMALY_SCORE])
      scores.push(...(outputs[ANOMALY_SCORE]?.data as Float32Array))
    }
    return scores.slice(0, source.count)
  } finally {
    await session.release()
  }
}
