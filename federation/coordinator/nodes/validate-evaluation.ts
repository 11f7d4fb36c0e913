// Validates a node's evaluation, which feeds the status, early stopping and the signed version manifest.
import { MEAN_METRICS } from '#federation/metrics/settings.ts'
import { validateStatistics } from '#federation/metrics/validate.ts'
import { isDigest } from '#lib/digest.ts'
import type { EvaluationResult } from '../../wire/generated/tributary.ts'
import { MAX_METRIC, MAX_SAMPLES } from '../updates/bounds.ts'

type Evaluation = Pick<EvaluationResult, 'samples' | 'metrics' | 'columns' | 'statistics'>

const METRICS: readonly string[] = MEAN_METRICS
const MAX_QUOTED_LENGTH = 64

/** Returns an error message for an invalid evaluation. A node without held-out samples reports no metrics. */
export function validateEvaluation(evaluation: Evaluation): string | undefined {
  const { metrics, statistics } = evaluation
  return (
    validateSamples(evaluation) ?? validateMetrics(metrics) ?? (statistics && validateStatistics(statistics))
  )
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

function validateMetrics(metrics: Evaluation['metrics']): string | undefined {
  const entries = Object.entries(metrics)
  const unknown = entries.find(([name]) => !METRICS.includes(name))
  if (unknown) {
    return `the evaluation's metric "${unknown[0].slice(0, MAX_QUOTED_LENGTH)}" is not known; expected ${METRICS.join(', ')}`
  }
  const outOfRange = entries.find(([, value]) => !(Math.abs(value) <= MAX_METRIC))
  if (!outOfRange) return undefined
  return `the evaluation's metric ${outOfRange[0]} is ${outOfRange[1]}; expected a number of at most ±${MAX_METRIC}`
}
