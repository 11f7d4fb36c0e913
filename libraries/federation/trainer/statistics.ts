// Converts a container trainer's confusion matrix or error sums into the statistics of the built-in engine. Only what a
// metric in `evaluation.metrics` needs leaves the node. Notes never quote the result.
import * as z from 'zod'

import { withhold } from '../metrics/accumulator.ts'
import type { Target } from '../metrics/metric.ts'
import { type EvaluationSettings, listRequested } from '../metrics/settings.ts'
import { fromConfusion } from '../metrics/statistics/classes.ts'
import { encodeTarget } from '../metrics/statistics/index.ts'
import { isCount, toDense, type Vectors } from '../metrics/statistics/statistic.ts'
import { validateStatistics } from '../metrics/validate.ts'
import type { Statistics } from '../wire/generated/tributary.ts'

export const STATISTIC_NAMES = ['confusion', 'errors'] as const
type StatisticName = (typeof STATISTIC_NAMES)[number]

const MAX_CLASSES = 1024

const Confusion = z
  .array(z.custom<number[]>((row) => Array.isArray(row) && row.every(isCount)))
  .min(2)
  .max(MAX_CLASSES)
  .refine((rows) => rows.every((row) => row.length === rows.length))

const Errors = z
  .strictObject({
    count: z.int().min(0),
    absolute: z.number().min(0),
    squared: z.number().min(0),
    labelSum: z.number().optional(),
    labelSquares: z.number().min(0).optional(),
  })
  .refine(({ labelSum, labelSquares }) => (labelSum === undefined) === (labelSquares === undefined))

const EXPECTED: Record<StatisticName, string> = {
  confusion: `a square list of 2 to ${MAX_CLASSES} lists of counts`,
  errors: 'count, absolute and squared, and optionally both labelSum and labelSquares, as finite numbers',
}

interface Converted {
  readonly target: Target
  readonly vectors: Vectors
  /** The number of label values that the statistic covers. */
  readonly count: number
}

export interface TrainerStatistics {
  /** Absent if the campaign asks for none. */
  readonly statistics?: Statistics
  readonly notes: string[]
}

export function toTrainerStatistics(
  reported: Readonly<Record<string, unknown>>,
  samples: number,
  settings: EvaluationSettings | undefined,
): TrainerStatistics {
  const needs = settings?.metrics ? listRequested(settings).flatMap((metric) => metric.needs ?? []) : []
  const isNeeded = {
    confusion: needs.includes('classes'),
    errors: needs.includes('errors') || needs.includes('outputs'),
  }
  const sent = STATISTIC_NAMES.filter((name) => reported[name] !== undefined && reported[name] !== null)
  const name = sent.find((each) => isNeeded[each])
  const explain = (other: StatisticName): string =>
    isNeeded[other] ? `a model has either confusion or errors` : 'no metric in evaluation.metrics needs it'
  const notes = sent
    .filter((other) => other !== name)
    .map((other) => `the trainer's statistic ${other} stays on the node: ${explain(other)}`)
  if (!settings || needs.length === 0) return { notes }
  if (!name) return { statistics: withhold('NotSent'), notes }
  const converted =
    name === 'confusion'
      ? convertConfusion(reported[name])
      : convertErrors(reported[name], needs.includes('outputs'))
  const statistics = toStatistics(converted, samples, settings)
  if (statistics.withheld === 'Invalid')
    notes.push(`the trainer's statistic ${name} is dropped: expected ${EXPECTED[name]}`)
  return { statistics, notes }
}

function toStatistics(
  converted: Converted | undefined,
  samples: number,
  { minimumSamples }: EvaluationSettings,
): Statistics {
  if (!converted) return withhold('Invalid')
  if (Math.min(samples, converted.count) < Math.max(1, minimumSamples)) return withhold('TooFewSamples')
  const statistics = {
    values: { target: encodeTarget(converted.target), ...converted.vectors },
    withheld: '',
  }
  // The hub would reject the whole evaluation.
  return validateStatistics(statistics) === undefined ? statistics : withhold('Invalid')
}

function convertConfusion(value: unknown): Converted | undefined {
  const { data: rows } = Confusion.safeParse(value)
  if (!rows) return undefined
  const target = { kind: 'Classes', size: rows.length, isMask: false, ignores: false } as const
  const count = rows.reduce((total, row) => row.reduce((sum, cell) => sum + cell, total), 0)
  return { target, vectors: fromConfusion(rows, target), count }
}

/** All label values count as one output. */
function convertErrors(value: unknown, needsLabels: boolean): Converted | undefined {
  const { data } = Errors.safeParse(value)
  if (!data) return undefined
  const { count, absolute, squared, labelSum, labelSquares } = data
  const target = { kind: 'Numbers', size: 1, isMask: false, ignores: false } as const
  const errors = toDense([count, absolute, squared])
  if (!needsLabels || labelSum === undefined || labelSquares === undefined)
    return { target, vectors: { errors }, count }
  const mean = labelSum / count
  // Rounding can make the difference slightly negative if the labels do not vary.
  const deviations = Math.max(0, labelSquares - labelSum * mean)
  return { target, vectors: { errors, outputs: toDense([count, mean, deviations, squared]) }, count }
}
