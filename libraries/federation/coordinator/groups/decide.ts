// Decides the next step of a round's groups under secure aggregation, as a pure function of their records and the time.
//
//   ready nodes ─▶ Sharing ─▶ Sending ─▶ Unmasking ─▶ Summed, Rejected or NotOpened
//        ▲            │          │
//        └─────── Dissolved ◀────┘
//
// Unmasking cannot be undone, and its members can join no other group. If it began too early, the remaining nodes might
// be too few for a group and the round would stay below its quorum for good. So groups form only if they can reach the
// quorum, are dissolved once they cannot, and unmask only when those that can do so now have enough updates.
import { sum } from '#util/sum.ts'

export interface MemberFacts {
  readonly node: string
  /** The hub has the member's response to the group's current step. */
  readonly hasResponded: boolean
  readonly hasFailed: boolean
  readonly isConnected: boolean
  readonly lastSeenMs: number
  /** The time from which a disconnected member counts as offline. Set only if the plan has `offlineSeconds`. */
  readonly offlineMs?: number
  /** When bytes of its masked update last arrived; 0 if none have. */
  readonly receivedMs: number
}

export interface GroupFacts {
  readonly id: string
  readonly state: 'Sharing' | 'Sending'
  readonly threshold: number
  /** When the current step began. */
  readonly sinceMs: number
  readonly members: readonly MemberFacts[]
}

/** A node that may yet offer keys. */
export interface AwaitedNode {
  /** Set if it has trained already: when its last group ended or went on without it. */
  readonly releasedMs?: number | undefined
  /** The time at which the round stops waiting for the node. Set if it is disconnected or in `RoundFacts.probes`. */
  readonly untilMs?: number | undefined
}

export interface MaskingFacts {
  readonly minMembers: number
  readonly maxMembers: number
  /** Whether the same nodes form the same groups in every round, whatever their order of arrival. */
  readonly keepsGroups?: boolean
  readonly minimumUpdates: number
  readonly enoughUpdates?: number | undefined
  /** Updates in groups that are summed or unmasking. */
  readonly secured: number
  /** The groups that may still be dissolved. */
  readonly groups: readonly GroupFacts[]
  /** Connected nodes that have offered keys, in order of arrival. */
  readonly ready: readonly { readonly node: string; readonly sinceMs: number }[]
  readonly awaited: readonly AwaitedNode[]
  /** The total time of an attempt. */
  readonly attemptMs: number
  readonly deadlineMs: number
  /** Since when the hub has been able to take responses. No node is blamed for the time before. */
  readonly availableMs: number
  /** How long a disconnected node may take to return. */
  readonly graceMs: number
}

export type MaskingDecision =
  | { readonly act: 'wait'; readonly wakeAtMs: number }
  | { readonly act: 'form'; readonly groups: readonly (readonly string[])[] }
  | { readonly act: 'send' | 'unmask'; readonly id: string; readonly nodes: readonly string[] }
  /** `stalled`: the members that were connected, but did not respond in time. */
  | { readonly act: 'dissolve'; readonly id: string; readonly stalled: readonly string[] }

/** Shares are a few kilobytes, so a long attempt is no reason to wait longer for them. */
const MAX_SHARING_MS = 60_000

interface Outlook {
  readonly group: GroupFacts
  /** Members that have not responded, but still have time. */
  readonly pending: number
  /** The members that the next step would have. */
  readonly next: readonly string[]
  /** Whether enough of them are there to take that step. */
  readonly canAdvance: boolean
  /** The updates that the group may still yield. */
  readonly possible: number
  readonly stalled: readonly string[]
  readonly wakeAtMs: number
}

export function decideMasking(facts: MaskingFacts, nowMs: number): MaskingDecision {
  const outlooks = facts.groups.map((group) => getOutlook(facts, group, nowMs))
  const possible = facts.secured + sum(outlooks.map((outlook) => outlook.possible))
  const doomed = outlooks.find((outlook) => outlook.possible === 0 || possible < facts.minimumUpdates)
  if (doomed) return { act: 'dissolve', id: doomed.group.id, stalled: doomed.stalled }
  const due = outlooks.filter(
    ({ group, pending, canAdvance }) => canAdvance && (pending === 0 || nowMs >= getLastCallMs(facts, group)),
  )
  // A group that still waits for a member may yet be dissolved, so no other unmasks on the strength of it.
  const sending = due.filter(({ group }) => group.state === 'Sending')
  const stored = facts.secured + sum(sending.map(({ next }) => next.length))
  for (const { group, pending, next } of due) {
    const isSharing = group.state === 'Sharing'
    if ((isSharing ? possible - pending : stored) >= facts.minimumUpdates)
      return { act: isSharing ? 'send' : 'unmask', id: group.id, nodes: next }
  }
  const formsAtMs = getFormingTime(facts, possible)
  if (nowMs >= formsAtMs) {
    const nodes = facts.ready.map(({ node }) => node)
    const seated = nodes.slice(0, countSeats(nodes.length, facts))
    return { act: 'form', groups: partition(facts.keepsGroups ? seated.sort() : seated, facts) }
  }
  const times = outlooks.map(({ wakeAtMs }) => wakeAtMs)
  return { act: 'wait', wakeAtMs: times.reduce((a, b) => Math.min(a, b), formsAtMs) }
}

