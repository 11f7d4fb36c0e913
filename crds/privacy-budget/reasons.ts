// The condition reasons of a PrivacyBudget, and those of a FederatedRound that concern budgets, in the format defined
// in crds/reasons.ts.

export const BUDGET_REASONS = {
  WithinLimit: { conditions: ['Ready'] },
  LimitExceeded: {
    conditions: ['Ready'],
    meaning:
      'The account exceeds `epsilon`: the limit was lowered, or campaigns ran before the budget existed. No round starts. Raise `epsilon`, or lower `rounds` of the running campaigns.',
  },
  DatasetUnknown: {
    conditions: ['Ready'],
    meaning:
      'No DeviceProfile in the namespace has the data set, so the budget limits nothing. Check the name.',
  },
  RoundsUncounted: {
    conditions: ['AccountComplete'],
    meaning:
      'A published version states more rounds on the data set than the account has, so `status.epsilon` is too low. The budget was created after those campaigns were deleted, or does not admit their guarantee. Restore the budget from a backup, or lower `epsilon` by what the version states.',
  },
  AccountTooNew: {
    conditions: ['Ready'],
    meaning: 'A newer release wrote the account. No round starts until the operator is upgraded.',
  },
} as const

export const CAMPAIGN_BUDGET_REASONS = {
  PrivacyBudgetExceeded: {
    conditions: ['BudgetAvailable'],
    meaning:
      "The rounds do not fit into the data set's [PrivacyBudget](../guides/privacy-budgets.md). The message says how many would. Lower `rounds`, or ask the data's owner to raise the limit.",
  },
  GuaranteeMissing: {
    conditions: ['BudgetAvailable', 'Failed'],
    meaning:
      'The data set has a PrivacyBudget, and the campaign has no `privacy.guarantee` of a type that it admits. Create a campaign with one. Tasks cannot have one.',
  },
  BudgetUnreadable: {
    conditions: ['BudgetAvailable'],
    meaning:
      "The operator cannot list PrivacyBudgets or read an account, so it starts no round. Upgrade the chart, which includes the operator's ClusterRole.",
  },
  ReservationRejected: {
    conditions: ['BudgetAvailable'],
    meaning:
      "The API server rejects the operator's write to the PrivacyBudget, so no further round is reserved. Check admission policies and the operator's ClusterRole. The operator retries once a minute.",
  },
  WaitingForBudget: {
    conditions: ['Progressing'],
    meaning: 'The campaign is waiting for a PrivacyBudget. See `BudgetAvailable`.',
  },
  Reserved: { conditions: ['BudgetAvailable'] },
  NotLimited: { conditions: ['BudgetAvailable'] },
} as const
