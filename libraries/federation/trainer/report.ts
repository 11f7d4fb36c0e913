// What a container trainer reports apart from its evaluations: the metrics of its training, and warnings. Both travel
// with the node's next evaluation. A warning is one of a few codes, because a trainer's text could contain data.
// The only other form is `KeyNotSent:KEY`, which the adapters send for a key that is a literal in the app's code. Older
// pods and hubs drop it like any unknown code.
import * as z from 'zod'

import { MAX_DECLARED_METRICS, MAX_METRIC_NAME_LENGTH } from './settings.ts'

/** Each code is also a condition's reason. */
export const TRAINER_WARNINGS = [
  'SamePartition',
  'MissedFirstRound',
  'KeyNotSent',
  'UntestedVersion',
  'PartialModel',
] as const
export type TrainerWarning = (typeof TRAINER_WARNINGS)[number]

const NAMED_KEY = /^KeyNotSent:([A-Za-z_][\w./-]{0,62})$/
/** The trainer's log has all of them. */
const MAX_NAMED_KEYS = 16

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

export function selectWarnings(warnings: readonly unknown[]): string[] {
  return [...selectCodes(warnings), ...listUnsentKeys(warnings).map((key) => `KeyNotSent:${key}`)]
}

export function selectCodes(warnings: readonly unknown[]): TrainerWarning[] {
  return TRAINER_WARNINGS.filter((code) => warnings.includes(code))
}

export function listUnsentKeys(warnings: readonly unknown[]): string[] {
  const keys = warnings.flatMap((each) => (typeof each === 'string' ? (NAMED_KEY.exec(each)?.[1] ?? []) : []))
  return [...new Set(keys)].sort().slice(0, MAX_NAMED_KEYS)
}

/**
 * The part that `privacy` does not withhold. Codes describe the trainer's code and its restarts, not the data. Keys are
 * withheld, because the data may decide which of them an app asks for.
 */
export function keepWarnings(report: { readonly warnings: readonly string[] }): TrainerReport {
  return { round: 0, training: {}, received: {}, warnings: selectCodes(report.warnings) }
}
