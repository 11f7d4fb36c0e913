// Decides which zones get an edge controller ("controller" in this directory), on which node, and in which epoch. Pure.
// The operator writes the result to the status before acting, so a zone's epoch only increases and no two controller
// pods ever share a name. The name serves as a fencing token.
import { createHash } from 'node:crypto'
import { MOST_ZONES } from '#crds/federated-round-status.ts'
import type { FederatedRoundStatus } from '#crds/federated-round.ts'
import { zonesOf } from '#crds/hierarchy.ts'
import type { Zones } from '#crds/hierarchy.ts'
import type { TierState } from '#federation/wire/generated/tributary.ts'
import type { EdgeControllerView, FederatedRound, NodeView } from '#operator/objects.ts'
import { isReady } from '#operator/objects.ts'
import { timestamp } from '#operator/conditions.ts'
import { matches } from '#operator/selector.ts'
import { refusalOf } from '#operator/taints.ts'
import type { Observation } from '../decision.ts'
import { compareNames } from '../participants.ts'
import { nodeNamed, poolOf } from '../pool.ts'

/** Bounds of the grace period before a pod that cannot run is moved to another node. */
const SHORTEST_TRIAL_MS = 60_000
const LONGEST_TRIAL_MS = 3_600_000

/** A zone's entry in status.tiers. */
export type ZoneStatus = NonNullable<FederatedRoundStatus['tiers']>[number]

export interface Placement {
  zone: string
  /** 0 if the zone has never had a controller. */
  epoch: number
  /** Empty if the zone has no controller. */
  node: string
  pod: string
  podUid: string | undefined
  /** When the epoch began, in the status's timestamp format. */
  placedAt: string | undefined
  /** All nodes of the zone, sorted by name. */
  members: string[]
  /** False if no node in the zone matches the campaign anymore. */
  trains: boolean
  /** Why the controller is considered lost; set until it is replaced. */
  lost: string | undefined
  /** The node was deleted, so the controller cannot come back. */
  gone: boolean
  /** Whether nodes wait for a disconnected controller or its replacement (true) or fall back to the hub (false). */
  awaited: boolean
  /** Why the previous epoch ended. Set only in the reconcile that starts the new epoch. */
  because: string | undefined
}

/**
 * Place: a round is planned or running, so every zone gets a controller.
 * Keep: between rounds or after a failure, controllers stay where they are.
 * None: the campaign is suspended or complete and needs no controllers.
 */
type Care = 'Place' | 'Keep' | 'None'

export function placements(seen: Observation, care: Care): Placement[] {
  const zones = zonesOf(seen.campaign.spec.hierarchy)
  if (!zones) return []
  const recorded = new Map((seen.campaign.status?.tiers ?? []).map((tier) => [tier.zone, tier]))
  const training = trainingZones(seen, zones)
  const nodes = Map.groupBy(seen.nodes, (node) => zoneOf(node, zones))
  return namesOf([...recorded.keys()], [...training]).map((zone): Placement => {
    const facts = { seen, zones, zone, nodes: nodes.get(zone) ?? [] }
    const before = beforeOf(facts, recorded.get(zone))
    // Replacing a profile deletes it briefly; its zones must keep their controllers meanwhile.
    const mayTrain = training.has(zone) || (seen.missingProfiles.length > 0 && before.node !== '')
    if (!mayTrain) return { ...withoutEdgeController(before), trains: false }
    if (care === 'Place') return place(facts, before)
    return care === 'Keep' ? { ...before, lost: whyLost(facts, before) } : before
  })
}

/** Counts the zones that get no controller because the zone limit is exceeded. */
export function furtherZones(seen: Observation, placed: Placement[]): number {
  const zones = zonesOf(seen.campaign.spec.hierarchy)
  if (!zones) return 0
  const known = new Set(placed.map(({ zone }) => zone))
  return [...trainingZones(seen, zones)].filter((zone) => !known.has(zone)).length
}

function zoneOf(node: NodeView, { nodeLabel }: Zones): string {
  return node.labels[nodeLabel] ?? ''
}

function trainingZones(seen: Observation, zones: Zones): Set<string> {
  const found = new Set(poolOf(seen).map(({ node }) => zoneOf(node, zones)))
  found.delete('')
  return found
}

/** Applies the zone limit. Zones already in the status take priority, then new zones in name order. */
function namesOf(recorded: string[], training: string[]): string[] {
  const fresh = training.filter((zone) => !recorded.includes(zone)).sort(compareNames)
  return [...recorded, ...fresh].slice(0, MOST_ZONES).sort(compareNames)
}

