// Decides which of the usable nodes are not asked in the next round, and why. Pure.
import type { Cause } from '#crds/problems/nodes/observed.ts'
import { describeRejections } from '#federation/wire/reports/rejections.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import { memoize } from '#util/memoize.ts'
import type { Candidate } from '../participants/participants.ts'
import { getUsableNodes } from '../participants/pool.ts'
import { findCompletion, findLastDoneRound, findOpenRound, listCarriedNodes } from '../progress.ts'
import type { Observation } from '../types.ts'
import { checkAllowance } from './allowance.ts'
import { findFacts, needsFacts } from './facts.ts'
import { checkSpeed, type Slowness } from './node-time.ts'
import { lacksSizes } from './round-cost.ts'
import { findNextOpening } from './windows.ts'
import { checkConsent } from '../participants/sites.ts'
import { getRoundQuorum } from '../settings.ts'

export interface Exclusion extends Cause {
  reason:
    | 'TooSlow'
    | 'DataAllowanceUsed'
    | 'LowCharge'
    | 'OutsideWindow'
    | 'TooManyRefusals'
    | 'AwaitingApproval'
    | 'ReleaseTooOld'
    | 'SiteRefused'
  /** When it ends by itself: Infinity if never, undefined if unknown. */
  untilMs?: number
}

export interface Assessment {
  /** The nodes that may be drawn, sorted by name. */
  eligible: readonly Candidate[]
  /** Nodes that were too slow in the past. They are asked because the quorum needs them. */
  recalled: readonly Candidate[]
  /** Nodes that are excluded for their measured times alone, and so may be probed. */
  slow: readonly Candidate[]
  excluded: ReadonlyMap<string, Exclusion>
}

interface Verdict {
  node: Candidate
  slowness: Slowness | undefined
  hold: Exclusion | undefined
}

export const isPermanent = (exclusion: Exclusion | undefined): boolean => exclusion?.untilMs === Infinity

/** Ignores the windows, which concern all nodes alike. */
export const assessNodes = memoize((observed: Observation): Assessment => {
  const usable = getUsableNodes(observed)
  if (!needsFacts(observed)) return assessConsent(observed, usable)
  const verdicts = usable.map((node) => judge(observed, node))
  const recalls = needsSlowNodes(observed, verdicts)
  const groups = { eligible: [] as Candidate[], recalled: [] as Candidate[], slow: [] as Candidate[] }
  const excluded = new Map<string, Exclusion>()
  for (const { node, slowness, hold } of verdicts) {
    const tooSlow = toTooSlow(slowness, recalls)
    const exclusion = isPermanent(hold) ? hold : (tooSlow ?? hold)
    if (exclusion) excluded.set(node.node.name, exclusion)
    if (!hold && slowness?.linkSuffices !== false) groups[chooseGroup(tooSlow, slowness)].push(node)
  }
  return { ...groups, excluded }
})

function assessConsent({ campaign }: Observation, usable: readonly Candidate[]): Assessment {
  const excluded = new Map<string, Exclusion>()
  for (const { node } of usable) {
    const exclusion = checkConsent(campaign, node)
    if (exclusion) excluded.set(node.name, exclusion)
  }
  const eligible = excluded.size === 0 ? usable : usable.filter(({ node }) => !excluded.has(node.name))
  return { eligible, recalled: [], slow: [], excluded }
}

function toTooSlow(slowness: Slowness | undefined, recalls: boolean): Exclusion | undefined {
  if (!slowness || (recalls && slowness.linkSuffices)) return undefined
  return { reason: 'TooSlow', message: slowness.message, untilMs: Infinity }
}

function chooseGroup(tooSlow: Exclusion | undefined, slowness: Slowness | undefined) {
  if (tooSlow) return 'slow'
  return slowness ? 'recalled' : 'eligible'
}

function judge(observed: Observation, node: Candidate): Verdict {
  const refusals = checkConsent(observed.campaign, node.node) ?? checkRefusals(observed, node)
  if (refusals) return { node, slowness: undefined, hold: refusals }
  if (lacksSizes(observed)) return { node, slowness: undefined, hold: checkCharge(observed, node) }
  const allowance = checkAllowance(observed, node)
  const hold = isPermanent(allowance) ? allowance : (checkCharge(observed, node) ?? allowance)
  return { node, slowness: checkSpeed(observed, node), hold }
}

/** Without rounds there are no probes, so one outage would otherwise exclude its nodes for ever. */
function needsSlowNodes(observed: Observation, verdicts: readonly Verdict[]): boolean {
  const others = new Set(listCarriedNodes(observed))
  const minUpdates = getRoundQuorum(observed)
  for (const { node, slowness, hold } of verdicts) {
    if (!slowness && !isPermanent(hold) && hold?.reason !== 'AwaitingApproval') others.add(node.node.name)
    if (others.size >= minUpdates) return false
  }
  return true
}

function checkCharge(observed: Observation, { node }: Candidate): Exclusion | undefined {
  const { minCharge } = observed.campaign.spec.participants
  const { onMains, chargePercent } = findFacts(observed, node.name)?.power ?? {}
  if (minCharge === undefined || onMains || chargePercent === undefined) return undefined
  if (chargePercent >= Number.parseInt(minCharge, 10)) return undefined
  return { reason: 'LowCharge', message: `the battery is at ${chargePercent}%, minCharge is ${minCharge}` }
}

/** Why each usable node is not asked. A running round ignores the windows, and what its own nodes have used up. */
export const listExclusions = memoize((observed: Observation): ReadonlyMap<string, Exclusion> => {
  const { eligible, recalled, excluded } = assessNodes(observed)
  const open = findOpenRound(observed)
  if (open && excluded.size > 0) {
    const working = new Set(open.participants)
    const isShown = (node: string, { reason }: Exclusion): boolean =>
      (reason !== 'DataAllowanceUsed' && reason !== 'LowCharge') || !working.has(node)
    return new Map([...excluded].filter(([node, exclusion]) => isShown(node, exclusion)))
  }
  const untilMs = isBetweenRounds(observed) ? findNextOpening(observed) : undefined
  if (untilMs === undefined) return excluded
  const message = `the next window opens at ${formatTimestamp(untilMs)}`
  const outside: Exclusion = { reason: 'OutsideWindow', message, untilMs }
  return new Map([
    ...excluded,
    ...[...eligible, ...recalled].map(({ node }) => [node.name, outside] as const),
  ])
})

function isBetweenRounds(observed: Observation): boolean {
  const done = findLastDoneRound(observed)
  return (
    !observed.campaign.spec.suspend && !findOpenRound(observed) && !(done && findCompletion(observed, done))
  )
}

/** The hub only counts, so a changed participants.maxRefusals also applies to earlier rejections. */
function checkRefusals(observed: Observation, { node }: Candidate): Exclusion | undefined {
  const { maxRefusals, readmit } = observed.campaign.spec.participants
  const rejections = findFacts(observed, node.name)?.rejections
  if (maxRefusals === undefined || !rejections) return undefined
  const forgiven = readmit?.find((entry) => entry.node === node.name)?.refusals ?? 0
  if (rejections.count - forgiven < maxRefusals) return undefined
  const limit = `maxRefusals is ${maxRefusals}${forgiven > 0 ? `, beyond the ${forgiven} in readmit` : ''}`
  return {
    reason: 'TooManyRefusals',
    message: `${limit}; ${describeRejections(rejections)}`,
    untilMs: Infinity,
  }
}
