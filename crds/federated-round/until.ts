// spec.until of a FederatedRound, and the rules that match metrics to the loss.
import * as z from 'zod'
import { findMetric, listMetricNames, METRIC_NAMES } from '#federation/metrics/settings.ts'
import { listLosses, type Loss } from '#training/configuration.ts'
import { celList, rule, validations, type Rule } from '../common/rules.ts'
import { AnyMetricName, declaresMetric, IS_BUILTIN, USES_CONTAINER } from './trainer.ts'

export const Until = z
  .object({
    metric: AnyMetricName.describe(
      `The metric to watch: ${METRIC_NAMES.join(', ')}, or one that trainer.container.metrics declares. docs/kinds/federatedround.md#metrics defines the metrics and says which models each one suits.`,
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
export function untilWarnings(
  { metric, atLeast, atMost }: z.infer<typeof Until>,
  declared: readonly { name: string; reportAs?: string | undefined; better?: string | undefined }[] = [],
): string[] {
  const own = declared.find(
    ({ name, reportAs = name, better }) => reportAs === metric && better !== undefined,
  )
  const [wrong, value, better, right] =
    (findMetric(metric) ?? own)?.better === 'Higher'
      ? ['atMost', atMost, 'higher', 'atLeast']
      : ['atLeast', atLeast, 'lower', 'atMost']
  if (value === undefined) return []
  return [
    `spec.until.${wrong}: ${better} ${metric} is better, so the campaign stops once it is ${value} or worse; use ${right}`,
  ]
}

const describeMismatch = (kind: 'Classes' | 'Numbers'): string =>
  `${listMetricNames(kind).join(', ')} apply to ${listLosses(kind).join(' and ')}`

/** Checks what `buildRules` checks, for a loss that follows from the EdgeModel. */
export function findMetricMismatch(
  spec: { until?: { metric: string } | undefined; evaluation: { metrics?: readonly string[] | undefined } },
  loss: Loss['type'],
): string | undefined {
  if (loss === 'Model') return undefined
  const other = listLosses('Classes').includes(loss) ? 'Numbers' : 'Classes'
  const names: readonly (string | undefined)[] = listMetricNames(other)
  const wrong = [spec.until?.metric, ...(spec.evaluation.metrics ?? [])].find((name) => names.includes(name))
  return (
    wrong &&
    `the metric ${wrong} does not match the loss ${loss}, which follows from the EdgeModel's outputs: ${describeMismatch(other)}; create the campaign with another until.metric or evaluation.metrics`
  )
}

/** A loss of type Model may predict either kind. The status then reports metrics that do not apply. */
function buildRules(kind: 'Classes' | 'Numbers', otherKind: 'Classes' | 'Numbers'): Rule[] {
  const names = listMetricNames(kind)
  const mayApply = `!has(self.training) || !has(self.training.loss) || !(self.training.loss.type in ${celList(listLosses(otherKind))})`
  const hint = `does not match training.loss.type: ${describeMismatch(kind)}`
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

const KNOWN = celList(METRIC_NAMES)
const UNTIL_METRIC = { fieldPath: '.until.metric', value: 'self.until.metric' }

export const metricRules = [
  ...buildRules('Classes', 'Numbers'),
  ...buildRules('Numbers', 'Classes'),
  rule(
    `!has(self.until) || ${USES_CONTAINER} || self.until.metric in ${KNOWN}`,
    `until.metric must be one of ${METRIC_NAMES.join(', ')}`,
    UNTIL_METRIC,
  ),
  rule(
    `${IS_BUILTIN} || !has(self.until) || (has(self.evaluation.metrics) && self.until.metric in self.evaluation.metrics) || ` +
      declaresMetric('self.until.metric', `(has(m.better) || self.until.metric in ${KNOWN})`),
    'until.metric must be declared in trainer.container.metrics, with better unless it is one of the built-in metrics, or be listed in evaluation.metrics',
    UNTIL_METRIC,
  ),
  rule(
    `${IS_BUILTIN} || self.publish != 'BestRound' || has(self.until) || ${declaresMetric("'loss'")}`,
    'BestRound needs a metric: set until.metric, or declare one that is reported as loss in trainer.container.metrics',
    { fieldPath: '.publish' },
  ),
  rule(
    `!${USES_CONTAINER} || !has(self.evaluators) || !has(self.evaluators.mustImprove) || !self.evaluators.mustImprove || has(self.until) || ${declaresMetric("'loss'")}`,
    'evaluators.mustImprove needs a metric: set until.metric, or declare one that is reported as loss in trainer.container.metrics',
    { fieldPath: '.evaluators.mustImprove' },
  ),
]
