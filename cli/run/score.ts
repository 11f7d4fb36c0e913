// Scores a served model's outputs with the code that computes the nodes' metrics.
import type { LabeledSource } from '#datasets/sample-set.ts'
import { StatisticsAccumulator } from '#federation/metrics/accumulator.ts'
import { describeTarget } from '#federation/metrics/evaluate.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import { summarizeEvaluations, type Summary } from '#federation/metrics/summarize.ts'
import { getLossActivation } from '#training/configuration.ts'
import { areProbabilities, type OutputKind } from '#training/data/output-kind.ts'
import { elementCount, getScoring, type Scoring, type TrainingManifest } from '#training/manifest.ts'
import type { Labels } from '#training/runtime/sample-source.ts'

export interface ServedOutput {
  /** Without the batch axis. */
  readonly shape: readonly number[]
  readonly values: Float64Array
  /** As the EdgeModel declares it. */
  readonly holds?: OutputKind | undefined
}

type ScoredSamples = Pick<LabeledSource, 'count' | 'lastKnown' | 'weights'> & { readonly y: Labels }

/** Throws a RangeError that says why the output cannot be compared with the labels. */
export function scoreOutput(
  output: ServedOutput,
  { y: labels, count: rows, lastKnown, weights }: ScoredSamples,
  manifest: Pick<TrainingManifest, 'loss' | 'label' | 'scoring'>,
  settings: EvaluationSettings,
): Summary {
  const scoring = getScoring(manifest)
  if (!scoring) throw new RangeError('the model has no output that is compared with labels')
  const target = describeTarget(scoring, {
    ignores: manifest.label.ignores,
    isForecast: lastKnown !== undefined,
  })
  const accumulator = new StatisticsAccumulator(target, settings)
  accumulator.add({ rows, labels, predictions: toPredictions(output, scoring), lastKnown, weights })
  const statistics = accumulator.finish()
  if (statistics.withheld === 'NotFinite') throw new RangeError('its predictions are not finite')
  return summarizeEvaluations([{ participant: 'test', samples: rows, metrics: {}, statistics }], settings)
}

/** Returns numbers as they are, and classes as logits. A served classifier may return logits or probabilities. */
function toPredictions(output: ServedOutput, { loss, label }: Scoring): Float64Array {
  const activation = getLossActivation(loss)
  if (!activation) return output.values
  const classes = label.classes ?? 1
  const values = activation === 'Sigmoid' ? output.values : moveClassAxisLast(output, classes)
  if (!areProbabilities(values, classes, output.holds)) return values
  return values.map((p) => Math.log(activation === 'Sigmoid' ? p / (1 - p) : p))
}

function moveClassAxisLast({ shape, values }: ServedOutput, classes: number): Float64Array {
  const axis = shape.indexOf(classes)
  if (axis < 0 || axis !== shape.lastIndexOf(classes))
    throw new RangeError(`its output [batch, ${shape.join(', ')}] has no single axis of ${classes} classes`)
  const inner = elementCount(shape.slice(axis + 1))
  return values.map((_, at) => {
    const position = Math.floor(at / classes)
    return (
      values[(Math.floor(position / inner) * classes + (at % classes)) * inner + (position % inner)] ?? NaN
    )
  })
}
