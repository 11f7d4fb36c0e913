// Scores a served model's outputs with the code that computes the nodes' metrics.
import type { LabeledSource } from '#data-readers/sample-set.ts'
import { StatisticsAccumulator } from '#federation/metrics/accumulator.ts'
import { describeTarget } from '#federation/metrics/evaluate.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import { summarizeEvaluations, type Summary } from '#federation/metrics/summarize.ts'
import { getLossActivation } from '#training/configuration.ts'
import type { OutputKind } from '#training/data/output-kind.ts'
import { areProbabilities } from '#answers/outputs/probabilities.ts'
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

/** Keeps only statistics, so memory does not grow with the test set. Throws a RangeError if it cannot score an output. */
export class OutputScorer {
  readonly #scoring: Scoring
  readonly #settings: EvaluationSettings
  readonly #asServed: StatisticsAccumulator
  /** A served classifier may return logits or probabilities. Only all batches together show which. */
  #asProbabilities: StatisticsAccumulator | undefined
  #samples = 0

  constructor(
    manifest: Pick<TrainingManifest, 'loss' | 'label' | 'scoring'>,
    settings: EvaluationSettings,
    isForecast = false,
  ) {
    const scoring = getScoring(manifest)
    if (!scoring) throw new RangeError('the model has no output that is compared with labels')
    const target = describeTarget(scoring, { ignores: manifest.label.ignores, isForecast })
    this.#scoring = scoring
    this.#settings = settings
    this.#asServed = new StatisticsAccumulator(target, settings)
    if (getLossActivation(scoring.loss)) this.#asProbabilities = new StatisticsAccumulator(target, settings)
  }

  add(output: ServedOutput, { y: labels, count: rows, lastKnown, weights }: ScoredSamples): void {
    const activation = getLossActivation(this.#scoring.loss)
    const classes = this.#scoring.label.classes ?? 1
    const values =
      !activation || activation === 'Sigmoid' ? output.values : moveClassAxisLast(output, classes)
    const batch = { rows, labels, lastKnown, weights }
    this.#samples += rows
    this.#asServed.add({ ...batch, predictions: values })
    if (!areProbabilities(values, classes, output.holds)) this.#asProbabilities = undefined
    this.#asProbabilities?.add({
      ...batch,
      predictions: values.map((p) => Math.log(activation === 'Sigmoid' ? p / (1 - p) : p)),
    })
  }

  finish(): Summary {
    const statistics = (this.#asProbabilities ?? this.#asServed).finish()
    if (statistics.withheld === 'NotFinite') throw new RangeError('its predictions are not finite')
    const evaluation = { participant: 'test', samples: this.#samples, metrics: {}, statistics }
    return summarizeEvaluations([evaluation], this.#settings)
  }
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
