// What a campaign's budgets mean for its situation and conditions. Pure.
import { findCondition } from '#crds/common/find-condition.ts'
import type { Reason } from '#crds/problems/problems.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { ConditionInput } from '#operator/runtime/conditions.ts'
import { findOpenRound } from '../progress.ts'
import type { Observation } from '../types.ts'
import { type Waiting, waitOrTimeOut } from '../waiting.ts'
import { assessBudgets, hasStarted } from './assess.ts'

interface Rejected {
  kind: 'ended'
  outcome: 'Failed'
  reason: Reason
  message: string
}

/** A guarantee cannot be added later, so waiting would not help. */
export function checkGuaranteeMissing(observed: Observation): Rejected | undefined {
  const condition = assessBudgets(observed)?.condition
  if (condition?.reason !== 'GuaranteeMissing' || hasStarted(observed)) return undefined
  return { kind: 'ended', outcome: 'Failed', reason: condition.reason, message: condition.message }
}

/**
 * An open round may finish, unless its merge is still to be paid for. With Rows it was paid for before it opened.
 * Collecting goes on: it releases nothing without a permit, and the hub's deadline would use up the attempt.
 */
export function isOpenRoundHeld(observed: Observation): boolean {
  const isGated = observed.campaign.spec.privacy?.guarantee?.type === 'Nodes'
  const round = findOpenRound(observed)
  const isCommitted = round !== undefined && round.phase !== Phase.COLLECTING
  return isGated && isCommitted && assessBudgets(observed)?.mayProceed === false
}

export function checkBudget(observed: Observation): Waiting | Rejected | undefined {
  const verdict = assessBudgets(observed)
  if (!verdict?.condition || verdict.mayProceed) return undefined
  const { reason, message } = verdict.condition
  if (!hasStarted(observed)) return waitOrTimeOut(observed, { reason, message })
  // No deadline: failing would discard a model whose rounds are paid for. Lowering spec.rounds publishes it.
  return { kind: 'waiting', reason, message, until: Infinity, waitedSeconds: 0, since: undefined }
}

export function buildBudgetConditions(observed: Observation): ConditionInput[] {
  const verdict = assessBudgets(observed)
  const state = verdict ? verdict.condition : findCondition(observed.campaign, 'BudgetAvailable')
  if (!state) return []
  return [
    { type: 'BudgetAvailable', status: state.status, reason: state.reason as Reason, message: state.message },
  ]
}
