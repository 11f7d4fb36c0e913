import type { Objective } from '#training/configuration.ts'
import { STRATEGIES, type StrategyConfiguration, type StrategyRow } from './configuration.ts'
import { validateUpdateCount } from './preconditions.ts'
import type { Strategy } from './strategy.ts'

const getRow = ({ type }: StrategyConfiguration): StrategyRow<never> =>
  STRATEGIES[type] as unknown as StrategyRow<never>

export function createStrategy(configuration: StrategyConfiguration): Strategy {
  const { merge, allowsTiers = false } = getRow(configuration)
  return {
    ...merge(configuration as never),
    type: configuration.type,
    allowsTiers,
    precondition: (updates) => validateUpdateCount(configuration, updates),
  }
}

/** Returns the strategy's local training objective. The operator adds it to the plan, and the hub verifies it. */
export function getLocalObjective(configuration: StrategyConfiguration): Objective {
  return getRow(configuration).objective?.(configuration as never) ?? { type: 'Plain' }
}
