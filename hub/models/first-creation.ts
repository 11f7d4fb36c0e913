import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'

/** Keeps the creation time of an adopted EdgeModel, so that a restore does not change who has a shared short name. */
export function withFirstCreation(plan: CheckedModelPlan, before: CheckedModelPlan): CheckedModelPlan {
  if (before.createdUnixMs === undefined) return plan
  return { ...plan, createdUnixMs: Math.min(before.createdUnixMs, plan.createdUnixMs ?? Infinity) }
}
