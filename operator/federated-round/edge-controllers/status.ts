// Builds status.tiers and the ControllersAvailable condition, which also counts the zones over the zone limit.
import type { FederatedRoundStatus } from '#crds/federated-round.ts'
import { zonesOf } from '#crds/hierarchy.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { hubUnreachable, truncate } from '#operator/conditions.ts'
import type { Observation } from '../decision.ts'
import { askedOf } from './plan.ts'
import { furtherZones, obstacleOf, stateOf, wasHeard } from './placement.ts'
import type { Placement, ZoneStatus } from './placement.ts'

/** States in which an edge controller accepts updates. */
const AVAILABLE = ['Connected', 'Delivered', 'QuorumNotReached']
/** Maximum number of zones listed in a message. */
const NAMED = 5

/** @param isOver the status is final, so omit pod UIDs, which only serve to detect deleted pods */
export function zonesStatus(
  seen: Observation,
  placed: Placement[],
  isOver: boolean,
): Partial<FederatedRoundStatus> {
  if (!zonesOf(seen.campaign.spec.hierarchy)) return {}
  const tiers = placed.map(({ podUid, ...placement }) =>
    zoneStatusOf(seen, { ...placement, podUid: isOver ? undefined : podUid }),
  )
  const wanted = tiers.filter(({ state }) => state !== 'Empty')
  return { tiers, zonesProgress: `${wanted.filter(isAvailable).length}/${wanted.length}` }
}

function zoneStatusOf(seen: Observation, placement: Placement): ZoneStatus {
  const { zone, node, pod, podUid, placedAt, epoch, members } = placement
  const current = seen.hub.kind === 'known' ? seen.hub.state.current : undefined
  const state = stateOf(seen, placement)
  const fresh = state?.round === current?.round ? state : undefined
  const said = stateAndMessage(seen, placement)
  return {
    zone,
    state: truncate(said.state, 64),
    node,
    pod,
    epoch,
    ...(podUid === undefined ? {} : { podUid }),
    ...(placedAt === undefined ? {} : { placedAt }),
    received: fresh?.received ?? 0,
    wanted: fresh?.wanted ?? askedOf(members, current?.participants ?? []),
    ...(said.message === '' ? {} : { message: truncate(said.message, 512) }),
  }
}

interface Said {
  state: string
  message: string
}

/** The first problem found wins, in this order: the zone, the node, the connection, the controller's own report. */
function stateAndMessage(seen: Observation, placement: Placement): Said {
  const { node, lost, trains } = placement
  if (!trains) return { state: 'Empty', message: 'no node in the zone matches the campaign anymore' }
  if (node === '' && !hasBegun(seen)) return { state: 'Starting', message: 'no round has started yet' }
  if (node === '')
    return {
      state: 'NoNode',
      message:
        "no Ready node in this zone matches the controller's nodeSelector and tolerations; its nodes connect directly to the hub",
    }
  if (lost !== undefined) return { state: 'Lost', message: lost }
  const state = stateOf(seen, placement)
  if (!state?.connected) return unheard(seen, placement)
  if (state.problemReason !== '') return { state: state.problemReason, message: state.problemMessage }
  return { state: state.delivered ? 'Delivered' : 'Connected', message: '' }
}

/** Edge controllers are not placed until the first round starts. */
function hasBegun({ hub }: Observation): boolean {
  return hub.kind === 'known' && hub.state.current !== undefined
}

/** Explains why the edge controller is not connected to the hub. */
function unheard(seen: Observation, placement: Placement): Said {
  const pod = seen.edgeControllers.find(({ name }) => name === placement.pod)
  const obstacle = pod ? obstacleOf(pod) : ''
  if (!pod || isNew(seen, placement))
    return { state: 'Starting', message: obstacle || (placement.because ?? '') }
  const silent =
    pod.phase === 'Running'
      ? 'the edge controller is running but is not connected to the hub'
      : `the edge controller pod is ${pod.phase}`
  return { state: 'NotConnected', message: obstacle || silent }
}

/** Whether the epoch began so recently that the pod may still be starting. */
function isNew(seen: Observation, placement: Placement): boolean {
  const controller = zonesOf(seen.campaign.spec.hierarchy)?.controller
  const placedMs = Date.parse(placement.placedAt ?? '')
  return !wasHeard(seen, placement) && seen.now - placedMs < (controller?.lostAfterSeconds ?? 0) * 1000
}

const isAvailable = ({ state }: ZoneStatus): boolean => AVAILABLE.includes(state)

/** Returns no condition for a campaign without zones. */
export function edgeControllersFact(seen: Observation, placed: Placement[]): ConditionFacts[] {
  const zones = zonesOf(seen.campaign.spec.hierarchy)
  if (!zones) return []
  const type = 'ControllersAvailable'
  if (seen.hub.kind === 'unreachable') return [{ type, ...hubUnreachable(seen.hub.message) }]
  const tiers = placed
    .map((placement) => zoneStatusOf(seen, placement))
    .filter(({ state }) => state !== 'Empty')
  if (tiers.length === 0) {
    const message = `no matching node has the label ${zones.nodeLabel}; all nodes connect directly to the hub`
    return [{ type, status: 'False', reason: 'NoZones', message }]
  }
  const missing = tiers.filter((tier) => !isAvailable(tier))
  const verdict = verdictOf(missing)
  const message = `${tiers.length - missing.length} of ${tiers.length} zones have a working edge controller`
  return [{ type, ...verdict, message: message + named(missing) + further(furtherZones(seen, placed)) }]
}

function verdictOf(missing: ZoneStatus[]): Omit<Verdict, 'message'> {
  if (missing.length === 0) return { status: 'True', reason: 'AllConnected' }
  if (missing.every(({ state }) => state === 'Starting'))
    return { status: 'Unknown', reason: 'ControllersStarting' }
  if (missing.some(({ state }) => state === 'DiskFull')) return { status: 'False', reason: 'DiskFull' }
  return { status: 'False', reason: 'ControllersMissing' }
}

function named(missing: ZoneStatus[]): string {
  if (missing.length === 0) return ''
  const names = missing.slice(0, NAMED).map(({ zone, state }) => `${zone} (${state})`)
  return `; not working: ${names.join(', ')}${missing.length > NAMED ? ` and ${missing.length - NAMED} more` : ''}`
}

function further(count: number): string {
  return count === 0 ? '' : `; nodes in ${count} more zones (over the zone limit) connect directly to the hub`
}
