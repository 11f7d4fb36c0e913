// Limits on the number of updates that a strategy can merge. Checked when a manifest is applied, when a round is
// planned, and again at merge time against the actual count.
import { type Bound, STRATEGIES, type StrategyConfiguration, type StrategyRow } from './configuration.ts'

/** Pairwise strategies store a float64 per pair, which is 8 MiB at this limit. */
export const MOST_COMPARED = 1024

const ONE: Bound = { factors: {}, plus: 1 }

/** Returns an error message if the strategy cannot merge this number of updates. */
export function problemWithCount(configuration: StrategyConfiguration, updates: number): string | undefined {
  const { type } = configuration
  const { fewest = [ONE], comparesUpdates } = STRATEGIES[type] as StrategyRow<never>
  for (const bound of fewest) {
    const value = valueOf(bound, configuration)
    if (updates < value) {
      return `${described(configuration, bound)} needs at least ${counted(value)}${inBrackets(bound)}; there are ${updates}`
    }
  }
  if (comparesUpdates && updates > MOST_COMPARED) {
    return `${type} compares updates pairwise and accepts at most ${MOST_COMPARED}; there are ${updates}`
  }
  return undefined
}

/** "2 * byzantine + 3" */
export function formula({ factors, plus }: Bound, spelt = (name: string) => name): string {
  const terms = Object.entries(factors).map(([name, factor]) =>
    factor === 1 ? spelt(name) : `${factor} * ${spelt(name)}`,
  )
  return [...terms, ...(plus === 0 ? [] : [plus])].join(' + ')
}

function valueOf({ factors, plus }: Bound, configuration: StrategyConfiguration): number {
  return Object.entries(factors).reduce(
    (sum, [name, factor]) => sum + factor * parameterOf(configuration, name),
    plus,
  )
}

function parameterOf(configuration: StrategyConfiguration, name: string): number {
  return (configuration as unknown as Record<string, number>)[name] as number
}

function counted(updates: number): string {
  return updates === 1 ? '1 update' : `${updates} updates`
}

/** "Krum with byzantine 2" */
function described(configuration: StrategyConfiguration, { factors }: Bound): string {
  const parameters = Object.keys(factors).map((name) => `${name} ${parameterOf(configuration, name)}`)
  return [configuration.type, ...(parameters.length > 0 ? ['with', parameters.join(' and ')] : [])].join(' ')
}

const inBrackets = (bound: Bound): string =>
  Object.keys(bound.factors).length === 0 ? '' : ` (${formula(bound).replace('*', '×')})`
