// Places each zone's edge controller on a node and assigns its epoch. The status is written before any pod is created,
// so epochs only increase. Pod names are therefore never reused and can serve as fencing tokens.
import { createHash } from 'node:crypto'
import { MAX_ZONES } from '#crds/federated-round/status.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import type { Zones } from '#crds/federated-round/hierarchy.ts'
import type { TierState } from '#federation/wire/generated/tributary.ts'
import type { NodeView } from '#operator/runtime/types.ts'
import { isReady } from '#operator/runtime/types.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { findObstacle } from '#operator/pods/taints.ts'
import type { Observation } from '../types.ts'
import { compareNames } from '../participants/participants.ts'
import { findNode, getPool } from '../participants/pool.ts'
import { assessNodes } from '../planner/exclusions.ts'
import { describePodProblem, getControllerPodName, isFinished } from './pod-state.ts'

/** Bounds of the grace period before a pod that cannot run is moved to another node. */
const MIN_GRACE_MS = 60_000
const MAX_GRACE_MS = 3_600_000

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
  hasCandidates: boolean
  /** Why the controller is considered lost; set until it is replaced. */
  lostReason: string | undefined
  /** The node was deleted, so the controller cannot come back. */
  isNodeDeleted: boolean
  /** True if nodes wait for a disconnected controller or its replacement. False if they fall back to the hub. */
  isAwaited: boolean
  /** Why the previous epoch ended. Set only in the reconcile that starts the new epoch. */
  replaceReason: string | undefined
}

/** Place: every zone gets a controller. Keep: controllers do not move. None: no controllers are needed. */
type PlacementMode = 'Place' | 'Keep' | 'None'

export function placeControllers(observed: Observation, mode: PlacementMode): Placement[] {
  const zones = getZoneSettings(observed.campaign.spec.hierarchy)
  if (!zones) return []
  const recorded = new Map((observed.campaign.status?.tiers ?? []).map((tier) => [tier.zone, tier]))
  const training = listTrainingZones(observed, zones)
  const nodes = Map.groupBy(observed.nodes, (node) => getZone(node, zones))
  return limitZones([...recorded.keys()], [...training]).map((zone): Placement => {
    const facts = { observed, zones, zone, nodes: nodes.get(zone) ?? [] }
    const before = readPlacement(facts, recorded.get(zone))
    // A profile is briefly missing while it is being replaced. Its zones must keep their controllers meanwhile.
    const mayTrain = training.has(zone) || (observed.missingProfiles.length > 0 && before.node !== '')
    if (!mayTrain) return { ...withoutEdgeController(before), hasCandidates: false }
    if (mode === 'Place') return placeZone(facts, before)
    return mode === 'Keep' ? { ...before, lostReason: findLostReason(facts, before) } : before
  })
}

/** Counts the zones that get no controller because the zone limit is exceeded. */
export function countExcessZones(observed: Observation, placed: Placement[]): number {
  const zones = getZoneSettings(observed.campaign.spec.hierarchy)
  if (!zones) return 0
  const known = new Set(placed.map(({ zone }) => zone))
  return [...listTrainingZones(observed, zones)].filter((zone) => !known.has(zone)).length
}

function getZone(node: NodeView, { nodeLabel }: Zones): string {
  // Sites train through the hub.
  return node.site ? '' : (node.labels[nodeLabel] ?? '')
}

function listTrainingZones(observed: Observation, zones: Zones): Set<string> {
  const found = new Set(getPool(observed).map(({ node }) => getZone(node, zones)))
  found.delete('')
  return found
}

/** Applies the zone limit. Zones already in the status take priority, then new zones in name order. */
function limitZones(recorded: string[], training: string[]): string[] {
  const newZones = training.filter((zone) => !recorded.includes(zone)).sort(compareNames)
  return [...recorded, ...newZones].slice(0, MAX_ZONES).sort(compareNames)
}

interface ZoneFacts {
  observed: Observation
  zones: Zones
  zone: string
  nodes: NodeView[]
}

function readPlacement(facts: ZoneFacts, recorded: ZoneStatus | undefined): Placement {
  const { epoch = 0, node = '', pod = '', podUid, placedAt } = recorded ?? {}
  const before: Placement = {
    zone: facts.zone,
    epoch,
    node,
    pod,
    placedAt,
    podUid: podUid ?? facts.observed.edgeControllers.find(({ name }) => pod !== '' && name === pod)?.uid,
    members: facts.nodes.map(({ name }) => name).sort(compareNames),
    hasCandidates: true,
    lostReason: undefined,
    isNodeDeleted: false,
    replaceReason: undefined,
    isAwaited: false,
  }
  return { ...before, isAwaited: shouldNodesWait(facts, before) }
}

