// The time that a node needs for a round: estimated from its link, then the median of its last measured times. Pure.
import { estimateBytes } from '#crds/estimate/bytes.ts'
import { explainTooSlow } from '#crds/estimate/explain.ts'
import { estimateRound } from '#crds/estimate/round.ts'
import { getZoneDeadline, getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { memoize } from '#util/memoize.ts'
import { formatDeadline, formatSeconds } from '#util/text/duration.ts'
import type { Candidate } from '../participants/participants.ts'
import type { Observation } from '../types.ts'
import { findFacts } from './facts.ts'
import { countSkipped, getPayload, perLink } from './round-cost.ts'

export interface Slowness {
  message: string
  /** The link could make the deadline, as declared or in a recent round, so the delay may have been temporary. */
  linkSuffices: boolean
}

/** A node without measured times has not delivered yet, so it needs the downloads of a first round. */
const estimate = perLink((input) => {
  const explanations = new Map<number, string | undefined>()
  return {
    input,
    seconds: estimateRound(input, 'First').seconds,
    explain: (deadline: number): string | undefined => {
      if (!explanations.has(deadline)) explanations.set(deadline, explainTooSlow(input, deadline))
      return explanations.get(deadline)
    },
  }
})

const getZones = memoize(getZoneSettings)

/** A zone closes before the round does. */
export function getDeadlineSeconds({ campaign: { spec } }: Observation, { node }: Candidate): number {
  const zones = getZones(spec.hierarchy)
  const { deadlineSeconds } = spec.completion
  return zones && !node.site && node.labels[zones.nodeLabel]
    ? getZoneDeadline(zones, deadlineSeconds)
    : deadlineSeconds
}

/** Undefined for a node without a declared link that has not been asked yet. */
export function getExpectedSeconds(observed: Observation, { node, link }: Candidate): number | undefined {
  const { seconds = [], cutOffSeconds = 0 } = findFacts(observed, node.name)?.history ?? {}
  const typical = getMedian(seconds) ?? (link && estimate(observed, link).seconds)
  return cutOffSeconds > (typical ?? 0) ? cutOffSeconds : typical
}

/**
 * The time that a slow node needs if it has recovered: that of the others, or its own last good one. It must first
 * catch up on the rounds that it sat out, which takes longer in proportion to the bytes.
 */
export function getReturnSeconds(observed: Observation, candidate: Candidate, usualSeconds: number): number {
  const { seconds = [], updateRound } = findFacts(observed, candidate.node.name)?.history ?? {}
  const deadline = getDeadlineSeconds(observed, candidate)
  const warmSeconds = Math.max(usualSeconds, seconds.findLast((time) => time < deadline) ?? 0)
  const skipped = countSkipped(observed, updateRound)
  // The estimate has no training time, so the usual round stands in for that.
  if (candidate.link) {
    const { input } = estimate(observed, candidate.link)
    const cold = estimateRound(input, skipped).seconds
    const warm = estimateRound(input, 0).seconds
    return Math.max(cold + usualSeconds, warmSeconds + cold - warm)
  }
  const { model, encoding } = getPayload(observed)
  const cold = estimateBytes(model, encoding, skipped)
  const warm = estimateBytes(model, encoding, 0)
  return warmSeconds * Math.max(1, (cold.downBytes + cold.upBytes) / (warm.downBytes + warm.upBytes || 1))
}

/** Undefined if the node can make the deadline, or if the campaign asks slow nodes too. */
export function checkSpeed(observed: Observation, candidate: Candidate): Slowness | undefined {
  if (!observed.campaign.spec.participants.selection) return undefined
  const deadline = getDeadlineSeconds(observed, candidate)
  const declared = candidate.link && estimate(observed, candidate.link).explain(deadline)
  const { seconds = [] } = findFacts(observed, candidate.node.name)?.history ?? {}
  const median = getMedian(seconds)
  if (median !== undefined && median < deadline) return undefined
  if (declared !== undefined && seconds.every((time) => time >= deadline))
    return { message: declared, linkSuffices: false }
  if (median === undefined) return undefined
  const rounds = seconds.length === 1 ? 'its last round' : `the median of its last ${seconds.length} rounds`
  const message = `${rounds} took at least ${formatSeconds(median)}, the deadline is ${formatDeadline(deadline)}`
  return { message, linkSuffices: true }
}

/** Of at most three values. Sorting them for each of 10,000 nodes would take longer than the draw. */
function getMedian([a, b, c]: readonly number[]): number | undefined {
  if (a === undefined || b === undefined) return a
  return c === undefined ? (a + b) / 2 : Math.max(Math.min(a, b), Math.min(Math.max(a, b), c))
}
