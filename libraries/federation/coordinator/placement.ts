// Decides in which round an update counts and which updates are still awaited. All rules for late updates, retried
// attempts, lost edge controllers and buffers are pure functions here; placement.test.ts has the table of cases.
//
//   the update arrives                  it counts in
//   while its round is collecting       its own round
//   between two attempts at its round   its own round, because the next attempt would request the same update
//   late, with lateUpdates: Drop        no round; the node gets an error
//   late, with Carry or Discount        the first round from the current one on without an update from that node
//   with FedBuff                        the same, if the buffer is not full and the update is not too stale
//   after its edge controller was lost  the same, but skips the current round if the node trains with its zone again
//   in a zone sum                       the first round that fits all members; members already counted are excluded
//   from a node that was cut off        as a late update, but nobody asks for it or reports it as dropped
//   late at an edge controller          its own round; the controller forwards it and the hub places it
import type { StrategyConfiguration } from '#federation/aggregation/configuration.ts'
import type { ControllerReference, KeptUpdate, LateUpdates } from '#federation/wire/generated/tributary.ts'

/** Minimum number of finished rounds to retain, besides the current one. */
export const RETAINED_ROUNDS = 10

/** Allows a late update to be merged in a later round instead of being dropped. */
export interface LateRule {
  /** A round closes early once it has this many updates. If unset, it waits for all selected participants. */
  readonly bufferSize: number | undefined
  /** Maximum age of an update, in merges. */
  readonly maxStaleness: number
  /** Whether an update's weight shrinks with each merge it missed. A strategy may also discount on its own. */
  readonly isDiscounted: boolean
}

/** The hub's rules for closed rounds, as sent to an edge controller. */
export interface HubRules {
  /** The outcome of every update up to this round is final. */
  readonly settledRound: number
  /** Whether the hub accepts late updates to closed rounds that are newer than `settledRound`. */
  readonly takesLate: boolean
}

export interface RoundView {
  readonly number: number
  readonly commit: unknown
  readonly result: unknown
  /** By node. */
  readonly updates: ReadonlyMap<string, unknown>
  isCollecting(): boolean
  /** Whether the node was selected in this attempt or an earlier one. */
  wasAsked(node: string): boolean
  isChosen(node: string): boolean
  /** Whether the round closed with enough updates while the node was still working. */
  isCutOff(node: string): boolean
  getFailure(node: string): { readonly during: 'training' | 'evaluation' } | undefined
}

export interface PresenceView {
  get(node: string): { readonly kept: readonly KeptUpdate[] }
  trainsFrom(node: string): number
  getRoute(node: string): { readonly to: 'here' | 'controller' | 'nowhere' }
  getZone(node: string): { readonly name: string; readonly epoch: number } | undefined
  /** The round that the node's edge controller is collecting, according to its last report. */
  getControllerRound(node: string): number | undefined
  hasController(node: string): boolean
}

export interface CampaignView<R extends RoundView = RoundView> {
  readonly plan: { readonly round?: { readonly rounds: number } | undefined }
  readonly rounds: ReadonlyMap<number, R>
  readonly current: R | undefined
  /** For each round, the nodes whose updates are merged in that round. */
  readonly counted: { get(round: number): Pick<ReadonlyMap<string, unknown>, 'size' | 'has'> }
  /** Undefined if late updates are dropped. */
  readonly lateRule: LateRule | undefined
  /** Set only on an edge controller. */
  readonly hubRules: HubRules | undefined
  readonly presence: PresenceView
}

export type Placement = { readonly round: number } | { readonly refusal: string }

export function toLateRule(strategy: StrategyConfiguration, late: LateUpdates): LateRule | undefined {
  if (strategy.type === 'FedBuff') {
    const { bufferSize, maxStaleness } = strategy
    return { bufferSize, maxStaleness, isDiscounted: false }
  }
  // The staleness limit matches the number of retained rounds.
  if (late === 'DROP') return undefined
  return { bufferSize: undefined, maxStaleness: RETAINED_ROUNDS - 1, isDiscounted: late === 'DISCOUNT' }
}

/** Finds the round that would merge an update trained from `round`. The update may be a sum of several nodes. */
export function placeUpdate(
  campaign: CampaignView,
  round: RoundView,
  ...nodes: readonly string[]
): Placement {
  return place(campaign, round, { nodes, skipsCurrent: false })
}