/** Nodes wait up to lostAfterSeconds for a disconnected controller, whatever the cause. */
function shouldNodesWait({ observed, zones }: ZoneFacts, before: Placement): boolean {
  const { whenLost, lostAfterSeconds } = zones.controller
  return whenLost === 'Replace' && observed.now - getLastContactMs(observed, before) < lostAfterSeconds * 1000
}

/** When the controller last reached the hub: Infinity if connected now, the epoch's start if never connected. */
function getLastContactMs(observed: Observation, placement: Placement): number {
  const state = findControllerState(observed, placement)
  if (state?.connected) return Infinity
  return Math.max(state?.lastSeenUnixMs ?? 0, Date.parse(placement.placedAt ?? '') || 0)
}

function withoutEdgeController(before: Placement): Placement {
  return { ...before, node: '', pod: '', podUid: undefined, placedAt: undefined }
}

function placeZone(facts: ZoneFacts, before: Placement): Placement {
  if (before.node === '')
    return startEpoch(facts, before, { nodes: listEligibleNodes(facts), replaceReason: undefined })
  const loss = detectNodeLoss(facts, before)
  if (loss) {
    const nodes = loss.shouldMove ? listEligibleNodes(facts) : []
    return startEpoch(
      facts,
      { ...before, lostReason: loss.reason, isNodeDeleted: loss.isNodeDeleted },
      { nodes, replaceReason: loss.reason },
    )
  }
  const ended = detectPodEnd(facts, before)
  const replaceReason = ended ?? detectStuckPod(facts, before)
  if (replaceReason === undefined) return before
  const { here = [], elsewhere = [] } = Object.groupBy(listEligibleNodes(facts), ({ name }) =>
    name === before.node ? 'here' : 'elsewhere',
  )
  // If the controller ever connected from the old node, prefer that node, because it has the controller's state.
  const order = ended === undefined ? [elsewhere] : [elsewhere, here]
  if (hasEverConnected(facts.observed, before)) order.reverse()
  const fallback: Placement = ended === undefined ? before : { ...before, lostReason: ended }
  return startEpoch(facts, fallback, { nodes: order.find(({ length }) => length > 0) ?? [], replaceReason })
}

function findLostReason(facts: ZoneFacts, before: Placement): string | undefined {
  return before.node === ''
    ? undefined
    : (detectNodeLoss(facts, before)?.reason ?? detectPodEnd(facts, before))
}

/** Starts a new epoch on the next of the given nodes. Changes nothing if there are none. */
function startEpoch(
  facts: ZoneFacts,
  before: Placement,
  { nodes, replaceReason }: { nodes: NodeView[]; replaceReason: string | undefined },
): Placement {
  const { observed, zone } = facts
  const node = pickNextNode(preferAsked(observed, nodes), `${observed.campaign.uid}/${zone}`, before.node)
  if (node === undefined) return before
  const epoch = before.epoch + 1
  const pod = getControllerPodName(observed.campaign, zone, epoch)
  const started = { epoch, node, pod, podUid: undefined, placedAt: formatTimestamp(observed.now) }
  const placement: Placement = {
    ...before,
    ...started,
    lostReason: undefined,
    isNodeDeleted: false,
    replaceReason,
  }
  return { ...placement, isAwaited: shouldNodesWait(facts, placement) }
}

/** Lists the nodes that can run the zone's controller now. */
function listEligibleNodes({ observed, zones, nodes }: ZoneFacts): NodeView[] {
  const { nodeSelector } = zones.controller
  const { tolerations } = observed.campaign.spec.template
  return nodes.filter(
    (node) =>
      isReady(node) &&
      matchesSelector(nodeSelector, node.labels) &&
      findObstacle(node, tolerations) === undefined,
  )
}

/** The zone's traffic crosses the controller's link, so avoids nodes that lack speed, allowance or charge. */
function preferAsked(observed: Observation, nodes: NodeView[]): NodeView[] {
  const preferred = nodes.filter(({ name }) => !assessNodes(observed).excluded.has(name))
  return preferred.length > 0 ? preferred : nodes
}

