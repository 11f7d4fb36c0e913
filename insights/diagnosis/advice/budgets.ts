// Advice for the reasons of a PrivacyBudget, and for those of a FederatedRound that concern one.
import type { BUDGET_REASONS, CAMPAIGN_BUDGET_REASONS } from '#crds/privacy-budget/reasons.ts'
import { type AdviceTable, critical, OPERATOR_LOG, warning } from './advice.ts'

export const LIST_BUDGETS = 'kubectl get pb -n {namespace} -o wide'

export const BUDGET_ADVICE: AdviceTable<keyof typeof CAMPAIGN_BUDGET_REASONS> = {
  PrivacyBudgetExceeded: critical(
    'The rounds do not fit into the PrivacyBudget of data set {dataset}.',
    "Lower spec.rounds to what fits, wait for other campaigns to return rounds, or ask the data's owner to raise the limit.",
    LIST_BUDGETS,
  ),
  GuaranteeMissing: critical(
    'A PrivacyBudget protects the data, and the campaign has no guarantee that it admits.',
    'Recreate the campaign with the spec.privacy.guarantee.type that the message names: see docs/guides/privacy-budgets.md.',
    LIST_BUDGETS,
  ),
  BudgetUnreadable: critical(
    'The operator cannot read the PrivacyBudgets, so it starts no round.',
    "Upgrade the chart, which includes the operator's ClusterRole.",
    OPERATOR_LOG,
  ),
  ReservationRejected: critical(
    'The API server does not let the operator reserve rounds in the PrivacyBudget.',
    "Allow the operator to patch PrivacyBudgets: check admission policies and the operator's ClusterRole.",
    OPERATOR_LOG,
  ),
  WaitingForBudget: critical(
    'The campaign is waiting for a PrivacyBudget.',
    'Read the condition BudgetAvailable.',
    LIST_BUDGETS,
  ),
  Reserved: null,
  NotLimited: null,
}

export const ACCOUNT_ADVICE: AdviceTable<keyof typeof BUDGET_REASONS> = {
  DatasetUnknown: warning(
    'No DeviceProfile has data set {dataset}, so the budget limits nothing.',
    'If the name is misspelled, recreate the budget with the right spec.dataset.',
    LIST_BUDGETS,
  ),
  LimitExceeded: warning(
    'Campaigns on data set {dataset} have reserved or spent more than the limit, so no round starts.',
    'Raise spec.epsilon, or lower spec.rounds of the running campaigns.',
    LIST_BUDGETS,
  ),
  RoundsUncounted: warning(
    'The account lacks rounds that published versions state, so it understates the privacy loss of data set {dataset}.',
    'Restore the budget from a backup, or lower spec.epsilon by what the version states (docs/guides/privacy-budgets.md).',
    LIST_BUDGETS,
  ),
  AccountTooNew: critical(
    'A newer release wrote the account, so no round starts on data set {dataset}.',
    'Upgrade the operator.',
    OPERATOR_LOG,
  ),
  WithinLimit: null,
}
