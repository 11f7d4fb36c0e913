// Reads label values and times from statuses. Pure.
import { findCondition, type HasConditions } from '#crds/common/find-condition.ts'

const MAX_REASONS = 3
/** Nodes choose the reasons that they report. This pattern admits neither a node's name nor free text. */
const REASON = /^[A-Z][A-Za-z]{0,63}$/

/** The empty string if the operator has not written a status yet. */
export function getReadyReason(object: HasConditions): string {
  return findCondition(object, 'Ready')?.reason ?? ''
}

export function toUnixSeconds(time: string | undefined): number {
  return time === undefined ? 0 : Date.parse(time) / 1000
}

export type ReasonCount = readonly [reason: string, count: number]

/** Adds up the counts of each reason, and returns the largest. */
export function findTopReasons(counts: readonly ReasonCount[]): ReasonCount[] {
  const totals = new Map<string, number>()
  for (const [reported, count] of counts) {
    const reason = REASON.test(reported) ? reported : 'Other'
    totals.set(reason, (totals.get(reason) ?? 0) + count)
  }
  return [...totals].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1)).slice(0, MAX_REASONS)
}
