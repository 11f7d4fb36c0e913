// Decides a PrivacyBudget's status, and closes the entries of campaigns that vanished. Pure. Campaigns reserve, charge
// and return their own rounds (federated-round/budget).
import { accountEpsilon, formatEpsilon } from '#crds/privacy-budget/account.ts'
import type { PrivacyBudgetStatus } from '#crds/privacy-budget/privacy-budget.ts'
import { describeUnconfirmed } from '#crds/privacy-budget/unconfirmed.ts'
import { budgetProblem } from '#crds/problems/problems.ts'
import {
  buildCommonStatus,
  buildKstatusConditions,
  type ConditionInput,
  type ConditionState,
} from '../runtime/conditions.ts'
import type { EdgeModelResource } from '../runtime/custom-resources.ts'
import type { Outcome } from '../runtime/reconcile.ts'
import { closeEntry, isTooNew, planAccountWrite } from './ledger.ts'
import type { AccountWrite, Budget } from './types.ts'
import { describeUncounted } from './uncounted.ts'

export interface BudgetObservation {
  now: number
  budget: Budget
  /** The UIDs of open entries whose FederatedRound no longer exists. */
  vanished: ReadonlySet<string>
  /** Whether a DeviceProfile of the namespace has the data set. */
  isDatasetKnown: boolean
  /** Those of the budget's namespace. */
  models: readonly EdgeModelResource[]
}

export function decideBudget(observed: BudgetObservation): Outcome<PrivacyBudgetStatus, AccountWrite> {
  const { now, budget, vanished } = observed
  const { spec, ledger } = budget
  const entries = ledger.entries.map((entry) =>
    vanished.has(entry.uid) ? closeEntry(entry, 'Unconfirmed') : entry,
  )
  const actions = planAccountWrite(budget, { ...ledger, entries })
  // The write changes the generation, and the status follows in the next reconcile.
  if (actions.length > 0) return { actions }
  const epsilon = accountEpsilon(spec, ledger, 'reserved')
  const ready = evaluateReady(observed, epsilon)
  const gaps = buildGapConditions(observed)
  const conditions = [
    { type: 'Ready', ...ready, message: [ready, ...gaps].map(({ message }) => message).join('; ') },
    ...gaps,
    ...buildKstatusConditions(ready, ready.reason !== 'DatasetUnknown'),
  ]
  return {
    status: {
      ...buildCommonStatus(budget, conditions, now),
      ...(!isTooNew(budget) && {
        epsilon: formatEpsilon(epsilon, 2),
        spentEpsilon: formatEpsilon(accountEpsilon(spec, ledger, 'spent'), 2),
        campaigns: entries.length + (ledger.folded?.campaigns ?? 0),
      }),
    },
  }
}

/** Warns if the account may be wrong: it lacks rounds that ran, or it charges for rounds that may not have run. */
function buildGapConditions({ budget, models }: BudgetObservation): ConditionInput[] {
  if (isTooNew(budget)) return []
  const gaps = [
    ['AccountComplete', 'RoundsUncounted', describeUncounted(budget, models)],
    ['AccountConfirmed', 'RoundsUnconfirmed', describeUnconfirmed(budget.spec, budget.ledger)],
  ] as const
  return gaps.flatMap(([type, reason, message]) =>
    message ? { type, status: 'False', reason, message } : [],
  )
}

function evaluateReady({ budget, isDatasetKnown }: BudgetObservation, epsilon: number): ConditionState {
  const { spec, account, namespace } = budget
  if (isTooNew(budget)) return { status: 'False', ...budgetProblem('AccountTooNew', account?.formatVersion) }
  const loss = [spec.dataset, formatEpsilon(epsilon, 2), spec.epsilon] as const
  if (epsilon > spec.epsilon) return { status: 'False', ...budgetProblem('LimitExceeded', ...loss) }
  if (isDatasetKnown) return { status: 'True', ...budgetProblem('WithinLimit', ...loss) }
  return { status: 'False', ...budgetProblem('DatasetUnknown', spec.dataset, namespace) }
}
