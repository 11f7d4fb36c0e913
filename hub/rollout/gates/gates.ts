// Evaluates a gate from the counts that a step's nodes report. Every gate limits the rate of bad predictions. A
// prediction is bad if it fails, is too slow, is wrong, or disagrees with the stable version. Pure.
import { sumBy } from '#util/sum.ts'
import {
  ALPHA,
  computeInterval,
  isAbove,
  poolCounts,
  type Count,
  type Interval,
} from './confidence-interval.ts'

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

/** One node's counts for a single metric. `before` has the counts of the stable version. */
export interface NodeCounts {
  readonly node: string
  readonly candidate: Count | undefined
  readonly before: Count | undefined
}

export interface GateResult {
  readonly verdict: GateVerdict
  /** Confidence interval for the candidate's rate of bad predictions. */
  readonly share: Interval
  readonly total: number
  readonly bad: number
  /** Nodes on which the candidate exceeds the limit and the stable version did not. */
  readonly failedNodes: readonly string[]
}

/** `nodes`: counts of the step's connected nodes. `others`: stable-version counts of the remaining nodes. */
export function evaluateGate(gate: Gate, nodes: readonly NodeCounts[], others: readonly Count[]): GateResult {
  const counted = nodes.flatMap(({ candidate }) => (candidate && candidate.total > 0 ? [candidate] : []))
  const before = [...others, ...nodes.flatMap((node) => node.before ?? [])].filter(({ total }) => total > 0)
  const isEnough = counted.length > 0 && counted.length * 2 >= nodes.length
  const share = computeInterval(poolCounts(counted))
  const verdict =
    gate.atMost === undefined
      ? checkRelativeLimit(gate, counted, before)
      : checkAbsoluteLimit(gate.atMost, share)
  return {
    verdict: verdict === 'Passed' && !isEnough ? 'Undecided' : verdict,
    share,
    total: sumBy(counted, ({ total }) => total),
    bad: sumBy(counted, ({ bad }) => bad),
    failedNodes: findFailedNodes(getLimit(gate, before), nodes),
  }
}

function checkAbsoluteLimit(limit: number, { low, high }: Interval): GateVerdict {
  return low > limit ? 'Failed' : high <= limit ? 'Passed' : 'Undecided'
}

/** Compares two confidence intervals. Each interval uses half of the allowed error probability. */
function checkRelativeLimit(
  { worseByAtMost = 0 }: Gate,
  counted: readonly Count[],
  before: readonly Count[],
): GateVerdict {
  const now = computeInterval(poolCounts(counted), ALPHA / 2)
  const then = computeInterval(poolCounts(before), ALPHA / 2)
  if (now.low - then.high > worseByAtMost) return 'Failed'
  return now.high - then.low <= worseByAtMost ? 'Passed' : 'Undecided'
}

function getLimit({ atMost, worseByAtMost = 0 }: Gate, before: readonly Count[]): number {
  return atMost ?? computeInterval(poolCounts(before), ALPHA / 2).high + worseByAtMost
}

/** Tests each node separately. A Bonferroni correction keeps nodes in large steps from failing by chance. */
function findFailedNodes(limit: number, nodes: readonly NodeCounts[]): string[] {
  const error = ALPHA / Math.max(1, nodes.length)
  const isBad = (count: Count | undefined): boolean => count !== undefined && isAbove(count, limit, error)
  return nodes.filter(({ candidate, before }) => isBad(candidate) && !isBad(before)).map(({ node }) => node)
}
