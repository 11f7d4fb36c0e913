// Evaluates a compiled model and collects the statistics of its predictions.
import { getLossActivation } from '#training/configuration.ts'
import type { EvaluateRequest, LocalTrainer } from '#training/index.ts'
import { elementCount, getScoring, type Scoring } from '#training/manifest.ts'
import { withWeights } from '#training/runtime/sample-source.ts'

import type { Statistics } from '../wire/generated/tributary.ts'
import { StatisticsAccumulator, withhold } from './accumulator.ts'
import type { Target } from './metric.ts'
import type { EvaluationSettings } from './settings.ts'
import { blurWeights, isRough } from './weights.ts'
import { type HeldSamples, raiseFloor, toMinCount } from '../statistics/held-floor.ts'

export interface StatisticsRequest extends Pick<EvaluateRequest, 'parameters' | 'samplingSeed' | 'signal'> {
  /** May be empty. Forecasts have `lastKnown`: each sample's last known value of each label column. */
  readonly samples: EvaluateRequest['samples'] &
    HeldSamples & { readonly lastKnown?: Float32Array | undefined }
  /** Set by a site. No part of the statistics then describes fewer samples. */
  readonly minCount?: number | undefined
}

export interface Evaluation {
  readonly samples: number
  /** The means that the evaluation graph computes. They may be NaN or infinite. */
  readonly metrics: Record<string, number>
  /** Absent without settings. */
  readonly statistics?: Statistics
}

/** @param scoring see getScoring */
export function describeTarget(
  scoring: Scoring | undefined,
  { ignores = false, isForecast }: { ignores?: boolean | undefined; isForecast?: boolean },
): Target {
  if (!scoring) return { kind: 'None', size: 0, isMask: false, ignores }
  const { shape, classes } = scoring.label
  const values = elementCount(shape.slice(1))
  if (!getLossActivation(scoring.loss)) return { kind: 'Numbers', size: values, isMask: false, ignores }
  const hasPositions = values > 1 && !isForecast
  // With a sigmoid, a flat output holds different labels. Further axes make it a mask of one label.
  if (classes === undefined && hasPositions && shape.length === 2) {
    return { kind: 'Labels', size: values, isMask: false, ignores }
  }
  return { kind: 'Classes', size: classes ?? 2, isMask: hasPositions, ignores }
}

/** A campaign with `privacy` has no settings. Its metrics count every sample once, whatever its weight. */
export async function evaluateWithStatistics(
  trainer: Pick<LocalTrainer, 'manifest' | 'evaluate'>,
  request: StatisticsRequest,
  requested: EvaluationSettings | undefined,
): Promise<Evaluation> {
  const settings = withRaisedFloor(requested, request.samples)
  const { count, lastKnown, weights } = request.samples
  const nothing = { samples: 0, metrics: {}, ...(settings && { statistics: withhold('TooFewSamples') }) }
  if (count === 0) return nothing
  const { manifest } = trainer
  const target = describeTarget(getScoring(manifest), {
    ignores: manifest.label.ignores,
    isForecast: !!lastKnown,
  })
  const accumulator =
    settings &&
    new StatisticsAccumulator(
      target,
      withClassWeights(settings, manifest),
      toMinCount(request.minCount ?? 0, request.samples),
    )
  const columns = (lastKnown?.length ?? 0) / count
  const onBatch: EvaluateRequest['onBatch'] = (batch) => {
    const { first, rows } = batch
    accumulator?.add({ ...batch, lastKnown: lastKnown?.subarray(first * columns, (first + rows) * columns) })
  }
  const blurred = settings && weights && blurWeights(weights, settings.minimumSamples)
  const { samples, sums, metrics } = await trainer.evaluate({
    ...request,
    samples: withWeights(request.samples, blurred),
    ...(accumulator && { onBatch }),
  })
  // Every label is ignored, so the means are 0 / 0.
  if (sums.weight === 0) return nothing
  if (!accumulator) return { samples, metrics }
  const hasRoughWeights = weights && blurred && isRough(weights, blurred)
  return { samples, metrics, statistics: accumulator.finish(sums.weight, hasRoughWeights) }
}

function withClassWeights(
  settings: EvaluationSettings,
  { classWeights }: LocalTrainer['manifest'],
): EvaluationSettings {
  return settings.correctsScores
    ? { ...settings, classWeights: settings.classWeights ?? classWeights }
    : settings
}

function withRaisedFloor(
  settings: EvaluationSettings | undefined,
  samples: HeldSamples,
): EvaluationSettings | undefined {
  return settings && { ...settings, minimumSamples: raiseFloor(settings.minimumSamples, samples) }
}
