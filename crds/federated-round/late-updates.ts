// spec.lateUpdates of a FederatedRound: how to handle an update that arrives after its round has closed.
import * as z from 'zod'
import { strategyType, acceptsSums } from './aggregation.ts'
import { immutable, rule, type Rule } from '../common/rules.ts'

export const LateUpdates = z
  .enum(['Drop', 'Carry', 'Discount'])
  .default('Drop')
  .describe(
    'Handling of updates that arrive after their round closed. Drop: discard them; nodes abandon training for a closed round. Carry: count them in the next open round, up to 9 rounds later; nodes keep training. Discount: like Carry, with the weight divided by sqrt(1 + rounds late). Immutable.',
  )

/** Only strategies that sum updates can use late updates. Strategies that track or compare nodes cannot. */
export const lateUpdatesRules: Rule[] = [
  immutable('FederatedRound', 'lateUpdates'),
  rule(
    `self.lateUpdates == 'Drop' || ${acceptsSums.cel}`,
    `this strategy supports lateUpdates Drop only: Carry and Discount support ${acceptsSums.types}`,
    { fieldPath: '.lateUpdates', value: strategyType },
  ),
]
