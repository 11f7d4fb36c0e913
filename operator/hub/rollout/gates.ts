// Evaluates a gate from the counts reported by a step's nodes. Every gate limits the rate of bad predictions: failed,
// too slow, different from the stable version's, or wrong. Pure.
import { ERROR, intervalOf, isAbove, together, type Count, type Interval } from './share.ts'

export type GateVerdict = 'Passed' | 'Failed' | 'Undecided'

export interface Gate {
  readonly metric: string
  /** Maximum rate of bad predictions. If absent, the gate compares against the stable version. */
  readonly atMost?: number | undefined
  /** How much the rate may exceed that of the stable version. */
  readonly worseByAtMost?: number | undefined
  /** Predictions slower than this count as bad. */
  readonly limitSeconds?: number | undefined
}

/** One node's counts for one metric, for the candidate and the stable version (`before`). */
export interface NodeCounts {
  readonly node: string
  readonly candidate: Count | undefined
  readonly before: Count | undefined
}

export interface Judgement {
  readonly verdict: GateVerdict
  /** Confidence interval for the candidate's rate of bad predictions. */
  readonly share: Interval
  /** Number of predictions counted. */
  readonly total: number
  readonly bad: number
  /** Nodes on which the candidate exceeds the limit and the stable version did not. */
  readonly failedNodes: readonly string[]
}

/**
 * @param nodes counts from the step's connected nodes
 * @param others stable-version counts from the remaining nodes, for comparison
 */
export function judge(gate: Gate, nodes: readonly NodeCounts[], others: readonly Count[]): Judgement {
  const counted = nodes.flatMap(({ candidate }) => (candidate && candidate.total > 0 ? [candidate] : []))
  const before = [...others, ...nodes.flatMap((node) => node.before ?? [])].filter(({ total }) => total > 0)
  const isEnough = counted.length > 0 && counted.length * 2 >= nodes.length
  const share = intervalOf(together(counted))
  const verdict = gate.atMost === undefined ? comparedWith(gate, counted, before) : within(gate.atMost, share)
  return {
    verdict: verdict === 'Passed' && !isEnough ? 'Undecided' : verdict,
    share,
    total: counted.reduce((sum, { total }) => sum + total, 0),
    bad: counted.reduce((sum, { bad }) => sum + bad, 0),
    failedNodes: failedNodes(limitOf(gate, before), nodes),
  }
}

function within(limit: number, { low, high }: Interval): GateVerdict {
  return low > limit ? 'Failed' : high <= limit ? 'Passed' : 'Undecided'
}

/** Compares two confidence intervals, each with half of the error probability. */
function comparedWith(
  { worseByAtMost = 0 }: Gate,
  counted: readonly Count[],
  before: readonly Count[],
): GateVerdict {
  const now = intervalOf(together(counted), ERROR / 2)
  const then = intervalOf(together(before), ERROR / 2)
  if (now.low - then.high > worseByAtMost) return 'Failed'
  return now.high - then.low <= worseByAtMost ? 'Passed' : 'Undecided'
}

function limitOf({ atMost, worseByAtMost = 0 }: Gate, before: readonly Count[]): number {
  return atMost ?? intervalOf(together(before), ERROR / 2).high + worseByAtMost
}

/** Tests each node separately, with a Bonferroni correction so that large steps do not fail nodes by chance. */
function failedNodes(limit: number, nodes: readonly NodeCounts[]): string[] {
  const error = ERROR / Math.max(1, nodes.length)
  const isBad = (count: Count | undefined): boolean => count !== undefined && isAbove(count, limit, error)
  return nodes.filter(({ candidate, before }) => isBad(candidate) && !isBad(before)).map(({ node }) => node)
}
