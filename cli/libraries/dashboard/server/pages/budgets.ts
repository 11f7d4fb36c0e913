// Lists PrivacyBudgets without their accounts, which have an entry for each campaign.
import { describeUnit } from '#federation/privacy/unit.ts'
import type { PrivacyBudgetResource } from '#operator/runtime/custom-resources.ts'
import type { BudgetRow, Detail } from '../../api.ts'
import type { Fleet } from '../source.ts'
import { compareRefs, toRef } from './rows.ts'

type Budgets = Pick<Fleet, 'budgets' | 'budgetsRefusal'>

/** A cluster without the kind has no budgets, which matters only to someone who uses a guarantee. */
export function listBudgets(
  { budgets, budgetsRefusal }: Budgets,
  usesGuarantee: boolean,
): Detail<BudgetRow[]> {
  if (budgetsRefusal && (budgetsRefusal.mayExist || usesGuarantee))
    return { unavailable: budgetsRefusal.message }
  return { data: budgets.map(toBudgetRow).sort(compareRefs) }
}

function toBudgetRow({ metadata, spec, status = {} }: PrivacyBudgetResource): BudgetRow {
  const { dataset, epsilon: limit, delta } = spec
  const protects = describeUnit(spec)
  const { epsilon, spentEpsilon, campaigns, conditions } = status
  const problem = conditions?.find((each) => each.type === 'Ready' && each.status === 'False')?.message
  return { ...toRef(metadata), dataset, protects, limit, delta, epsilon, spentEpsilon, campaigns, problem }
}
