// The metric names, and the settings that tell nodes which statistics to send. The CRD schemas import this file.
import * as z from 'zod'

import { memoizeText } from '#util/memoize.ts'
import { METRICS } from './definitions/index.ts'
import type { Metric, Target } from './metric.ts'

export type MetricName = (typeof METRICS)[number]['name']
export const METRIC_NAMES: readonly MetricName[] = METRICS.map(({ name }) => name)
export const MetricName = z.enum(METRIC_NAMES)

/** Nodes of every release report these as means, whatever the settings. All other metrics need statistics. */
export const MEAN_METRICS: readonly MetricName[] = [
  'loss',
  'accuracy',
  'meanAbsoluteError',
  'meanSquaredError',
]

export const DEFAULT_ANOMALY_QUANTILE = 0.99

/** Unknown keys and metric names are tolerated, so that a pod keeps working under a newer hub. */
export const EvaluationSettings = z.object({
  /** Absent: all metrics that apply, except auc and averagePrecision. */
  metrics: z.array(z.string().max(64)).max(64).optional(),
  /** Metrics in addition to `metrics` or its default, such as `until.metric`. */
  also: z.array(z.string().max(64)).max(64).optional(),
  /** A node with fewer held-out samples sends no statistics. */
  minimumSamples: z.int().min(0),
  /** Absent: nodes send no anomaly scores. */
  anomalyQuantile: z.number().gt(0).max(1).optional(),
  /** Whether to measure the class weights' effect. A plan has this only if its manifest asks; see `storesClassWeights`. */
  storesClassWeights: z.boolean().optional(),
})

/** How to correct scores for class weights. A plan never has these fields, because a site approves its settings. */
interface ScoreCorrection {
  /** Whether to use the class weights of the evaluated graphs if `classWeights` is absent. */
  readonly correctsScores?: boolean | undefined
  readonly classWeights?: readonly number[] | undefined
  /** Whether to collect the sums from which the weights' effect is measured. */
  readonly measuresClassWeights?: boolean | undefined
}
export type EvaluationSettings = z.infer<typeof EvaluationSettings> & ScoreCorrection

/** Parses `LocalTraining.evaluation`. Throws if it is invalid. */
export function readEvaluationSettings(json: string | undefined): EvaluationSettings | undefined {
  return json === undefined ? undefined : parseSettings(json)
}

/** Every job and every node's evaluation of a campaign has the same settings. */
const parseSettings = memoizeText((json) => {
  const result = EvaluationSettings.safeParse(JSON.parse(json))
  if (result.success) return result.data
  throw new RangeError(`evaluation settings: ${z.prettifyError(result.error)}`)
})

export function findMetric(name: string): Metric<MetricName> | undefined {
  return METRICS.find((metric) => metric.name === name)
}

/** Lists the metrics that apply only to classes, or only to numbers. */
export function listMetricNames(appliesTo: 'Classes' | 'Numbers'): MetricName[] {
  return METRICS.filter((metric) => metric.appliesTo === appliesTo).map(({ name }) => name)
}

/** A metric that a container trainer reports, under the name that leaves the node. */
export interface TrainerMetric {
  readonly as: string
  readonly better?: Metric['better'] | undefined
}

/** Undefined for a trainer's metric that declares no direction. */
export function findDirection(
  name: string,
  declared: readonly TrainerMetric[] = [],
): Metric['better'] | undefined {
  return (findMetric(name) ?? declared.find(({ as, better }) => as === name && better))?.better
}

/** Whether `value` is strictly better than `other`. */
export function isBetter(
  name: string,
  value: number,
  other: number,
  declared?: readonly TrainerMetric[],
): boolean {
  return findDirection(name, declared) === 'Higher' ? value > other : value < other
}

export function isApplicable({ appliesTo }: Metric, { kind }: Target): boolean {
  return appliesTo === 'Any' || appliesTo === (kind === 'Labels' ? 'Classes' : kind)
}

/** The metrics that the settings name. */
export function listRequested({ metrics = [], also = [] }: EvaluationSettings): Metric[] {
  return METRICS.filter(({ name }) => metrics.includes(name) || also.includes(name))
}

/** The metrics to compute from statistics. */
export function selectMetrics(settings: EvaluationSettings, target: Target): Metric[] {
  const requested = listRequested(settings)
  const isDefault = ({ byDefault }: Metric): boolean =>
    !settings.metrics && (byDefault === 'Always' || (byDefault === 'ForMasks' && target.isMask))
  return METRICS.filter(
    (metric) => isApplicable(metric, target) && (requested.includes(metric) || isDefault(metric)),
  )
}
