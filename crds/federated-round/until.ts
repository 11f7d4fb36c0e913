// spec.until of a FederatedRound, and the rules that match metrics to the loss.
import { z } from 'zod'
import { findMetric, listMetricNames, MetricName } from '#federation/metrics/settings.ts'
import { listLosses } from '#training/configuration.ts'
import { celList, rule, validations, type Rule } from '../common/rules.ts'

export const Until = z
  .object({
    metric: MetricName.describe(
      'Evaluation metric; docs/guides/metrics.md defines them and says which apply to a loss.',
    ),
    atLeast: z
      .number()
      .optional()
      .describe('Stop after the first round whose metric is at least this value.'),
    atMost: z.number().optional().describe('Stop after the first round whose metric is at most this value.'),
    patience: z
      .int()
      .min(1)
      .max(100000)
      .optional()
      .describe('Stop after this many consecutive rounds without a better value of the metric.'),
  })
  .meta(
    validations(
      rule(
        'has(self.atLeast) != has(self.atMost) || (has(self.patience) && !has(self.atLeast))',
        'until must set exactly one of atLeast and atMost, or only patience',
      ),
    ),
  )
  .describe('Stops the campaign early when a metric reaches its target or stops improving.')

/** A target on the wrong side is only a warning, because released versions accept it. */
export function untilWarnings({ metric, atLeast, atMost }: z.infer<typeof Until>): string[] {
  const [wrong, value, better, right] =
    findMetric(metric)?.better === 'Higher'
      ? ['atMost', atMost, 'higher', 'atLeast']
      : ['atLeast', atLeast, 'lower', 'atMost']
  if (value === undefined) return []
  return [
    `spec.until.${wrong}: ${better} ${metric} is better, so the campaign stops once it is ${value} or worse; use ${right}`,
  ]
}

/** A loss of type Model may predict either kind. The status then reports metrics that do not apply. */
function buildRules(kind: 'Classes' | 'Numbers', otherKind: 'Classes' | 'Numbers'): Rule[] {
  const names = listMetricNames(kind)
  const mayApply = `!has(self.training) || !(self.training.loss.type in ${celList(listLosses(otherKind))})`
  const hint = `does not match training.loss.type: ${names.join(', ')} apply to ${listLosses(kind).join(' and ')}`
  return [
    rule(
      `${mayApply} || !has(self.until) || !(self.until.metric in ${celList(names)})`,
      `until.metric ${hint}`,
      {
        fieldPath: '.until.metric',
        value: 'self.until.metric',
      },
    ),
    rule(
      `${mayApply} || !has(self.evaluation.metrics) || !self.evaluation.metrics.exists(m, m in ${celList(names)})`,
      `evaluation.metrics ${hint}`,
      { fieldPath: '.evaluation.metrics', value: 'self.training.loss.type' },
    ),
  ]
}

export const metricRules = [...buildRules('Classes', 'Numbers'), ...buildRules('Numbers', 'Classes')]
