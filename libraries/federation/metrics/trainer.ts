// What differs in the summary of a container trainer's evaluations. A trainer reports the metrics that the campaign
// declares, and sends statistics only for `evaluation.metrics`.
import { NO_STATISTICS } from '../wire/reports/released-messages.ts'
import type { Group } from './group.ts'
import type { Metric } from './metric.ts'
import { type EvaluationSettings, listRequested } from './settings.ts'

/** A trainer's errors all belong to one output, so their root needs no moments of the labels. */
export function adaptToTrainer(metric: Metric): Metric {
  if (metric.name !== 'rootMeanSquaredError') return metric
  const finalize: Metric['finalize'] = ({ errors }) =>
    errors ? { value: Math.sqrt(errors.squared / errors.count) } : {}
  return { ...metric, needs: 'errors', finalize }
}

/** The metrics that trainers are asked to send statistics for. */
export function listFromStatistics(settings: EvaluationSettings): Metric[] {
  return settings.metrics ? listRequested(settings).filter(({ needs }) => needs) : []
}

const SOURCES = {
  classes: 'statistics.confusion',
  errors: 'statistics.errors',
  outputs: 'labelSum and labelSquares in statistics.errors',
}

export function explainTrainerSenders({ name, needs }: Metric, { nodes, model }: Group): string[] {
  if (!needs) return []
  if (needs === 'scores') return [describeScores(name)]
  const missing = nodes - (model.senders.get(needs) ?? 0)
  if (missing === 0) return []
  const effect = missing === nodes ? 'left out' : `leaves out ${missing} of ${nodes} nodes`
  return [`${name}: ${effect}, because it needs ${SOURCES[needs]} from the trainer`]
}

function describeScores(name: string): string {
  return `${name}: left out, because a trainer's statistics have no scores; compute it in the trainer and declare it`
}

export function explainNoTrainerStatistics(
  requested: readonly Metric[],
  withheld: Readonly<Record<string, number>>,
  minimumSamples: number,
): string[] {
  const explanations: Record<string, string | undefined> = {
    TooFewSamples: `fewer than ${minimumSamples} evaluated samples`,
    NotSent: 'a trainer whose result lacks statistics.confusion or statistics.errors',
    Invalid: "invalid statistics (see the trainer's log)",
  }
  const causes = Object.entries(withheld).map(
    ([reason, nodes]) => `${nodes} with ${explanations[reason] ?? reason}`,
  )
  const names = requested.flatMap(({ name, needs }) => (needs === 'scores' ? [] : [name]))
  return [
    ...(names.length > 0 ? [`${names.join(', ')}: ${NO_STATISTICS}: ${causes.join('; ')}`] : []),
    ...requested.flatMap(({ name, needs }) => (needs === 'scores' ? [describeScores(name)] : [])),
  ]
}

interface Reported {
  readonly samples: number
  readonly metrics: object
  readonly ratios?: object | undefined
}

export const describeUnreported = (name: string): string => `${name}: no node's evaluation has it`

/** Names the expected metrics that some or all trainers left out although they had samples. */
export function explainUnreported(
  expected: readonly string[],
  nodes: readonly Reported[],
  summary: Readonly<Record<string, number>>,
): string[] {
  const evaluated = nodes.filter(({ samples }) => samples > 0)
  if (evaluated.length === 0) return []
  return [...new Set(expected)].flatMap((name) => {
    const { length } = evaluated.filter(
      ({ metrics, ratios = {} }) => Object.hasOwn(metrics, name) || Object.hasOwn(ratios, name),
    )
    if (!Object.hasOwn(summary, name))
      return [length === 0 ? describeUnreported(name) : `${name}: undefined, because its count is 0`]
    const isPartial = length > 0 && length < evaluated.length
    return isPartial ? [`${name}: only ${length} of ${evaluated.length} trainers reported it`] : []
  })
}
