// Says why a metric is missing, or covers less than all nodes.
import { sumBy } from '#util/sum.ts'
import type { EvaluationDetails } from '../wire/generated/tributary.ts'
import { METRICS } from './definitions/index.ts'
import { finalizeAll, type Group } from './group.ts'
import type { Metric, Pooled, Target } from './metric.ts'
import { isApplicable, MEAN_METRICS } from './settings.ts'
import { STATISTICS } from './statistics/index.ts'

const TARGETS = {
  Classes: 'predicts classes',
  Labels: 'predicts yes/no labels',
  Numbers: 'predicts numbers',
  None: 'has no prediction that is compared with labels',
}

export function explainInapplicable(requested: readonly Metric[], target: Target): string[] {
  const misfits = requested.filter((metric) => !isApplicable(metric, target))
  return misfits.map(({ name }) => `${name}: does not apply to a model that ${TARGETS[target.kind]}`)
}

export function explainNoStatistics(
  requested: readonly Metric[],
  withheld: Readonly<Record<string, number>>,
  minimumSamples: number,
): string {
  const explanations: Record<string, string | undefined> = {
    TooFewSamples: `fewer than ${minimumSamples} held-out samples, or labels of one output (lower survey.minSamples, or in training raise evaluation.holdoutFraction; repeats of a held reading count once, and a site may count people)`,
    NotSupported: 'a training pod that sent no statistics',
    NoPredictions: 'graphs that an older hub compiled (start a new campaign)',
    NotFinite: 'predictions that are not finite',
  }
  const causes = Object.entries(withheld).map(
    ([reason, nodes]) => `${nodes} with ${explanations[reason] ?? reason}`,
  )
  const names = requested.length === 0 ? 'further metrics' : requested.map(({ name }) => name).join(', ')
  return `${names}: no node sent statistics: ${causes.join('; ')}`
}

export function explainMissingSenders({ name, needs }: Metric, { nodes, model }: Group): string[] {
  if (!needs) return []
  const missing = nodes - (model.senders.get(needs) ?? 0)
  if (missing === 0) return []
  const effect = missing === nodes ? 'left out' : `leaves out ${missing} of ${nodes} nodes`
  const causes = [
    STATISTICS[needs].limit ?? [],
    'the metric was chosen after a node evaluated',
    needs === 'classes' || needs === 'scores' ? "a site's require.minCount withholds it" : [],
  ].flat()
  return [`${name}: ${effect}, because ${causes.join(', or ')}`]
}

export function explainWeights({ isWeighted, roughNodes, nodes }: Group, minimumSamples: number): string[] {
  if (!isWeighted) return []
  if (roughNodes > 0)
    return [
      `all metrics and class counts: may be far off, because ${roughNodes} of ${nodes} nodes have few heavy rows, whose sample weights they average with lighter ones; hold out more rows, or lower survey.minSamples`,
    ]
  const blurred = `, which each node averages over ${minimumSamples} or more rows of similar weight (survey.minSamples)`
  return [`all metrics and class counts: use the sample weights${minimumSamples > 1 ? blurred : ''}`]
}

/** @param others nodes that have held-out samples but sent no statistics */
export function explainIgnored(
  { target, errors, outputs }: Pooled,
  others: number,
  meanWeight: number,
): string[] {
  if (!target.ignores) return []
  const notes: string[] = []
  if (others > 0) {
    notes.push(
      `all metrics: leave out ${others} nodes without statistics, whose share of ignored labels is unknown`,
    )
  }
  const suppressed =
    errors && outputs ? Math.round((errors.count - sumBy(outputs, ({ count }) => count)) / meanWeight) : 0
  if (suppressed > 0) {
    notes.push(
      `rootMeanSquaredError, r2: leave out ${suppressed} label values of outputs with too few labels on their node`,
    )
  }
  return notes
}

/** The baseline covers fewer samples than the means beside it. Up to this share, that needs no note. */
const MAX_UNCOVERED_SHARE = 0.1

export function explainPartialBaseline(
  baseline: EvaluationDetails['baseline'],
  pooled: Pooled,
  { group, others }: { group: Group; others: readonly { samples: number }[] },
): string[] {
  const total = group.samples + sumBy(others, ({ samples }) => samples)
  if (!baseline || pooled.target.ignores || group.samples >= (1 - MAX_UNCOVERED_SHARE) * total) return []
  const means = METRICS.filter(({ name }) => MEAN_METRICS.includes(name) && name in baseline.metrics)
  const values = Object.entries(finalizeAll(means, pooled).values)
  if (values.length === 0) return []
  const listed = values.map(([name, value]) => `${name} ${Number(value.toPrecision(4))}`).join(', ')
  return [`baseline: covers only ${group.samples} of ${total} samples; on those, the model has ${listed}`]
}
