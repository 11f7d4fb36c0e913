// Decides whether the quantized form of trained weights is offered to devices. Pure.
import { findDirection, isBetter } from '#federation/metrics/settings.ts'
import type { QuantizationPlan } from '#federation/wire/generated/tributary.ts'
import type { FormResults, QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'

/** r2 comes before the errors, because rounding easily doubles an error that is negligible. */
const DEFAULT_METRICS = ['meanIoU', 'accuracy', 'r2', 'meanSquaredError']
const DEFAULT_SCORE_LOSS = 0.02
const DEFAULT_ERROR_SHARE = 0.1
/** A value exactly at the limit passes, although the nodes' sums are rounded. */
const DIGITS = 6

const round = (value: number): number => Number(value.toPrecision(DIGITS))

/** @param digest that of the form to offer */
export function decideOffer(
  digest: string,
  { evaluation, note }: FormResults,
  plan: QuantizationPlan,
): QuantizationVerdict {
  const unevaluated = (cause = 'its weights were changed outside a campaign'): QuantizationVerdict => ({
    state: 'Unevaluated',
    offered: plan.offerUnevaluated === true,
    note: cause,
  })
  if (!evaluation) return unevaluated(note)
  if (evaluation.digest !== digest) return unevaluated('the nodes evaluated other weights')
  const metric = plan.metric ?? DEFAULT_METRICS.find((name) => name in evaluation.float32) ?? 'loss'
  const before = evaluation.float32[metric]
  const after = evaluation.quantized[metric]
  if (before === undefined)
    return unevaluated(
      `the campaign has no ${metric}; add it to evaluation.metrics, or change quantization.metric`,
    )
  const values = {
    float32: round(before),
    quantized: after && round(after),
    limit: round(getLimit(metric, before, plan)),
  }
  // The hub drops a metric that is not finite.
  const offered = values.quantized !== undefined && !isBetter(metric, values.limit, values.quantized)
  const { nodes, samples } = evaluation
  return { state: offered ? 'Passed' : 'Failed', offered, metric, ...values, nodes, samples, note }
}

function getLimit(metric: string, float32: number, { worseByAtMost }: QuantizationPlan): number {
  return findDirection(metric) === 'Higher'
    ? float32 - (worseByAtMost ?? DEFAULT_SCORE_LOSS)
    : float32 + Math.abs(float32) * (worseByAtMost ?? DEFAULT_ERROR_SHARE)
}
