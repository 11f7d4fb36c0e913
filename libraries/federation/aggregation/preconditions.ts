// Limits on how many updates a strategy can merge. Checked by validation, round planning and the merge.
import { type CountBound, STRATEGIES, type StrategyConfiguration, type StrategyRow } from './configuration.ts'

/** Pairwise strategies store a float64 per pair, which is 8 MiB at this limit. */
export const MAX_PAIRWISE_UPDATES = 1024

const ONE: CountBound = { factors: {}, plus: 1 }

/** Returns an error message if the strategy cannot merge this number of updates. */
export function validateUpdateCount(
  configuration: StrategyConfiguration,
  updates: number,
): string | undefined {
  const { type } = configuration
  const { minUpdates: bounds = [ONE], comparesUpdates } = STRATEGIES[type] as StrategyRow<never>
  for (const bound of bounds) {
    const value = evaluateBound(bound, configuration)
    if (updates < value) {
      return `${describeStrategy(configuration, bound)} needs at least ${formatCount(value)}${formulaSuffix(bound)}; there are ${updates}`
    }
  }
  if (comparesUpdates && updates > MAX_PAIRWISE_UPDATES) {
    return `${type} compares updates pairwise and accepts at most ${MAX_PAIRWISE_UPDATES}; there are ${updates}`
  }
  return undefined
}

export function getFewestUpdates(configuration: StrategyConfiguration): number {
  const { minUpdates: bounds = [ONE] } = STRATEGIES[configuration.type] as StrategyRow<never>
  return Math.max(...bounds.map((bound) => evaluateBound(bound, configuration)))
}

/** For example "2 * byzantine + 3". */
export function formatBound({ factors, plus }: CountBound, formatName = (name: string) => name): string {
  const terms = Object.entries(factors).map(([name, factor]) =>
    factor === 1 ? formatName(name) : `${factor} * ${formatName(name)}`,
  )
  return [...terms, ...(plus === 0 ? [] : [plus])].join(' + ')
}

function evaluateBound({ factors, plus }: CountBound, configuration: StrategyConfiguration): number {
  return Object.entries(factors).reduce(
    (sum, [name, factor]) => sum + factor * getParameter(configuration, name),
    plus,
  )
}

function getParameter(configuration: StrategyConfiguration, name: string): number {
  return (configuration as unknown as Record<string, number>)[name] as number
}

function formatCount(updates: number): string {
  return updates === 1 ? '1 update' : `${updates} updates`
}

/** For example "Krum with byzantine 2". */
function describeStrategy(configuration: StrategyConfiguration, { factors }: CountBound): string {
  const parameters = Object.keys(factors).map((name) => `${name} ${getParameter(configuration, name)}`)
  return [configuration.type, ...(parameters.length > 0 ? ['with', parameters.join(' and ')] : [])].join(' ')
}

const formulaSuffix = (bound: CountBound): string =>
  Object.keys(bound.factors).length === 0 ? '' : ` (${formatBound(bound).replace('*', '×')})`
