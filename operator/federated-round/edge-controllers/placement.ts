// Decides which zones have an edge controller, on which node, and in which epoch. Pure. The operator writes the result to the status
// before it acts. So a zone's epoch only rises, and no two pods of edge controllers ever have the same name, which is their fence.
// An edge controller is called a controller in this folder.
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

/** A pod that cannot run keeps its node for at least and at most so long. */
const SHORTEST_TRIAL_MS = 60_000
const LONGEST_TRIAL_MS = 3_600_000

/** What the status keeps of a zone. */
export type ZoneStatus = NonNullable<FederatedRoundStatus['tiers']>[number]

export interface Placement {
  zone: string
  /** 0: the zone never had a controller. */
  epoch: number
  /** Empty: no controller. */
  node: string
  pod: string
  podUid: string | undefined
  /** When the epoch began, as in the status. */
  placedAt: string | undefined
  /** All nodes of the zone, sorted by name. */
  members: string[]
  /** False when no node of the zone may train any more. */
  trains: boolean
  /** Why the controller counts as lost, while no other one takes over. */
  lost: string | undefined
  /** The node was deleted: the controller cannot come back. */
  gone: boolean
  /** While the hub does not hear the controller. True: its nodes wait for it, or for the next one. False: they train through the hub. */
  awaited: boolean
  /** Why the last epoch ended. Only in the pass that begins this one. */
  because: string | undefined
}

/**
 * Place: a round is planned or runs, so each zone gets a controller.
 * Keep: between rounds, and when a campaign fails, controllers stay where they are.
 * None: the campaign is suspended or complete, and needs no controllers.
 */
type Care = 'Place' | 'Keep' | 'None'

export function placements(seen: Observation, care: Care): Placement[] {
  const zones = zonesOf(seen.campaign.spec.hierarchy)
  if (!zones) return []
  const recorded = new Map((seen.campaign.status?.tiers ?? []).map((tier) => [tier.zone, tier]))
  const training = trainingZones(seen, zones)
  const nodes = Map.groupBy(seen.nodes, (node) => zoneOf(node, zones))
  return namesOf([...recorded.keys()], [...training]).map((zone) => {
    const facts = { seen, zones, zone, nodes: nodes.get(zone) ?? [] }
    const before = beforeOf(facts, recorded.get(zone))
    // Whoever replaces a profile deletes it for a moment. Its zones keep their controllers.
    const mayTrain = training.has(zone) || (seen.missingProfiles.length > 0 && before.node !== '')
    if (!mayTrain) return { ...withoutEdgeController(before), trains: false }
    if (care === 'Place') return place(facts, before)
    return care === 'Keep' ? { ...before, lost: whyLost(facts, before) } : before
  })
}

/** How many zones get no controller because there are more than MOST_ZONES. */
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

/** At most MOST_ZONES: first those that the status has, then new ones in byte order. */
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
  const before = {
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

/** Nodes wait for a silent controller for lostAfterSeconds, whatever keeps it silent. */
function isAwaited({ seen, zones }: ZoneFacts, before: Placement): boolean {
  const { whenLost, lostAfterSeconds } = zones.controller
  return whenLost === 'Replace' && seen.now - lastHeardMs(seen, before) < lostAfterSeconds * 1000
}

/** Infinity while the hub hears the controller. The start of its epoch if the hub never heard it. */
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
  // A pod that worked before it ended restarts best on its own node, where its folder is. One that never started is only moved.
  const order = ended === undefined ? [elsewhere] : [elsewhere, here]
  if (wasHeard(facts.seen, before)) order.reverse()
  const left = ended === undefined ? before : { ...before, lost: ended }
  return begin(facts, left, { nodes: order.find(({ length }) => length > 0) ?? [], because })
}

function whyLost(facts: ZoneFacts, before: Placement): string | undefined {
  return before.node === '' ? undefined : (lossOf(facts, before)?.why ?? endOfPod(facts, before))
}

/** Begins an epoch on the next of the nodes. Without a node, nothing changes. */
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
  const placement = { ...before, ...begun, lost: undefined, gone: false, because }
  return { ...placement, awaited: isAwaited(facts, placement) }
}

/** Nodes that may take the zone's controller now. */
function usable({ seen, zones, nodes }: ZoneFacts): NodeView[] {
  const { nodeSelector } = zones.controller
  const { tolerations } = seen.campaign.spec.template
  return nodes.filter(
    (node) =>
      isReady(node) && matches(nodeSelector, node.labels) && refusalOf(node, tolerations) === undefined,
  )
}

