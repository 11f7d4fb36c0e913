// The planned rounds and the deadline that assignments pass on to a container trainer.
import { type TypedPlan, getPlanType } from '#federation/campaign-types.ts'
import type { LocalTraining } from '#federation/wire/generated/tributary.ts'
import type { AttemptRecord } from '../store/records.ts'

/**
 * The limits are fixed when an attempt opens. The plan cannot supply them later: it has no round during a pause, or on
 * an edge controller during the evaluation. Records of the built-in engine do not have them.
 */
export function recordLimits(
  plan: TypedPlan,
  { rounds, deadlineSeconds }: NonNullable<AttemptRecord['limits']>,
): Pick<AttemptRecord, 'limits'> {
  return getPlanType(plan).needsLimits ? { limits: { rounds, deadlineSeconds } } : {}
}

/** @param deadlineSeconds replaces the attempt's deadline in an evaluation */
export function withLimits(
  local: LocalTraining,
  { limits }: AttemptRecord,
  deadlineSeconds = limits?.deadlineSeconds,
): LocalTraining {
  return limits ? { ...local, rounds: limits.rounds, deadlineSeconds } : local
}
