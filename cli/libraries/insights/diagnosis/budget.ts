// Diagnoses a PrivacyBudget.
import { findCondition } from '#crds/common/find-condition.ts'
import { buildCorrection } from '#crds/privacy-budget/unconfirmed.ts'
import { fillCommand } from '#crds/problems/advice.ts'
import { CORRECT_ACCOUNT, LIST_BUDGETS } from '#crds/problems/commands.ts'
import { findUnconfirmedEntry } from '../protection.ts'
import type { Budget, Campaign } from '../snapshot.ts'
import { listProblems } from '#crds/problems/conditions.ts'
import { type Context, createScope } from './context.ts'
import { type Symptom, toSymptom } from './symptom.ts'

export function diagnoseBudget(budget: Budget, campaigns: readonly Campaign[], context: Context): Symptom[] {
  const { metadata, spec, status, account } = budget
  const scope = createScope('PrivacyBudget', metadata, context, { dataset: spec.dataset })
  return listProblems(status?.conditions, 'PrivacyBudget', LIST_BUDGETS).flatMap<Symptom>((problem) => {
    const own = toSymptom(scope, problem)
    const patch = problem.reason === 'RoundsUnconfirmed' && account && buildCorrection(account)
    if (!patch) return own
    const root = { ...own.root, command: fillCommand(CORRECT_ACCOUNT, { ...scope.values, patch }) }
    const effects = campaigns
      .filter((campaign) => isBlocked(campaign, budget) || findUnconfirmedEntry(campaign, budget))
      .map((campaign) => ({
        reason: findCondition(campaign, 'Ready')?.reason ?? problem.reason,
        object: createScope('FederatedRound', campaign.metadata, context, {}).object,
      }))
    return [own.effect, ...effects].map((effect) => ({ effect, root }))
  })
}

const isBlocked = (campaign: Campaign, { metadata, spec }: Budget): boolean =>
  campaign.metadata.namespace === metadata.namespace &&
  campaign.spec.dataset === spec.dataset &&
  findCondition(campaign, 'BudgetAvailable')?.reason === 'PrivacyBudgetExceeded'
