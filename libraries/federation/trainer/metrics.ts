// Turns a container trainer's metrics and statistics into what may leave the node. Only declared names do: any other
// name or text could contain data.
import * as z from 'zod'

import { formatList } from '#util/text/shorten.ts'
import { MAX_METRIC } from '../coordinator/updates/bounds.ts'
import { withhold } from '../metrics/accumulator.ts'
import type { EvaluationSettings } from '../metrics/settings.ts'
import type { Ratio, Statistics } from '../wire/generated/tributary.ts'
import { describeDroppedMetric } from '../wire/reports/released-messages.ts'
import { TrainingFailure } from '../wire/training-failures.ts'
import type { UpdateMetrics } from './report.ts'
import type { DeclaredMetric, TrainerSettings } from './settings.ts'
import { STATISTIC_NAMES, toTrainerStatistics } from './statistics.ts'

/** The fields of a result that this file reads. Their values are validated only if they are forwarded. */
export const MetricsReport = z.object({
  samples: z.int().min(0),
  metrics: z.record(z.string(), z.unknown()).nullish(),
  statistics: z.record(z.string(), z.unknown()).nullish(),
})
export type MetricsReport = z.infer<typeof MetricsReport>

export interface TrainerEvaluation {
  readonly metrics: Record<string, number>
  /** Includes the sums and counts of the metrics that are ratios. */
  readonly statistics?: Statistics
  /** For the status: counts and declared names only. */
  readonly notes: string[]
  /** For the trainer's own log. They may quote the result. */
  readonly trainerNotes: string[]
}

/** A scaled value. A ratio with the count 0 has no mean. */
interface Reading {
  readonly mean?: number
  readonly ratio?: Ratio
}
type Problem = 'NotFinite' | 'NotANumber'

/** JSON has no NaN, so Python sends null. */
const ReportedRatio = z.strictObject({
  sum: z.custom<number | null>((sum) => sum === null || typeof sum === 'number'),
  count: z.number().min(0).max(MAX_METRIC),
})

const EXPECTED = 'a finite number, or a sum with a count of at least 0'
const CHECK_DATA = "check the node's data for samples without a loss, such as an empty batch"
const MAX_QUOTED_NAMES = 20
const MAX_QUOTED_LENGTH = 64
/** A mean of float32 values can exceed 1 by rounding. */
const MAX_SHARE = 1.0001
/** These are between 0 and 1. A percentage would meet any target of `until` at once. */
const SHARES = new Set([
  'accuracy',
  'balancedAccuracy',
  'macroF1',
  'auc',
  'averagePrecision',
  'meanIoU',
  'dice',
])

/** Throws TrainingFailure, whose message quotes nothing but declared names. */
export function toTrainerEvaluation(
  report: MetricsReport,
  trainer: Pick<TrainerSettings, 'metrics'>,
  evaluation: EvaluationSettings | undefined,
): TrainerEvaluation {
  if (report.samples === 0) {
    const statistics = evaluation?.metrics && { statistics: withhold('TooFewSamples') }
    const hasValues = Object.keys({ ...report.metrics, ...report.statistics }).length > 0
    const trainerNotes = hasValues ? ['samples is 0, so all metrics and statistics are dropped'] : []
    return { metrics: {}, ...statistics, notes: [], trainerNotes }
  }
  const { metrics, ratios, notes: dropped } = readMetrics(report, trainer)
  assertFiniteModel(report, trainer)
  const converted = toTrainerStatistics(report.statistics ?? {}, report.samples, evaluation)
  const statistics =
    Object.keys(ratios).length === 0
      ? converted.statistics
      : { ...(converted.statistics ?? withhold('NotSent')), ratios: { values: ratios } }
  const notes = [...dropped, ...converted.notes]
  const unknown = describeUnknown(report, trainer)
  return {
    metrics,
    ...(statistics && { statistics }),
    notes: [...notes, ...unknown.map(({ note }) => note)],
    trainerNotes: [
      ...notes,
      ...unknown.map(({ note, names }) => `${note} (${names})`),
      ...describeShadowed(report, trainer),
    ],
  }
}

