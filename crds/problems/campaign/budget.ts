// The reasons of a campaign that concern a PrivacyBudget.
import { critical } from '../advice.ts'
import { LIST_BUDGETS, OPERATOR_LOG } from '../commands.ts'
import type { Rows } from '../row.ts'

export const BUDGET = {
  PrivacyBudgetExceeded: {
    conditions: { BudgetAvailable: 'Warning' },
    advice: critical(
      "The campaign's rounds would exceed the PrivacyBudget of data set {dataset}.",
      "Lower spec.rounds, or ask the data's owner to raise the limit. Or wait for other campaigns to end, which frees the rounds that they reserved but did not use.",
      LIST_BUDGETS,
    ),
  },
  GuaranteeMissing: {
    conditions: { BudgetAvailable: 'Warning', Failed: 'Warning' },
    brief: 'a PrivacyBudget requires a guarantee',
    advice: critical(
      'A PrivacyBudget protects the data, and the campaign lacks the privacy guarantee that this budget requires.',
      "Recreate the campaign with the spec.privacy.guarantee.type that the message names. If the budget protects the evaluators' data set, give them another data set instead (docs/kinds/privacybudget.md#which-campaigns-are-admitted).",
      LIST_BUDGETS,
    ),
    note: '`Statistics` and `Evaluation` tasks cannot have a guarantee, so they cannot use this data.',
  },
  BudgetUnreadable: {
    conditions: { BudgetAvailable: 'Warning' },
    advice: critical(
      'The operator cannot read the PrivacyBudgets, so it starts no round.',
      "Upgrade the chart, which includes the operator's ClusterRole.",
      OPERATOR_LOG,
    ),
  },
  ReservationRejected: {
    conditions: { BudgetAvailable: 'Warning' },
    message: (budget: string, cause: string) =>
      `the API server rejected the reservation in PrivacyBudget ${budget}: ${cause}`,
    brief: 'cannot reserve rounds in the PrivacyBudget',
    advice: critical(
      'The API server does not let the operator reserve rounds in the PrivacyBudget.',
      "Allow the operator to patch PrivacyBudgets: check admission policies and the operator's ClusterRole.",
      OPERATOR_LOG,
    ),
    note: 'The operator retries once a minute.',
  },
  WaitingForBudget: {
    conditions: { Progressing: 'None' },
    brief: '',
    advice: critical(
      'The campaign is waiting for a PrivacyBudget.',
      'Read the condition BudgetAvailable.',
      LIST_BUDGETS,
    ),
  },
  Reserved: {
    conditions: { BudgetAvailable: 'None' },
    message: (budgets: readonly string[]) => `the rounds fit into PrivacyBudget ${budgets.join(', ')}`,
  },
  NotLimited: {
    conditions: { BudgetAvailable: 'None' },
    message: (dataset: string) => `data set ${dataset} has no PrivacyBudget`,
  },
} satisfies Rows