/** Picks the node that follows `last` in a fixed order of salted hashes. `last` is '' for the first placement. */
function pickNextNode(nodes: NodeView[], salt: string, last: string): string | undefined {
  const hashName = (name: string): string => createHash('sha256').update(`${salt}/${name}`).digest('hex')
  const ranked = nodes
    .map(({ name }) => ({ name, rank: hashName(name) }))
    .sort((a, b) => compareNames(a.rank, b.rank))
  const after = last === '' ? undefined : ranked.find(({ rank }) => rank > hashName(last))
  return (after ?? ranked[0])?.name
}

interface Loss {
  reason: string
  /** Whether to move the controller to another node, if one is available. */
  shouldMove: boolean
  isNodeDeleted: boolean
}

function detectNodeLoss({ observed, zones, zone }: ZoneFacts, before: Placement): Loss | undefined {
  const { whenLost, lostAfterSeconds } = zones.controller
  const node = findNode(observed, before.node)
  const shouldMove = whenLost === 'Replace'
  if (!node) return { reason: `node ${before.node} was deleted`, shouldMove, isNodeDeleted: true }
  // The node was relabeled into another zone, so waiting would not help.
  if (getZone(node, zones) !== zone)
    return { reason: `node ${before.node} left the zone`, shouldMove: true, isNodeDeleted: false }
  const { connected = false, lastSeenUnixMs = 0 } = findControllerState(observed, before) ?? {}
  // A controller that was connected recently may just be reconnecting.
  const offlineMs = observed.now - Math.max(Date.parse(node.readySince), lastSeenUnixMs)
  if (node.ready === 'True' || connected || offlineMs < lostAfterSeconds * 1000) return undefined
  return {
    reason: `node ${before.node} has not been Ready since ${node.readySince}`,
    shouldMove,
    isNodeDeleted: false,
  }
}

/** Returns the hub's state for the zone's controller; undefined if the hub reports a different epoch. */
export function findControllerState({ hub }: Observation, { zone, epoch }: Placement): TierState | undefined {
  if (hub.kind !== 'known') return undefined
  return hub.state.tiers.find((tier) => tier.name === zone && tier.epoch === epoch)
}

/**
 * Returns the reason if this epoch's pod is permanently gone. A force-deleted pod may still run, so its name is never
 * reused. A terminating pod does not count as gone, because a successor would share its directory.
 */
function detectPodEnd(facts: ZoneFacts, before: Placement): string | undefined {
  const { pod, podUid } = before
  const found = facts.observed.edgeControllers.find(({ name }) => name === pod)
  if (!found || found.uid !== podUid) return podUid === undefined ? undefined : `pod ${pod} was deleted`
  // A node that rejected this pod would likely reject the next one too, so wait out the grace period.
  if (!isFinished(found) || (!hasEverConnected(facts.observed, before) && isInGracePeriod(facts, before)))
    return undefined
  return `pod ${pod} terminated: ${found.message || found.reason || found.phase}`
}

export function hasEverConnected(observed: Observation, placement: Placement): boolean {
  const { connected = false, lastSeenUnixMs = 0 } = findControllerState(observed, placement) ?? {}
  return connected || lastSeenUnixMs >= Date.parse(placement.placedAt ?? '')
}

/** The grace period doubles per epoch, so that a controller does not keep moving if no node can run it. */
function isInGracePeriod({ observed, zones }: ZoneFacts, before: Placement): boolean {
  const firstMs = Math.max(zones.controller.lostAfterSeconds * 1000, MIN_GRACE_MS)
  const graceMs = Math.min(firstMs * 2 ** (before.epoch - 1), Math.max(firstMs, MAX_GRACE_MS))
  return observed.now - getLastContactMs(observed, before) < graceMs
}

/** Once the grace period has expired, returns why the pod cannot run even though its node is Ready. */
function detectStuckPod(facts: ZoneFacts, before: Placement): string | undefined {
  const { observed, zones } = facts
  const { pod, node } = before
  const found = observed.edgeControllers.find(({ name }) => name === pod)
  const isNodeReady = findNode(observed, node)?.ready === 'True'
  if (zones.controller.whenLost !== 'Replace' || !isNodeReady || isInGracePeriod(facts, before))
    return undefined
  if (!found || found.deleting || found.reason === '') return undefined
  return `the pod failed to run on node ${node}: ${describePodProblem(found)}`
}
