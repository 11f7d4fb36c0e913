// Checks a round against link.bytesPerDay. Pure. The hub counts each node's bytes of the last 24 hours, for all
// campaigns together.
import { formatSize } from '#crds/estimate/format.ts'
import { estimateRound } from '#crds/estimate/round.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import type { Candidate } from '../participants/participants.ts'
import { findLastDoneRound } from '../progress.ts'
import type { Observation } from '../types.ts'
import { findFacts } from './facts.ts'
import { perLink } from './round-cost.ts'

interface UsedAllowance {
  reason: 'DataAllowanceUsed'
  message: string
  /** Infinity if a round never fits. */
  untilMs: number
}

const getInput = perLink((input) => input)

export function checkAllowance(observed: Observation, { node, link }: Candidate): UsedAllowance | undefined {
  const input = link && observed.campaign.spec.modelRef && getInput(observed, link)
  const allowance = input?.link.bytesPerDay
  if (!input || allowance === undefined) return undefined
  const { usage = [], history } = findFacts(observed, node.name) ?? {}
  const { bytes } = estimateRound(input, countSkipped(observed, history?.updateRound))
  const reason = 'DataAllowanceUsed'
  if (bytes > allowance) {
    const message = `a round needs ${formatSize(bytes)}, more than the ${formatSize(allowance)} of link.bytesPerDay; raise it, or use a smaller codec`
    return { reason, message, untilMs: Infinity }
  }
  const counted = usage.filter(({ expiresUnixMs }) => expiresUnixMs > observed.now)
  const used = counted.reduce((sum, entry) => sum + entry.bytes, 0)
  if (used + bytes <= allowance) return undefined
  let excess = used + bytes - allowance
  const untilMs = counted.find((entry) => (excess -= entry.bytes) <= 0)?.expiresUnixMs ?? observed.now
  const message = `used ${formatSize(used)} of ${formatSize(allowance)} in the last day, and a round needs ${formatSize(bytes)}; available again at ${formatTimestamp(untilMs)}`
  return { reason, message, untilMs }
}

function countSkipped(observed: Observation, updateRound = 0): number | 'First' {
  return updateRound === 0 ? 'First' : Math.max(0, (findLastDoneRound(observed)?.round ?? 0) - updateRound)
}
