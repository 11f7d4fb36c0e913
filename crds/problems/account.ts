// The reasons of a PrivacyBudget.
import { critical, warning } from './advice.ts'
import { LIST_BUDGETS, OPERATOR_LOG } from './commands.ts'
import type { Rows } from './row.ts'

const describeLoss = (dataset: string, epsilon: string, limit: number): string =>
  `data set ${dataset} is at epsilon ${epsilon}; the limit is ${limit}`

export const ACCOUNT = {
  WithinLimit: { conditions: { Ready: 'None' }, message: describeLoss },
  LimitExceeded: {
    conditions: { Ready: 'Warning' },
    message: describeLoss,
    advice: warning(
      'Campaigns on data set {dataset} have reserved or spent more than the limit, so no round starts.',
      'Raise spec.epsilon, or lower spec.rounds of the running campaigns.',
      LIST_BUDGETS,
    ),
    note: 'The limit was lowered, or campaigns ran before the budget existed.',
  },
  DatasetUnknown: {
    conditions: { Ready: 'Warning' },
    message: (dataset: string, namespace: string) =>
      `no DeviceProfile in namespace ${namespace} has data set ${dataset}: check spec.dataset`,
    advice: warning(
      'No DeviceProfile has data set {dataset}, so the budget limits nothing.',
      'If the name is misspelled, recreate the budget with the right spec.dataset.',
      LIST_BUDGETS,
    ),
  },
  RoundsUncounted: {
    conditions: { AccountComplete: 'Warning' },
    advice: warning(
      'A published version was trained for more rounds than the budget has counted, so the budget understates the privacy loss of data set {dataset}.',
      'Restore the budget from a backup, or lower spec.epsilon by the epsilon of that version (docs/kinds/privacybudget.md#back-up-and-restore).',
      LIST_BUDGETS,
    ),
    note: "Either the version's campaigns were deleted before the budget was created, or they had a guarantee that the budget does not accept.",
  },
  RoundsUnconfirmed: {
    conditions: { AccountConfirmed: 'Warning' },
    advice: warning(
      'A campaign lost its progress or vanished, so nothing proves how many of its rounds ran. The budget charges all rounds that the campaign had reserved.',
      "The message names how many rounds are known to have run. The data's owner may lower the charge to that number. However, more rounds may have run, for example after the last backup. The account would then understate the privacy loss, and later campaigns could exceed the limit unnoticed. To keep the charge or to enter another number, see docs/kinds/privacybudget.md#correct-an-unconfirmed-charge.",
      LIST_BUDGETS,
    ),
    note: '`tributary status` and `why` print the command that lowers the charge.',
  },
  AccountTooNew: {
    conditions: { Ready: 'Warning' },
    message: (version: number | undefined) =>
      `account.formatVersion is ${version}, which this release cannot read: upgrade the operator`,
    advice: critical(
      "The operator cannot read the budget's account, because a newer release wrote it. No round starts on data set {dataset}.",
      'Upgrade the operator.',
      OPERATOR_LOG,
    ),
  },
} satisfies Rows
