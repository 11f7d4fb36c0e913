// What a container trainer reports apart from its evaluations: the metrics of its training, and warnings. Both travel
// with the node's next evaluation. A warning is one of a few codes, because a trainer's text could contain data.
import * as z from 'zod'

import { MAX_DECLARED_METRICS, MAX_METRIC_NAME_LENGTH } from './settings.ts'

/** Each code is also a condition's reason. */
export const TRAINER_WARNINGS = ['SamePartition', 'MissedFirstRound'] as const
export type TrainerWarning = (typeof TRAINER_WARNINGS)[number]

const Ratios = z
  .record(z.string().max(MAX_METRIC_NAME_LENGTH), z.object({ sum: z.number(), count: z.number().min(0) }))
  .refine((ratios) => Object.keys(ratios).length <= MAX_DECLARED_METRICS)

/** `received` describes the model that the training started from. */
export const UpdateMetrics = z.object({ training: Ratios, received: Ratios })
export type UpdateMetrics = z.infer<typeof UpdateMetrics>

export const TrainerReport = UpdateMetrics.extend({
  round: z.int().min(0),
  warnings: z.array(z.string()).transform(selectWarnings),
})
export type TrainerReport = z.infer<typeof TrainerReport>

export function selectWarnings(codes: readonly unknown[]): TrainerWarning[] {
  return TRAINER_WARNINGS.filter((code) => codes.includes(code))
}

/** The part that `privacy` does not withhold. Warnings describe the trainer's code and its restarts, not the data. */
export function keepWarnings(report: { readonly warnings: readonly string[] }): TrainerReport {
  return { round: 0, training: {}, received: {}, warnings: selectWarnings(report.warnings) }
}