/** The metric that is reported as `loss`, if the result has it. Throws TrainingFailure unless it is finite. */
export function findTrainerLoss(
  report: MetricsReport,
  trainer: Pick<TrainerSettings, 'metrics'>,
): number | undefined {
  const declared = listReported(report, trainer).find(({ as }) => as === 'loss')
  if (!declared) return undefined
  const reading = read(report, declared, `lower the learning rate, or ${CHECK_DATA}`)
  if (typeof reading !== 'string') return reading.mean
  throw new TrainingFailure(
    'TrainerResultInvalid',
    `the trainer's metric ${declared.name} is not ${EXPECTED}`,
  )
}

/** Reads a training result. Its loss travels with the update, and `findTrainerLoss` has already validated it. */
export function toUpdateMetrics(
  { samples, metrics, beforeTraining }: MetricsReport & { beforeTraining?: string[] | null | undefined },
  trainer: Pick<TrainerSettings, 'metrics'>,
): { metrics?: UpdateMetrics } & Pick<TrainerEvaluation, 'notes' | 'trainerNotes'> {
  const before = new Set(beforeTraining)
  const convert = (declared: DeclaredMetric[]) => {
    const report = { samples, metrics }
    const parse = ({ name, scale }: DeclaredMetric) => parseValue(metrics?.[name], scale)
    const { metrics: means, ratios, notes } = readMetrics(report, { metrics: declared }, parse)
    const sums = Object.entries(means).map(
      ([as, mean]) => [as, { sum: mean * samples, count: samples }] as const,
    )
    const shadowed = describeShadowed(report, { metrics: declared })
    return { values: { ...Object.fromEntries(sums), ...ratios }, notes, shadowed }
  }
  const training = convert(trainer.metrics.filter(({ name, as }) => !before.has(name) && as !== 'loss'))
  const received = convert(trainer.metrics.filter(({ name }) => before.has(name)))
  const notes = [...training.notes, ...received.notes]
  const unknown = describeUnknown({ samples, metrics }, trainer)
  const isEmpty = Object.keys({ ...training.values, ...received.values }).length === 0
  return {
    ...(!isEmpty && { metrics: { training: training.values, received: received.values } }),
    notes: [...notes, ...unknown.map(({ note }) => `train task: ${note}`)],
    trainerNotes: [
      ...notes,
      ...unknown.map(({ note, names }) => `train task: ${note} (${names})`),
      ...training.shadowed,
      ...received.shadowed,
    ],
  }
}

/**
 * Without a declared loss, the hub would take a model for unevaluated that is known to be broken. An accuracy stays
 * finite even if all outputs are NaN, so an undeclared loss counts too. One metric of several may just be undefined.
 */
function assertFiniteModel(report: MetricsReport, trainer: Pick<TrainerSettings, 'metrics'>): void {
  const declared = listReported(report, trainer)
  if (declared.some(({ as }) => as === 'loss')) return
  const isNotFinite = (name: string): boolean => parseValue(report.metrics?.[name], 1) === 'NotFinite'
  if (isNotFinite('loss') || (declared.length > 0 && declared.every(({ name }) => isNotFinite(name))))
    throw new TrainingFailure('TrainingDiverged', `the trainer's evaluation is not finite: ${CHECK_DATA}`)
}

function quoteNames(names: readonly string[]): string {
  const quoted = names.map((name) => JSON.stringify(name.slice(0, MAX_QUOTED_LENGTH)))
  return formatList(quoted, MAX_QUOTED_NAMES, '...')
}

/** The declared metrics that the result has, in the order of their declaration. */
function listReported(
  { metrics }: MetricsReport,
  trainer: Pick<TrainerSettings, 'metrics'>,
): DeclaredMetric[] {
  return trainer.metrics.filter(({ name }) => Object.hasOwn(metrics ?? {}, name))
}