function getOutlook(facts: MaskingFacts, group: GroupFacts, nowMs: number): Outlook {
  const members = group.members.map((member) => ({ ...member, goneMs: getGoneMs(facts, group, member) }))
  const present = members.filter(({ goneMs }) => goneMs > nowMs)
  const pending = present.filter(({ hasResponded }) => !hasResponded).length
  // A masked update counts even if its node has left, but the node cannot help to unmask.
  const next = (group.state === 'Sharing' ? present : members).filter(({ hasResponded }) => hasResponded)
  const helpers = present.filter(({ hasResponded, isConnected }) => hasResponded && isConnected)
  const silent = members.filter(({ goneMs, hasFailed }) => goneMs <= nowMs && !hasFailed)
  const times = [...present.map(({ goneMs }) => goneMs), getLastCallMs(facts, group)]
  return {
    group,
    pending,
    next: next.map(({ node }) => node),
    canAdvance: helpers.length >= group.threshold,
    possible: present.length >= group.threshold ? next.length + pending : 0,
    stalled: silent.filter(({ isConnected }) => isConnected).map(({ node }) => node),
    wakeAtMs: Math.min(...times.filter((ms) => ms > nowMs)),
  }
}

/** When the group stops counting on a member. An upload that makes progress may take several attempts. */
function getGoneMs(facts: MaskingFacts, group: GroupFacts, member: MemberFacts): number {
  if (member.hasFailed) return -Infinity
  const activeMs = Math.max(group.sinceMs, facts.availableMs, member.receivedMs)
  const patienceMs = Math.min(facts.attemptMs / 4, group.state === 'Sharing' ? MAX_SHARING_MS : Infinity)
  const returnsMs = member.isConnected ? Infinity : Math.max(activeMs, member.lastSeenMs) + getGraceMs(facts)
  return Math.min(
    member.hasResponded ? Infinity : activeMs + patienceMs,
    returnsMs,
    member.offlineMs ?? Infinity,
  )
}

function getGraceMs({ graceMs, attemptMs }: MaskingFacts): number {
  return Math.min(graceMs, attemptMs / 8)
}

/** From this time on, a group that can do without its slow members does. That leaves time for the remaining steps. */
function getLastCallMs({ deadlineMs, attemptMs }: MaskingFacts, { sinceMs }: GroupFacts): number {
  return deadlineMs - Math.min(attemptMs, deadlineMs - sinceMs) / 4
}

/** @param possible the updates that the existing groups may yield */
function getFormingTime(facts: MaskingFacts, possible: number): number {
  const { ready, minMembers, minimumUpdates, enoughUpdates = Infinity, deadlineMs } = facts
  const needed = Math.max(minMembers, minimumUpdates - possible)
  const last = ready[needed - 1]
  const seats = countSeats(ready.length, facts)
  if (!last || seats < needed || possible >= enoughUpdates) return Infinity
  if (possible + seats >= enoughUpdates) return -Infinity
  // If training takes more than half of the attempt, the first nodes must not leave the others behind at once.
  const trainedMs = Math.max(deadlineMs - facts.attemptMs / 2, last.sinceMs + (deadlineMs - last.sinceMs) / 4)
  const times = facts.awaited.map(({ releasedMs, untilMs = Infinity }) => {
    const rejoinsMs = Math.max(releasedMs ?? Infinity, facts.availableMs) + getGraceMs(facts)
    return Math.min(trainedMs, untilMs, rejoinsMs)
  })
  return times.reduce((a, b) => Math.max(a, b), -Infinity)
}

/** Returns a function that gives the time until which the groups wait for a disconnected node. The status shows it. */
export function getGroupWaits(facts: MaskingFacts): (node: string) => number {
  const members = new Map(
    facts.groups.flatMap((group) =>
      group.members.map((member) => [member.node, getGoneMs(facts, group, member)]),
    ),
  )
  const othersMs = getUngroupedWaitMs(facts)
  return (node) => members.get(node) ?? othersMs
}

function getUngroupedWaitMs(facts: MaskingFacts): number {
  if (facts.groups.length > 0) return -Infinity
  if (facts.secured > 0) return Infinity
  // While too few nodes are ready for a group, estimate that the group will form halfway through the attempt.
  const formsAtMs = getFormingTime(facts, 0)
  return formsAtMs === Infinity ? facts.deadlineMs - facts.attemptMs / 2 : formsAtMs
}

type Sizes = Pick<MaskingFacts, 'minMembers' | 'maxMembers'>

/** How many of this number of nodes fit into groups. */
export function countSeats(nodes: number, { minMembers, maxMembers }: Sizes): number {
  return Math.min(nodes, Math.floor(nodes / minMembers) * maxMembers)
}

/** As few groups as possible, because larger sums hide more, and as equal as possible. */
function partition(nodes: readonly string[], sizes: Sizes): string[][] {
  const seats = countSeats(nodes.length, sizes)
  const count = Math.ceil(seats / sizes.maxMembers)
  const boundary = (index: number): number => Math.floor((index * seats) / count)
  return Array.from({ length: count }, (_, index) => nodes.slice(boundary(index), boundary(index + 1)).sort())
}
