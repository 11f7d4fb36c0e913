import { type TrainerPlan, usesTrainer } from '../planned-trainer.ts'
import { isPrivate, type ProtectedPlan } from './protection.ts'

/** The update of a container trainer that reports no training loss has the loss 0. Private campaigns have none. */
export function isMeasuredLoss(plan: TrainerPlan & ProtectedPlan, loss: number): boolean {
  return !isPrivate(plan) && (loss !== 0 || !usesTrainer(plan))
}
