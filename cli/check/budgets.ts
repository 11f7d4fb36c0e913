// Warns about campaigns that a checked PrivacyBudget would stop, even with an empty account.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getEvaluatorSpec, getRounds } from '#crds/federated-round/spec-access.ts'
import {
  describeAdmitted,
  describeProtectedEvaluators,
  entryCurve,
  findUnitConflict,
  formatEpsilon,
  isAdmitted,
} from '#crds/privacy-budget/account.ts'
import type { PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { epsilonOf } from '#federation/privacy/accountant.ts'
import { getUnit } from '#federation/privacy/unit.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { getGuaranteeMechanism } from '#operator/privacy-budget/mechanism.ts'

export function listBudgetConflicts(
  { metadata: { namespace = 'default' }, spec }: Manifest<FederatedRoundSpec>,
  budgets: readonly Manifest<PrivacyBudgetSpec>[],
): string[] {
  const own = budgets.filter((each) => (each.metadata.namespace ?? 'default') === namespace)
  const scored = own.find((each) => each.spec.dataset === getEvaluatorSpec(spec)?.dataset)
  if (scored) return [describeProtectedEvaluators(scored.metadata.name, scored.spec.dataset)]
  const applying = own
    .filter((each) => each.spec.dataset === spec.dataset)
    .map((each) => ({ name: each.metadata.name, spec: each.spec }))
  const units = findUnitConflict(applying)
  if (units !== undefined) return [`PrivacyBudget ${units}`]
  return applying.flatMap((each) => {
    const conflict = findConflict(spec, each.spec)
    return conflict === undefined ? [] : `PrivacyBudget ${each.name} ${conflict}`
  })
}

function findConflict(spec: FederatedRoundSpec, budget: PrivacyBudgetSpec): string | undefined {
  const { protects, epsilon: limit, delta } = budget
  const unit = spec.privacy?.guarantee && getUnit(spec.privacy.guarantee)
  if (!unit || !isAdmitted(unit, budget)) return `admits only training with ${describeAdmitted(budget, unit)}`
  const mechanism = getGuaranteeMechanism(spec)
  if (!mechanism) return undefined
  const epsilon = epsilonOf(entryCurve({ mechanism }, getRounds(spec), protects), delta)
  return epsilon > limit
    ? `allows epsilon ${limit}, and the rounds cost ${formatEpsilon(epsilon, 2)}: lower rounds or privacy.guarantee.epsilon`
    : undefined
}
