// A baseline holds the counts that a node reported for a version before a retry. Gates subtract the baseline,
// because agents reset their counts only when the new attempt arrives. Pure.
import * as z from 'zod'
import type { Count } from './confidence-interval.ts'

const MetricCount = z.object({ metric: z.string(), bad: z.number(), total: z.number() })
export type MetricCount = z.infer<typeof MetricCount>

export const Baselines = z.array(z.object({ node: z.string(), counts: z.array(MetricCount) }))
export type Baselines = z.infer<typeof Baselines>

/** Whether the count continues from the baseline. A lower count means that the agent has reset its counters. */
function isContinued(count: Count, baseline: Count): boolean {
  return count.bad >= baseline.bad && count.total - count.bad >= baseline.total - baseline.bad
}

export function subtractBaseline(count: Count | undefined, baseline: Count | undefined): Count | undefined {
  if (!count || !baseline || !isContinued(count, baseline)) return count
  return { bad: count.bad - baseline.bad, total: count.total - baseline.total }
}

/**
 * Drops a node's baseline if its counts were reset. Adds baselines for the `joining` nodes, which are about to get the
 * version. `countsOn` returns undefined for a node that has not reported to this process.
 */
export function updateBaselines(
  before: Baselines,
  joining: readonly string[],
  countsOn: (node: string) => readonly MetricCount[] | undefined,
): Baselines {
  const isJoining = new Set(joining)
  const kept = before
    .filter(({ node }) => !isJoining.has(node))
    .map(({ node, counts }) => {
      const current = countsOn(node)
      const isValid = (baseline: MetricCount): boolean =>
        current?.some((count) => count.metric === baseline.metric && isContinued(count, baseline)) ?? true
      return { node, counts: counts.filter(isValid) }
    })
  const added = joining.map((node) => ({ node, counts: [...(countsOn(node) ?? [])] }))
  return [...kept, ...added].filter(({ counts }) => counts.length > 0)
}
