// Builds the aggregation strategy and the local training objective from a strategy configuration.
import type { Objective } from '#training/configuration.ts'
import { STRATEGIES, type StrategyConfiguration, type StrategyRow } from './configuration.ts'
import { problemWithCount } from './preconditions.ts'
import type { Strategy } from './strategy.ts'

const rowOf = ({ type }: StrategyConfiguration): StrategyRow<never> =>
  STRATEGIES[type] as unknown as StrategyRow<never>

export function strategyOf(configuration: StrategyConfiguration): Strategy {
  const { merge, allowsTiers = false } = rowOf(configuration)
  return {
    ...merge(configuration as never),
    type: configuration.type,
    allowsTiers,
    precondition: (updates) => problemWithCount(configuration, updates),
  }
}

/**
 * The part of a strategy that is compiled into the training step. The operator adds it to the plan; the hub verifies
 * it.
 */
export function localObjectiveOf(configuration: StrategyConfiguration): Objective {
  return rowOf(configuration).objective?.(configuration as never) ?? { type: 'Plain' }
}