/** Places a direct upload. If the node is training with its zone, the upload skips the current round. */
export function placeDirectUpload(campaign: CampaignView, round: RoundView, node: string): Placement {
  const { current, presence } = campaign
  const isParticipating = current !== undefined && current.isChosen(node) && !current.getFailure(node)
  const skipsCurrent = round !== current && isParticipating && presence.getRoute(node).to !== 'here'
  return place(campaign, round, { nodes: [node], skipsCurrent })
}

interface PlacementRequest {
  readonly nodes: readonly string[]
  readonly skipsCurrent: boolean
}

function place(campaign: CampaignView, round: RoundView, request: PlacementRequest): Placement {
  const { lateRule, current, plan, counted } = campaign
  if (lateRule && current) return placeLater({ lateRule, current, plan, counted }, round, request)
  if (round.isCollecting() || stillAcceptsUpdates(campaign, round)) return { round: round.number }
  return { refusal: `round ${round.number} no longer accepts updates` }
}

type CarryOverView = Pick<CampaignView, 'plan' | 'counted'> & {
  readonly lateRule: LateRule
  readonly current: RoundView
}

function placeLater(
  { lateRule, current, plan, counted }: CarryOverView,
  round: RoundView,
  { nodes, skipsCurrent }: PlacementRequest,
): Placement {
  const { bufferSize = Number.POSITIVE_INFINITY, maxStaleness } = lateRule
  const lastRound = Math.max(current.number, plan.round?.rounds ?? 0)
  const last = Math.min(lastRound, round.number + maxStaleness)
  for (let number = current.commit ? current.number + 1 : current.number; number <= last; number++) {
    const occupants = counted.get(number)
    // All updates in a sum go into the same round, and a round merges at most one update per node.
    const isTaken = nodes.some((node) => occupants.has(node)) || (skipsCurrent && number === current.number)
    if (occupants.size < bufferSize && !isTaken) return { round: number }
  }
  const limit = last === lastRound ? 'the last round' : describeLimit(lateRule)
  const subject = nodes.length === 1 ? nodes[0] : `${nodes.length} nodes`
  return {
    refusal: `the update of ${subject} to round ${round.number} cannot count in any round up to ${last}, ${limit}`,
  }
}

function describeLimit({ bufferSize, maxStaleness }: LateRule): string {
  return bufferSize === undefined ? `${maxStaleness} rounds later` : `because maxStaleness is ${maxStaleness}`
}

/** Whether a round that has stopped collecting still accepts its updates. */
function stillAcceptsUpdates(campaign: CampaignView, round: RoundView): boolean {
  const { hubRules } = campaign
  if (!hubRules) return !isOver(campaign, round)
  return hubRules.takesLate && round.number > hubRules.settledRound
}

/** A round is over once it is committed or a later round has begun. A missed quorum does not end the round. */
export function isOver({ current }: Pick<CampaignView, 'current'>, round: RoundView): boolean {
  return Boolean(round.commit) || round !== current
}

/** Whether the hub may ask this edge controller to reopen a closed round. While it may, nodes keep their updates. */
export function mayReopen(campaign: CampaignView, round: RoundView): boolean {
  return campaign.hubRules !== undefined && !isOver(campaign, round) && !round.result
}

/** Whether the update requested from a node is too late to be merged in any round. */
export function isLate(campaign: CampaignView, round: RoundView, node: string): boolean {
  if (!isOver(campaign, round) || !round.wasAsked(node) || round.isCutOff(node)) return false
  if (round.updates.has(node) || round.getFailure(node)) return false
  return 'refusal' in placeDirectUpload(campaign, round, node)
}

/** Members of a zone sum that cannot be merged in the same round as the other members. */
export interface ExcludedMembers {
  readonly counted: string[]
  /** The excluded members that fit into a later round. They are offered in a separate sum. */
  readonly apart: string[]
}

/** Returns the members excluded from the first round that admits any member, or undefined if no round does. */
export function findExcludedMembers(
  campaign: CampaignView,
  round: RoundView,
  nodes: readonly string[],
): ExcludedMembers | undefined {
  const places = nodes.map((node) => ({ node, placing: placeUpdate(campaign, round, node) }))
  const rounds = places.flatMap(({ placing: placement }) => ('round' in placement ? [placement.round] : []))
  if (rounds.length === 0) return undefined
  const earliest = Math.min(...rounds)
  const excluded = places.filter(
    ({ placing: placement }) => 'refusal' in placement || placement.round > earliest,
  )
  const later = excluded.filter(({ placing: placement }) => 'round' in placement)
  return { counted: excluded.map(({ node }) => node), apart: later.map(({ node }) => node) }
}