function isFirst({ as }: DeclaredMetric, index: number, all: readonly DeclaredMetric[]): boolean {
  return all.findIndex((other) => other.as === as) === index
}

function readMetrics(
  report: MetricsReport,
  trainer: Pick<TrainerSettings, 'metrics'>,
  parse = (declared: DeclaredMetric) => read(report, declared, CHECK_DATA),
): { metrics: Record<string, number>; ratios: Record<string, Ratio>; notes: string[] } {
  const metrics: Record<string, number> = {}
  const ratios: Record<string, Ratio> = {}
  const notes: string[] = []
  for (const declared of listReported(report, trainer).filter(isFirst)) {
    const { name, as } = declared
    const reading = parse(declared)
    if (typeof reading === 'string') {
      notes.push(`${describeDroppedMetric(name)} expected ${EXPECTED}`)
      continue
    }
    if (SHARES.has(as) && !isShare(reading)) {
      notes.push(
        `${describeDroppedMetric(name)} ${as} must be between 0 and 1; declare a percentage with scale: 0.01`,
      )
      continue
    }
    const { mean, ratio } = reading
    if (ratio) ratios[as] = ratio
    if (mean !== undefined) metrics[as] = mean
  }
  return { metrics, ratios, notes }
}

function isShare({ mean = 0, ratio }: Reading): boolean {
  const { sum, count } = ratio ?? { sum: mean, count: 1 }
  return sum >= 0 && sum <= MAX_SHARE * count
}

/** Throws if the loss is not finite. */
function read(
  { metrics }: MetricsReport,
  { name, as, scale }: DeclaredMetric,
  remedy: string,
): Reading | Problem {
  const reading = parseValue(metrics?.[name], scale)
  if (as !== 'loss' || reading !== 'NotFinite') return reading
  throw new TrainingFailure('TrainingDiverged', `the trainer's metric ${name} is not finite: ${remedy}`)
}

function parseValue(value: unknown, scale: number): Reading | Problem {
  const isBounded = (number: number): boolean => Math.abs(number) <= MAX_METRIC
  if (value === null) return 'NotFinite'
  if (typeof value === 'number') return isBounded(value * scale) ? { mean: value * scale } : 'NotFinite'
  const { data } = ReportedRatio.safeParse(value)
  if (!data) return 'NotANumber'
  const ratio = { sum: (data.sum ?? Number.NaN) * scale, count: data.count }
  if (!isBounded(ratio.sum)) return 'NotFinite'
  if (ratio.count === 0) return { ratio }
  const mean = ratio.sum / ratio.count
  return isBounded(mean) ? { mean, ratio } : 'NotFinite'
}

function describeUnknown(
  { metrics, statistics }: MetricsReport,
  trainer: Pick<TrainerSettings, 'metrics'>,
): { note: string; names: string }[] {
  const groups = [
    [
      metrics,
      trainer.metrics.map(({ name }) => name),
      'metrics that trainer.container.metrics does not declare',
    ],
    [statistics, STATISTIC_NAMES, `statistics other than ${STATISTIC_NAMES.join(' and ')}`],
  ] as const
  return groups.flatMap(([reported, known, what]) => {
    const names = Object.keys(reported ?? {}).filter((name) => !known.some((each) => each === name))
    if (names.length === 0) return []
    return [{ note: `${what} stay on the node: ${names.length}`, names: quoteNames(names) }]
  })
}

function describeShadowed(report: MetricsReport, trainer: Pick<TrainerSettings, 'metrics'>): string[] {
  return listReported(report, trainer)
    .filter((declared, index, all) => !isFirst(declared, index, all))
    .map(
      ({ name, as }) =>
        `${name} is ignored: an earlier entry of trainer.container.metrics is reported as ${as}`,
    )
}
