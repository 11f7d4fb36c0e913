import { type TypedPlan, getPlanType } from '#federation/campaign-types.ts'
import { isPrivate, type ProtectedPlan } from './protection.ts'

/** The update of a container trainer that reports no training loss has the loss 0. Private campaigns have none. */
export function isMeasuredLoss(plan: TypedPlan & ProtectedPlan, loss: number): boolean {
  return !isPrivate(plan) && (loss !== 0 || getPlanType(plan).alwaysReportsLoss)
}
