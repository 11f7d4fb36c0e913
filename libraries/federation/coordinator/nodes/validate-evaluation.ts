// Validates a node's evaluation, which feeds the status, early stopping and the signed version manifest.
import { MEAN_METRICS } from '#federation/metrics/settings.ts'
import { isActivationHistogram } from '#federation/metrics/statistics/activations.ts'
import { validateStatistics } from '#federation/metrics/validate.ts'
import type { TrainerSettings } from '#federation/trainer/settings.ts'
import { isDigest } from '#util/digest.ts'
import type { EvaluationResult, FormEvaluation, NodeComparison } from '../../wire/generated/tributary.ts'
import { MAX_METRIC, MAX_SAMPLES } from '../updates/bounds.ts'

type Evaluation = Pick<EvaluationResult, 'samples' | 'metrics' | 'columns' | 'statistics' | 'noisedMetric'>

const MAX_QUOTED_LENGTH = 64
const MAX_FAILURE_LENGTH = 200

/** Returns an error message for an invalid evaluation. A node without held-out samples reports no metrics. */
export function validateEvaluation(
  evaluation: Evaluation,
  trainer?: Pick<TrainerSettings, 'metrics'>,
): string | undefined {
  const { metrics, statistics } = evaluation
  const names = trainer ? [...new Set(trainer.metrics.map(({ as }) => as))] : MEAN_METRICS
  return (
    validateSamples(evaluation) ??
    validateMetrics(Object.entries(metrics), names) ??
    validateRatios(evaluation, trainer ? names : []) ??
    validateMetrics(Object.entries(evaluation.noisedMetric ?? {}), ['sum', 'count']) ??
    (statistics && validateStatistics(statistics))
  )
}

/** An invalid evaluation of the quantized form must not cost the node its evaluation. It counts as a failure. */
export function sanitizeForm(form: FormEvaluation): FormEvaluation {
  const failure = form.failure ?? validateForm(form)
  return failure === undefined ? form : { digest: '', failure: failure.slice(0, MAX_FAILURE_LENGTH) }
}

/** An invalid comparison must not cost the node its evaluation either. The round counts the node as left out. */
export function sanitizeComparison(comparison: NodeComparison | undefined): NodeComparison | undefined {
  const { base, result, published } = comparison ?? {}
  const isValid = [base, result, published].every((each) => !each || validateEvaluation(each) === undefined)
  return base && isValid ? comparison : undefined
}

function validateForm({ digest, float32, quantized, activations }: FormEvaluation): string | undefined {
  if (!isDigest(digest) || !quantized || float32?.samples !== quantized.samples)
    return 'the evaluation is incomplete'
  if (activations && !isActivationHistogram(activations)) return "the evaluation's histograms are invalid"
  return validateEvaluation(float32) ?? validateEvaluation(quantized)
}

/** Validates the fields that describe the node's samples. */
export function validateSamples({ samples, metrics, columns }: Evaluation): string | undefined {
  const minimum = Object.keys(metrics).length === 0 ? 0 : 1
  if (!Number.isSafeInteger(samples) || samples < minimum || samples > MAX_SAMPLES) {
    return `the evaluation's samples are ${samples}; expected an integer from ${minimum} to ${MAX_SAMPLES}`
  }
  if (columns === undefined || isDigest(columns)) return undefined
  return "the evaluation's columns field is not a digest"
}

function validateRatios({ samples, statistics }: Evaluation, names: readonly string[]): string | undefined {
  const ratios = Object.entries(statistics?.ratios?.values ?? {})
  if (ratios.length > 0 && samples === 0) return 'the evaluation has ratios but no samples'
  const problem = validateMetrics(
    ratios.map(([name, { sum }]) => [name, sum]),
    names,
  )
  const invalid = ratios.find(([, { count }]) => !(count >= 0 && count <= MAX_METRIC))
  return (
    problem ??
    (invalid &&
      `the evaluation's ratio ${invalid[0]} has the count ${invalid[1].count}; expected 0 to ${MAX_METRIC}`)
  )
}

function validateMetrics(
  entries: readonly (readonly [string, number])[],
  names: readonly string[],
): string | undefined {
  const unknown = entries.find(([name]) => !names.includes(name))
  if (unknown) {
    return `the evaluation's metric "${unknown[0].slice(0, MAX_QUOTED_LENGTH)}" is not known; expected ${names.join(', ') || 'none'}`
  }
  const outOfRange = entries.find(([, value]) => !(Math.abs(value) <= MAX_METRIC))
  if (!outOfRange) return undefined
  return `the evaluation's metric ${outOfRange[0]} is ${outOfRange[1]}; expected a number of at most ±${MAX_METRIC}`
}
