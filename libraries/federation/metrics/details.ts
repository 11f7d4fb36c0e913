// The parts of an evaluation's details: classes, the spread between nodes, and the anomaly threshold.
import type { ClassMetrics, NodeSpread, NodeValue } from '../wire/generated/tributary.ts'
import { countLabels, type Pooled } from './metric.ts'
import { findDirection, METRIC_NAMES, type TrainerMetric } from './settings.ts'
import { findQuantile } from './statistics/anomaly-scores.ts'
import { MAX_CONFUSION_CLASSES } from './statistics/classes.ts'

const MAX_LISTED_CLASSES = 100
/** The limit of the status. */
const MAX_SPREADS = 32

/** Sums of weights are shown in units of the mean weight, so that they add up to about the number of labels. */
export function describeClasses(
  { target, classes }: Pooled,
  cells: ReadonlyMap<number, number>,
  meanWeight: number,
): { classes: ClassMetrics[]; confusion: number[]; notes: string[] } {
  if (!classes) return { classes: [], confusion: [], notes: [] }
  const listed = classes
    .toSorted((a, b) => countLabels(b) - countLabels(a))
    .slice(0, MAX_LISTED_CLASSES)
    .sort((a, b) => a.index - b.index)
  const notes: string[] = []
  if (listed.length < classes.length) {
    notes.push(
      `classes: lists the ${listed.length} most frequent of ${classes.length}; the metrics cover all`,
    )
  }
  if (target.kind === 'Classes' && target.size > MAX_CONFUSION_CLASSES) {
    notes.push(`confusion matrix: left out for ${target.size} classes; the limit is ${MAX_CONFUSION_CLASSES}`)
  }
  const toCount = (amount: number): number =>
    Math.min(Math.round(amount / meanWeight), Number.MAX_SAFE_INTEGER)
  const toMetrics = (counts: (typeof classes)[number]): ClassMetrics => {
    const { index, truePositives, falsePositives } = counts
    const support = countLabels(counts)
    const predicted = truePositives + falsePositives
    return {
      index,
      support: toCount(support),
      ...(predicted > 0 && { precision: truePositives / predicted }),
      ...(support > 0 && { recall: truePositives / support }),
    }
  }
  const confusion = Array.from({ length: cells.size === 0 ? 0 : target.size ** 2 }, (_, at) =>
    toCount(cells.get(at) ?? 0),
  )
  return { classes: listed.map(toMetrics), confusion, notes }
}

/**
 * Needs two nodes with a value, and a metric with a direction. Of two middle nodes, the worse is the median. Ties keep
 * the order of `nodes`.
 */
export function computeSpreads(
  nodes: readonly { readonly node: string; readonly metrics: Readonly<Record<string, number>> }[],
  declared: readonly TrainerMetric[] = [],
): NodeSpread[] {
  const names = new Set([...METRIC_NAMES, ...declared.flatMap(({ as, better }) => (better ? [as] : []))])
  const spreads = [...names].flatMap((metric) => {
    const sign = findDirection(metric, declared) === 'Higher' ? 1 : -1
    const ranked = nodes
      .flatMap(({ node, metrics: { [metric]: value } }): NodeValue[] =>
        // A name such as toString finds an inherited function.
        typeof value === 'number' ? [{ node, value }] : [],
      )
      .sort((a, b) => sign * (a.value - b.value))
    if (ranked.length < 2) return []
    return [{ metric, worst: ranked[0], median: ranked[(ranked.length - 1) >> 1], best: ranked.at(-1) }]
  })
  return spreads.slice(0, MAX_SPREADS)
}

export function findAnomalyThreshold(
  histogram: ReadonlyMap<number, number>,
  quantile: number | undefined,
): { anomalyThreshold?: number; notes: string[] } {
  if (quantile === undefined) return { notes: [] }
  const found = findQuantile(histogram, quantile)
  if (!found) return { notes: ['anomaly threshold: no node sent anomaly scores'] }
  const isTooFew = quantile < 1 && found.count < Math.round(1 / (1 - quantile))
  const note = `anomaly threshold: ${found.count} held-out samples are too few for the quantile ${quantile}, so expect more false alarms; raise evaluation.holdoutFraction`
  return { anomalyThreshold: found.value, notes: isTooFew ? [note] : [] }
}