/**
 * Nodes take turns in the order of a hash. Every operator finds the same order, and zones and campaigns have different ones.
 * @param last the node whose turn it was; empty: none yet
 */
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
  /** Whether another node takes over, when there is one. */
  takeOver: boolean
  gone: boolean
}

function lossOf({ seen, zones, zone }: ZoneFacts, before: Placement): Loss | undefined {
  const { whenLost, lostAfterSeconds } = zones.controller
  const node = nodeNamed(seen, before.node)
  const takeOver = whenLost === 'Replace'
  if (!node) return { why: `node ${before.node} was deleted`, takeOver, gone: true }
  // The node has another zone now, and will not come back by itself.
  if (zoneOf(node, zones) !== zone)
    return { why: `node ${before.node} left the zone`, takeOver: true, gone: false }
  const { connected = false, lastSeenUnixMs = 0 } = stateOf(seen, before) ?? {}
  // A controller that the hub heard a moment ago may be reconnecting.
  const silentMs = seen.now - Math.max(Date.parse(node.readySince), lastSeenUnixMs)
  if (node.ready === 'True' || connected || silentMs < lostAfterSeconds * 1000) return undefined
  return { why: `node ${before.node} has not been Ready since ${node.readySince}`, takeOver, gone: false }
}

/** What the hub says of the zone's controller; undefined when it speaks of another epoch. */
export function stateOf({ hub }: Observation, { zone, epoch }: Placement): TierState | undefined {
  if (hub.kind !== 'known') return undefined
  return hub.state.tiers.find((tier) => tier.name === zone && tier.epoch === epoch)
}

/**
 * Why the pod of this epoch will never work again; undefined while it may. A pod that was deleted by force may still run, so its name is
 * not used again. A pod that is being deleted keeps its epoch until it is gone, because the next pod on that node takes over its folder.
 */
function endOfPod(facts: ZoneFacts, before: Placement): string | undefined {
  const { pod, podUid } = before
  const found = facts.seen.edgeControllers.find(({ name }) => name === pod)
  if (!found || found.uid !== podUid) return podUid === undefined ? undefined : `pod ${pod} was deleted`
  // A node that refuses this pod would refuse the next one as well.
  if (!isFinished(found) || (!wasHeard(facts.seen, before) && isOnTrial(facts, before))) return undefined
  return `pod ${pod} ended: ${found.message || found.reason || found.phase}`
}

/** Whether the hub has heard the controller of this epoch. */
export function wasHeard(seen: Observation, placement: Placement): boolean {
  const { connected = false, lastSeenUnixMs = 0 } = stateOf(seen, placement) ?? {}
  return connected || lastSeenUnixMs >= Date.parse(placement.placedAt ?? '')
}

/**
 * Whether a controller that the hub does not hear keeps its node. The time doubles with each epoch, up to an hour, so that a zone in which
 * no node can run the controller does not try them all the time.
 */
function isOnTrial({ seen, zones }: ZoneFacts, before: Placement): boolean {
  const firstMs = Math.max(zones.controller.lostAfterSeconds * 1000, SHORTEST_TRIAL_MS)
  const trialMs = Math.min(firstMs * 2 ** (before.epoch - 1), Math.max(firstMs, LONGEST_TRIAL_MS))
  return seen.now - lastHeardMs(seen, before) < trialMs
}

/** What keeps the pod from running on a Ready node, once its time there is over. */
function obstacleTo(facts: ZoneFacts, before: Placement): string | undefined {
  const { seen, zones } = facts
  const { pod, node } = before
  const found = seen.edgeControllers.find(({ name }) => name === pod)
  const isWell = nodeNamed(seen, node)?.ready === 'True'
  if (zones.controller.whenLost !== 'Replace' || !isWell || isOnTrial(facts, before)) return undefined
  if (!found || found.deleting || found.reason === '') return undefined
  return `it could not run on node ${node}: ${obstacleOf(found)}`
}

export function obstacleOf({ reason, message }: EdgeControllerView): string {
  return [reason, message].filter((part) => part !== '').join(': ')
}

export function isFinished({ phase }: EdgeControllerView): boolean {
  return phase === 'Failed' || phase === 'Succeeded'
}

/** Differs for each zone and epoch. */
export function edgeControllerName(
  round: Pick<FederatedRound, 'name' | 'uid'>,
  zone: string,
  epoch: number,
): string {
  const hash = createHash('sha256').update(`${round.uid}/zone/${zone}`).digest('hex').slice(0, 12)
  return `${round.name.slice(0, 40).replace(/[-.]+$/, '')}-${hash}-${epoch}`
}
