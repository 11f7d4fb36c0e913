// Finds the nodes whose loss would decide a pooled comparison alone, as one error code among their samples does. Pure.

export interface NodeLosses {
  readonly node: string
  readonly base: number | undefined
  readonly result: number | undefined
}

const MAX_RATIO = 100
/** Near-perfect losses differ by any ratio. No sound cross-entropy, and no sound error of scaled labels, exceeds this. */
const MIN_LOSS = 5

/** The upper median is the measure, so that these are fewer than half of the nodes. */
export function listExtremeNodes(losses: readonly NodeLosses[], side: 'base' | 'result'): string[] {
  const sorted = Float64Array.from(losses.flatMap((each) => each[side] ?? [])).sort()
  const limit = Math.max(MIN_LOSS, MAX_RATIO * (sorted[sorted.length >> 1] ?? Infinity))
  return losses.flatMap((each) => ((each[side] ?? 0) > limit ? each.node : []))
}
