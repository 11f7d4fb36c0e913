// Whether a version answers well enough, from what the nodes of a step have counted. Pure. Every gate is a share of bad answers: failed,
// slower than the limit, unlike the version before, or wrong.
import { ERROR, intervalOf, isAbove, together, type Count, type Interval } from './share.ts'

export type GateVerdict = 'Passed' | 'Failed' | 'Undecided'

export interface Gate {
  readonly metric: string
  /** The share of answers that may be bad; absent: compared with the version before. */
  readonly atMost?: number | undefined
  /** By how much the share may be higher than with the version before. */
  readonly worseByAtMost?: number | undefined
  /** Slower answers are bad. */
  readonly limitSeconds?: number | undefined
}

/** What one node has counted of one metric. */
export interface NodeCounts {
  readonly node: string
  readonly candidate: Count | undefined
  readonly before: Count | undefined
}

export interface Judgement {
  readonly verdict: GateVerdict
  /** Of the candidate's bad answers. */
  readonly share: Interval
  /** All answers that were counted. */
  readonly total: number
  readonly bad: number
  /** Nodes on which the candidate alone is bad. */
  readonly failedNodes: readonly string[]
}

/**
 * @param nodes of the step that are connected
 * @param others nodes that have the version before, for the comparison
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

/** Two intervals, each of which may miss half as often. */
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

/** So many nodes are looked at that one may seem bad by chance: each is given less room for error. */
function failedNodes(limit: number, nodes: readonly NodeCounts[]): string[] {
  const error = ERROR / Math.max(1, nodes.length)
  const isBad = (count: Count | undefined): boolean => count !== undefined && isAbove(count, limit, error)
  return nodes.filter(({ candidate, before }) => isBad(candidate) && !isBad(before)).map(({ node }) => node)
}
