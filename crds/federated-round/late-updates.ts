// spec.lateUpdates of a FederatedRound: how to handle an update that arrives after its round has closed.
import * as z from 'zod'
import { strategyType, acceptsSums } from './aggregation.ts'
import { rule, type Rule } from '../common/rules.ts'

export const LateUpdates = z
  .enum(['Drop', 'Carry', 'Discount'])
  .default('Drop')
  .describe(
    "What happens to an update that arrives after its round has closed. Drop: the update is discarded, and nodes stop training when their round closes. Carry: nodes keep training, and the update counts in the next open round if it is at most 9 rounds late. Discount: like Carry, but the update's weight is divided by sqrt(1 + number of rounds that it is late). Immutable.",
  )

/** Only strategies that sum updates can use late updates. Strategies that track or compare nodes cannot. */
export const lateUpdatesRules: Rule[] = [
  rule(
    `self.lateUpdates == 'Drop' || ${acceptsSums.cel}`,
    `this strategy supports lateUpdates Drop only: Carry and Discount support ${acceptsSums.types}`,
    { fieldPath: '.lateUpdates', value: strategyType },
  ),
]
