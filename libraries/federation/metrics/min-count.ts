// What a site with `require.minCount` sends of each statistic. The type demands a rule for every statistic.
import { type MinCount, Tally } from '../statistics/people.ts'
import type { StatisticName, Target } from './metric.ts'
import type { Collector } from './statistics/statistic.ts'

type Rule = (collector: Collector, target: Target, minimum: MinCount) => Collector | undefined

export const UNDER_MIN_COUNT: Readonly<Record<StatisticName, Rule>> = {
  // These are sums over all samples, and `outputs` already omits an output with too few labels.
  errors: (collector) => collector,
  outputs: (collector) => collector,
  // Most bins hold the exact score of one sample, and wider bins would distort the AUC.
  scores: () => undefined,
  // The sum for a rare class can be mostly one sample's probability.
  expectedCases: () => undefined,
  classes: withoutSmallClasses,
}

/** Sends no class counts if they would give the precision or recall of a class with too few samples. */
function withoutSmallClasses(collector: Collector, { kind, size }: Target, minimum: MinCount): Collector {
  const sizes = { labels: new Tally(minimum), predicted: new Tally(minimum) }
  let added = 0
  // Each yes/no label has two classes of its own.
  const getOffset = (at: number): number => (kind === 'Labels' ? 2 * (at % size) : 0)
  // A mask or a sequence counts once in each class that it contains.
  const listClasses = (
    values: Float64Array,
    labels: Float64Array,
    first: number,
    end: number,
  ): Set<number> => {
    const found = new Set<number>()
    for (let at = first; at < end; at++)
      if (!Number.isNaN(labels[at])) found.add(getOffset(at) + (values[at] as number))
    return found
  }
  return {
    add(observed, rows) {
      collector.add(observed, rows)
      const { labels } = observed
      const perRow = labels.length / rows
      for (const side of ['labels', 'predicted'] as const)
        for (let first = 0; first < labels.length; first += perRow)
          for (const index of listClasses(observed[side], labels, first, first + perRow))
            sizes[side].add(index, added + first / perRow)
      added += rows
    },
    finish() {
      return sizes.labels.hasSmall || sizes.predicted.hasSmall ? {} : collector.finish()
    },
  }
}
