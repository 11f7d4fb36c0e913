// Checks a round against link.bytesPerDay. Pure. The hub counts each node's bytes of the last 24 hours, for all
// campaigns together.
import type { SkippedRounds } from '#crds/estimate/bytes.ts'
import { formatSize } from '#crds/estimate/format.ts'
import { estimateRound } from '#crds/estimate/round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { UsedBytes } from '#federation/wire/generated/tributary.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import type { Candidate } from '../participants/participants.ts'
import type { Observation } from '../types.ts'
import { findFacts } from './facts.ts'
import { countSkipped, perLink } from './round-cost.ts'

interface UsedAllowance {
  reason: 'DataAllowanceUsed'
  message: string
  /** Infinity if a round never fits. */
  untilMs: number
}

const estimate = perLink((input) => {
  const sizes = new Map<SkippedRounds, number>()
  const getBytes = (skipped: SkippedRounds): number =>
    sizes.getOrInsertComputed(skipped, () => estimateRound(input, skipped).bytes)
  return { allowance: input.link.bytesPerDay, getBytes }
})

export function checkAllowance(observed: Observation, { node, link }: Candidate): UsedAllowance | undefined {
  if (!link || !observed.campaign.spec.modelRef) return undefined
  const { allowance, getBytes } = estimate(observed, link)
  if (allowance === undefined) return undefined
  const { usage = [], history } = findFacts(observed, node.name) ?? {}
  const bytes = getBytes(countSkipped(observed, history?.updateRound))
  const reason = 'DataAllowanceUsed'
  if (bytes > allowance) {
    const remedy = getCampaignType(observed.campaign.spec).sumsIntegers
      ? 'grow smaller trees'
      : 'use a smaller codec'
    const message = `a round needs ${formatSize(bytes)}, more than the ${formatSize(allowance)} of link.bytesPerDay; raise it, or ${remedy}`
    return { reason, message, untilMs: Infinity }
  }
  const { now } = observed
  const used = usage.reduce((sum, entry) => sum + (entry.expiresUnixMs > now ? entry.bytes : 0), 0)
  if (used + bytes <= allowance) return undefined
  const untilMs = findExpiry(usage, now, used + bytes - allowance)
  const message = `used ${formatSize(used)} of ${formatSize(allowance)} in the last day for rounds and rollouts, and a round needs ${formatSize(bytes)}; available again at ${formatTimestamp(untilMs)}`
  return { reason, message, untilMs }
}

/** Returns when that many bytes will have expired. */
function findExpiry(usage: readonly UsedBytes[], now: number, bytes: number): number {
  let expired = 0
  for (const entry of usage) {
    if (entry.expiresUnixMs > now) expired += entry.bytes
    if (expired >= bytes) return entry.expiresUnixMs
  }
  return now
}