/** Whether the node has contributed to this round. A carried-over update qualifies, except with FedBuff. */
export function hasContributed({ lateRule, counted }: CampaignView, round: RoundView, node: string): boolean {
  return (
    round.updates.has(node) || (lateRule?.bufferSize === undefined && counted.get(round.number).has(node))
  )
}

/** Returns the round if the node was selected for it and its missing update could still be merged. */
export function findAwaitedRound<R extends RoundView>(
  campaign: CampaignView<R>,
  node: string,
  number: number,
): R | undefined {
  const round = campaign.rounds.get(number)
  if (!round?.wasAsked(node) || round.updates.has(node) || round.isCutOff(node)) return undefined
  if (round.getFailure(node)?.during === 'training') return undefined
  return 'round' in placeUpdate(campaign, round, node) ? round : undefined
}

/** The round that the node is still training for, even if later rounds have opened. */
export function findTrainingRound<R extends RoundView>(
  campaign: CampaignView<R>,
  node: string,
): R | undefined {
  return findAwaitedRound(campaign, node, campaign.presence.trainsFrom(node))
}

/** Lists, in ascending order, the rounds whose updates the node must resend because its controller lost them. */
export function findLostUpdates(campaign: CampaignView, node: string): number[] {
  if (campaign.hubRules) return []
  const { kept } = campaign.presence.get(node)
  return kept.filter((update) => isLost(campaign, node, update)).map(({ round }) => round)
}

function isLost(campaign: CampaignView, node: string, { round: number, acceptedBy }: KeptUpdate): boolean {
  const round = findAwaitedRound(campaign, node, number)
  if (!round || isWithController(campaign, node, acceptedBy)) return false
  // A collecting round requests the update anyway, unless the node changed zones or is not in this attempt.
  const isAsked = round.isCollecting() && round.isChosen(node)
  if (isAsked && !hasChangedZones(campaign, node, acceptedBy)) return false
  return 'round' in placeDirectUpload(campaign, round, node)
}

/** On an edge controller, finds a closed round whose update is still on the pod and was never received. */
export function findRetainedUpdateRound<R extends RoundView>(
  campaign: CampaignView<R>,
  node: string,
): R | undefined {
  if (!campaign.hubRules?.takesLate) return undefined
  const rounds = campaign.presence.get(node).kept.map(({ round }) => findAwaitedRound(campaign, node, round))
  return rounds.find((round) => round !== undefined && isOver(campaign, round))
}

/**
 * Whether the node stores an update for the current round, which its controller has not opened yet. Such a node must
 * wait before connecting: if the round closed first, only the hub would request the update.
 */
export function isAheadOfController(campaign: CampaignView, node: string): boolean {
  const { current, lateRule, presence } = campaign
  if (!lateRule || !current || !presence.getZone(node) || isOver(campaign, current)) return false
  const kept = presence.get(node).kept.find(({ round }) => round === current.number)
  if (!kept || isWithController(campaign, node, kept.acceptedBy)) return false
  const isKnown = presence.getControllerRound(node) === current.number
  return !isKnown && findAwaitedRound(campaign, node, current.number) !== undefined
}

function hasChangedZones(
  { presence }: CampaignView,
  node: string,
  by: ControllerReference | undefined,
): boolean {
  const zone = presence.getZone(node)
  return zone !== undefined && by !== undefined && zone.name !== by.tier
}

/** Whether the edge controller that accepted an update still serves the node's zone and is available. */
function isWithController(
  { presence }: CampaignView,
  node: string,
  by: ControllerReference | undefined,
): boolean {
  const zone = presence.getZone(node)
  return zone?.name === by?.tier && zone?.epoch === by?.epoch && presence.hasController(node)
}

/** Nodes may delete updates up to this round. On the hub, it is the newest merged round minus `maxStaleness`. */
export function getSettledRound({ hubRules, rounds, lateRule }: CampaignView): number {
  if (hubRules) return hubRules.settledRound
  const merged = [...rounds.values()].filter(({ result }) => result).map(({ number }) => number)
  return Math.max(0, Math.max(0, ...merged) - (lateRule?.maxStaleness ?? 0))
}