interface ZoneFacts {
  seen: Observation
  zones: Zones
  zone: string
  /** All nodes of the zone. */
  nodes: NodeView[]
}

function beforeOf(facts: ZoneFacts, recorded: ZoneStatus | undefined): Placement {
  const { epoch = 0, node = '', pod = '', podUid, placedAt } = recorded ?? {}
  const before: Placement = {
    zone: facts.zone,
    epoch,
    node,
    pod,
    placedAt,
    podUid: podUid ?? facts.seen.edgeControllers.find(({ name }) => pod !== '' && name === pod)?.uid,
    members: facts.nodes.map(({ name }) => name).sort(compareNames),
    trains: true,
    lost: undefined,
    gone: false,
    because: undefined,
    awaited: false,
  }
  return { ...before, awaited: isAwaited(facts, before) }
}

/** Nodes wait up to lostAfterSeconds for a disconnected controller, whatever the cause. */
function isAwaited({ seen, zones }: ZoneFacts, before: Placement): boolean {
  const { whenLost, lostAfterSeconds } = zones.controller
  return whenLost === 'Replace' && seen.now - lastHeardMs(seen, before) < lostAfterSeconds * 1000
}

/** Time of the last contact with the hub: Infinity while connected, the epoch's start if it never connected. */
function lastHeardMs(seen: Observation, placement: Placement): number {
  const state = stateOf(seen, placement)
  if (state?.connected) return Infinity
  return Math.max(state?.lastSeenUnixMs ?? 0, Date.parse(placement.placedAt ?? '') || 0)
}

function withoutEdgeController(before: Placement): Placement {
  return { ...before, node: '', pod: '', podUid: undefined, placedAt: undefined }
}

function place(facts: ZoneFacts, before: Placement): Placement {
  if (before.node === '') return begin(facts, before, { nodes: usable(facts), because: undefined })
  const loss = lossOf(facts, before)
  if (loss) {
    const nodes = loss.takeOver ? usable(facts) : []
    return begin(facts, { ...before, lost: loss.why, gone: loss.gone }, { nodes, because: loss.why })
  }
  const ended = endOfPod(facts, before)
  const because = ended ?? obstacleTo(facts, before)
  if (because === undefined) return before
  const { here = [], elsewhere = [] } = Object.groupBy(usable(facts), ({ name }) =>
    name === before.node ? 'here' : 'elsewhere',
  )
  // If the terminated pod had connected, prefer its node, which holds its state. Otherwise prefer another node.
  const order = ended === undefined ? [elsewhere] : [elsewhere, here]
  if (wasHeard(facts.seen, before)) order.reverse()
  const left: Placement = ended === undefined ? before : { ...before, lost: ended }
  return begin(facts, left, { nodes: order.find(({ length }) => length > 0) ?? [], because })
}

function whyLost(facts: ZoneFacts, before: Placement): string | undefined {
  return before.node === '' ? undefined : (lossOf(facts, before)?.why ?? endOfPod(facts, before))
}

/** Starts a new epoch on the next of the given nodes. Changes nothing if there are none. */
function begin(
  facts: ZoneFacts,
  before: Placement,
  { nodes, because }: { nodes: NodeView[]; because: string | undefined },
): Placement {
  const { seen, zone } = facts
  const node = next(nodes, `${seen.campaign.uid}/${zone}`, before.node)
  if (node === undefined) return before
  const epoch = before.epoch + 1
  const pod = edgeControllerName(seen.campaign, zone, epoch)
  const begun = { epoch, node, pod, podUid: undefined, placedAt: timestamp(seen.now) }
  const placement: Placement = { ...before, ...begun, lost: undefined, gone: false, because }
  return { ...placement, awaited: isAwaited(facts, placement) }
}

/** Lists the nodes that can run the zone's controller now. */
function usable({ seen, zones, nodes }: ZoneFacts): NodeView[] {
  const { nodeSelector } = zones.controller
  const { tolerations } = seen.campaign.spec.template
  return nodes.filter(
    (node) =>
      isReady(node) && matches(nodeSelector, node.labels) && refusalOf(node, tolerations) === undefined,
  )
}

/** Picks the node after `last` (empty at first) in a hash order that is fixed for each zone and campaign. */
function next(nodes: NodeView[], salt: string, last: string): string | undefined {
  const rankOf = (name: string): string => createHash('sha256').update(`${salt}/${name}`).digest('hex')
  const ranked = nodes
    .map(({ name }) => ({ name, rank: rankOf(name) }))
    .sort((a, b) => compareNames(a.rank, b.rank))
  const after = last === '' ? undefined : ranked.find(({ rank }) => rank > rankOf(last))
  return (after ?? ranked[0])?.name
}

