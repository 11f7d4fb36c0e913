// Sums up whether enough nodes are left for a round and, if not, whether waiting helps. Pure.
import { campaignProblem, type Problem, type Reason } from '#crds/problems/problems.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import { memoize } from '#util/memoize.ts'
import { formatList } from '#util/text/shorten.ts'
import { getOperatorType } from '../campaign-types/index.ts'
import { getPool, getUsableNodes } from '../participants/pool.ts'
import type { Observation } from '../types.ts'
import { assessNodes, type Exclusion, isPermanent } from './exclusions.ts'
import { findFacts } from './facts.ts'
import { describeShortWindow, findNextOpening, findStart } from './windows.ts'
import { listReviews } from '../participants/sites.ts'
import { getRoundQuorum } from '../settings.ts'
import { getGroupSize } from '#crds/federated-round/quorum.ts'
import { getTrees } from '#crds/federated-round/spec-access.ts'

export interface Shortage extends Problem {
  /** The earliest start, if it is known. */
  nextStart?: number
}

export interface NodeCount {
  message: string
  details: Problem['details']
  /** Undefined if there are enough nodes. */
  shortage: Shortage | undefined
}

type Excluded = readonly [node: string, exclusion: Exclusion]

/** By the reason of the nodes that are excluded for good. The most frequent one is reported, or the first of equals. */
const PERMANENT_SHORTAGES = {
  TooSlow: 'TooSlow',
  DataAllowanceUsed: 'DataAllowanceTooSmall',
  TooManyRefusals: 'TooManyRefusals',
  SiteRefused: 'SiteRefused',
  ReleaseTooOld: 'ReleaseTooOld',
} as const

/** Checks whether enough nodes can train. Nodes in `kept` always count toward the quorum. */
export function countNodes(observed: Observation, kept: readonly string[] = []): NodeCount {
  const { spec } = observed.campaign
  const minUpdates = getRoundQuorum(observed)
  const usable = getUsableNodes(observed)
  const extra = new Set(kept)
  const excluded = [...assessNodes(observed).excluded].filter(([node]) => !extra.has(node))
  for (const { node } of usable) extra.delete(node.name)
  const able = usable.length - excluded.length
  const { verb } = getOperatorType(spec)
  const message = [
    `${able} of ${getPool(observed).length} matching nodes can ${verb}, a round needs ${minUpdates}`,
    ...listNotes(observed, excluded),
  ].join('; ')
  const missing = minUpdates - able - extra.size
  const details = { matchingNodes: getPool(observed).length, requiredUpdates: minUpdates }
  const shortage = missing > 0 ? { ...explain(observed, excluded, missing, message), details } : undefined
  return { message, details, shortage }
}

/** Like the shortage of `countNodes`, but outside the windows the campaign waits whatever the nodes' state. */
export function findShortage(observed: Observation, kept: readonly string[]): Shortage | undefined {
  const { shortage, message, details } = countNodes(observed, kept)
  const opening = findNextOpening(observed)
  if (opening === undefined || (shortage && outlastsWait(observed, shortage)))
    return shortage ?? awaitReviews(observed, message)
  const nextStart = shortage?.nextStart ?? opening
  return { ...campaignProblem('OutsideWindow', formatTimestamp(nextStart), message), details, nextStart }
}

function awaitReviews(observed: Observation, message: string): Shortage | undefined {
  const reviews = listReviews(observed)
  if (reviews.length === 0) return undefined
  const nextStart = reviews.reduce((last, { untilMs }) => Math.max(last, untilMs), 0)
  return {
    ...campaignProblem(
      'AwaitingApproval',
      formatList(
        reviews.map(({ name }) => name),
        3,
      ),
      message,
    ),
    nextStart,
  }
}

/** Nodes may be switched off until the window opens, but they will be no more, and their links no better. */
function outlastsWait(observed: Observation, { reason }: Shortage): boolean {
  if (Object.values<Reason>(PERMANENT_SHORTAGES).includes(reason)) return true
  return getPool(observed).length < getRoundQuorum(observed)
}

function explain(observed: Observation, excluded: Excluded[], missing: number, message: string): Shortage {
  if (excluded.length < missing) return { reason: 'NotEnoughNodes', message }
  const permanent = excluded.filter(([, exclusion]) => isPermanent(exclusion))
  if (excluded.length - permanent.length < missing) return explainPermanent(permanent, message)
  const times = excluded.map(([, { untilMs = Infinity }]) => untilMs)
  const enoughAt = Float64Array.from(times).sort()[missing - 1] ?? Infinity
  if (enoughAt === Infinity) {
    const sites = excluded.flatMap(([node, { reason }]) => (reason === 'AwaitingApproval' ? node : []))
    return sites.length > 0
      ? campaignProblem('AwaitingApproval', formatList(sites, 3), message)
      : campaignProblem('LowCharge', message)
  }
  const nextStart = findStart(observed, enoughAt)
  return { ...campaignProblem('DataAllowanceUsed', formatTimestamp(nextStart), message), nextStart }
}

function explainPermanent(permanent: Excluded[], message: string): Shortage {
  const counts = countByReason(permanent)
  const [cause, shortage] = Object.entries(PERMANENT_SHORTAGES).reduce((most, entry) =>
    (counts[entry[0]] ?? 0) > (counts[most[0]] ?? 0) ? entry : most,
  )
  const [node, example] = permanent.find(([, { reason }]) => reason === cause) ?? []
  return { reason: shortage, message: `${message}; ${node ?? ''}: ${example?.message ?? ''}` }
}

export function countByReason(exclusions: Iterable<Excluded>): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const [, { reason }] of exclusions) counts[reason] = (counts[reason] ?? 0) + 1
  return counts
}

function listNotes(observed: Observation, excluded: Excluded[]): string[] {
  const counts = Object.entries(countByReason(excluded)).map(([reason, count]) => `${count} ${reason}`)
  const { length: recalled } = assessNodes(observed).recalled
  const unknown = countUnknownCharge(observed)
  return [
    counts.length > 0 && `not asked: ${counts.sort().join(', ')}`,
    recalled > 0 && `${recalled} that missed the deadline are asked again, because the quorum needs them`,
    unknown > 0 && `minCharge does not apply to ${unknown} that report no battery charge`,
    describeShortWindow(observed),
    describeMasks(observed),
  ].filter((note) => typeof note === 'string')
}

/** No quorum can be lower than a group. */
function describeMasks(observed: Observation): string | undefined {
  const { spec } = observed.campaign
  const size = getGroupSize(spec) ?? 0
  const { length } = getPool(observed)
  if (length === 0 || length >= size) return undefined
  const remedy = getTrees(spec) ? ', or create the campaign with trainer.trees.histograms Plain' : ''
  return `masks need a group of ${size}: add nodes${remedy}`
}

const countUnknownCharge = memoize((observed: Observation): number => {
  if (observed.campaign.spec.participants.minCharge === undefined) return 0
  return getUsableNodes(observed).filter(({ node }) => {
    const power = findFacts(observed, node.name)?.power
    return !power?.onMains && power?.chargePercent === undefined
  }).length
})