interface Loss {
  why: string
  /** Whether to move the controller to another node, if one is available. */
  takeOver: boolean
  gone: boolean
}

function lossOf({ seen, zones, zone }: ZoneFacts, before: Placement): Loss | undefined {
  const { whenLost, lostAfterSeconds } = zones.controller
  const node = nodeNamed(seen, before.node)
  const takeOver = whenLost === 'Replace'
  if (!node) return { why: `node ${before.node} was deleted`, takeOver, gone: true }
  // The node was relabeled into another zone, so waiting would not help.
  if (zoneOf(node, zones) !== zone)
    return { why: `node ${before.node} left the zone`, takeOver: true, gone: false }
  const { connected = false, lastSeenUnixMs = 0 } = stateOf(seen, before) ?? {}
  // A controller that was connected recently may just be reconnecting.
  const silentMs = seen.now - Math.max(Date.parse(node.readySince), lastSeenUnixMs)
  if (node.ready === 'True' || connected || silentMs < lostAfterSeconds * 1000) return undefined
  return { why: `node ${before.node} has not been Ready since ${node.readySince}`, takeOver, gone: false }
}

/** Returns the hub's state for the zone's controller; undefined if the hub reports a different epoch. */
export function stateOf({ hub }: Observation, { zone, epoch }: Placement): TierState | undefined {
  if (hub.kind !== 'known') return undefined
  return hub.state.tiers.find((tier) => tier.name === zone && tier.epoch === epoch)
}

/**
 * Returns why this epoch's pod is permanently gone, or undefined. A force-deleted pod may still be running, so its name
 * is never reused. A terminating pod keeps its epoch until it is gone, because its successor reuses its directory.
 */
function endOfPod(facts: ZoneFacts, before: Placement): string | undefined {
  const { pod, podUid } = before
  const found = facts.seen.edgeControllers.find(({ name }) => name === pod)
  if (!found || found.uid !== podUid) return podUid === undefined ? undefined : `pod ${pod} was deleted`
  // A node that rejected this pod would likely reject the next one too, so wait out the grace period.
  if (!isFinished(found) || (!wasHeard(facts.seen, before) && isOnTrial(facts, before))) return undefined
  return `pod ${pod} terminated: ${found.message || found.reason || found.phase}`
}

/** Whether this epoch's controller has ever connected to the hub. */
export function wasHeard(seen: Observation, placement: Placement): boolean {
  const { connected = false, lastSeenUnixMs = 0 } = stateOf(seen, placement) ?? {}
  return connected || lastSeenUnixMs >= Date.parse(placement.placedAt ?? '')
}

/**
 * Whether a disconnected controller may still keep its node. The grace period doubles with each epoch, up to an hour,
 * so that a zone where no node can run the controller does not cycle through its nodes constantly.
 */
function isOnTrial({ seen, zones }: ZoneFacts, before: Placement): boolean {
  const firstMs = Math.max(zones.controller.lostAfterSeconds * 1000, SHORTEST_TRIAL_MS)
  const trialMs = Math.min(firstMs * 2 ** (before.epoch - 1), Math.max(firstMs, LONGEST_TRIAL_MS))
  return seen.now - lastHeardMs(seen, before) < trialMs
}

/** Returns why the pod cannot run on its Ready node, once the grace period has expired. */
function obstacleTo(facts: ZoneFacts, before: Placement): string | undefined {
  const { seen, zones } = facts
  const { pod, node } = before
  const found = seen.edgeControllers.find(({ name }) => name === pod)
  const isWell = nodeNamed(seen, node)?.ready === 'True'
  if (zones.controller.whenLost !== 'Replace' || !isWell || isOnTrial(facts, before)) return undefined
  if (!found || found.deleting || found.reason === '') return undefined
  return `the pod failed to run on node ${node}: ${obstacleOf(found)}`
}

export function obstacleOf({ reason, message }: EdgeControllerView): string {
  return [reason, message].filter((part) => part !== '').join(': ')
}

export function isFinished({ phase }: EdgeControllerView): boolean {
  return phase === 'Failed' || phase === 'Succeeded'
}

/** The name is unique for each zone and epoch. */
export function edgeControllerName(
  round: Pick<FederatedRound, 'name' | 'uid'>,
  zone: string,
  epoch: number,
): string {
  const hash = createHash('sha256').update(`${round.uid}/zone/${zone}`).digest('hex').slice(0, 12)
  return `${round.name.slice(0, 40).replace(/[-.]+$/, '')}-${hash}-${epoch}`
}
