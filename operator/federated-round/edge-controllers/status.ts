// Builds status.tiers and the ControllersAvailable condition. The condition also reports excess zones.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { campaignProblem } from '#crds/problems/problems.ts'
import { formatList, truncate } from '#util/text/shorten.ts'
import type { ConditionInput, ConditionState } from '#operator/runtime/conditions.ts'
import { hubUnreachable } from '#operator/runtime/conditions.ts'
import type { Observation } from '../types.ts'
import { countSelected } from './plan.ts'
import { countExcessZones, findControllerState, hasEverConnected } from './placement.ts'
import type { Placement, ZoneStatus } from './placement.ts'
import { describePodProblem } from './pod-state.ts'

/** States in which an edge controller accepts updates. */
const AVAILABLE_STATES = ['Connected', 'Delivered', 'QuorumNotReached']
const MAX_LISTED_ZONES = 5

/** Omits the pod UIDs once the campaign is over, because they are needed only to detect deleted pods. */
export function buildZonesStatus(
  observed: Observation,
  placements: Placement[],
  isOver: boolean,
): Partial<FederatedRoundStatus> {
  if (!getZoneSettings(observed.campaign.spec.hierarchy)) return {}
  const tiers = placements.map(({ podUid, ...placement }) =>
    toZoneStatus(observed, { ...placement, podUid: isOver ? undefined : podUid }),
  )
  const wanted = tiers.filter(({ state }) => state !== 'Empty')
  return { tiers, zonesProgress: `${wanted.filter(isAvailable).length}/${wanted.length}` }
}

function toZoneStatus(observed: Observation, placement: Placement): ZoneStatus {
  const { zone, node, pod, podUid, placedAt, epoch, members } = placement
  const current = observed.hub.kind === 'known' ? observed.hub.state.current : undefined
  const state = findControllerState(observed, placement)
  const fresh = state?.round === current?.round ? state : undefined
  const diagnosis = diagnoseZone(observed, placement)
  return {
    zone,
    state: truncate(diagnosis.state, 64),
    node,
    pod,
    epoch,
    ...(podUid === undefined ? {} : { podUid }),
    ...(placedAt === undefined ? {} : { placedAt }),
    received: fresh?.received ?? 0,
    wanted: fresh?.wanted ?? countSelected(members, current?.participants ?? []),
    ...(diagnosis.message === '' ? {} : { message: truncate(diagnosis.message, 512) }),
  }
}

interface Diagnosis {
  state: string
  message: string
}

/** The first problem found wins, in this order: the zone, the node, the connection, the controller's own report. */
function diagnoseZone(observed: Observation, placement: Placement): Diagnosis {
  const { node, lostReason, hasCandidates } = placement
  if (!hasCandidates) return { state: 'Empty', message: 'no node in the zone matches the campaign anymore' }
  if (node === '' && !hasStarted(observed)) return { state: 'Starting', message: 'no round has started yet' }
  if (node === '')
    return {
      state: 'NoNode',
      message:
        "no Ready node in this zone matches the controller's nodeSelector and tolerations; its nodes connect directly to the hub",
    }
  if (lostReason !== undefined) return { state: 'Lost', message: lostReason }
  const state = findControllerState(observed, placement)
  if (!state?.connected) return diagnoseDisconnected(observed, placement)
  if (state.problemReason !== '') return { state: state.problemReason, message: state.problemMessage }
  return { state: state.delivered ? 'Delivered' : 'Connected', message: '' }
}

/** Edge controllers are not placed until the first round starts. */
function hasStarted({ hub }: Observation): boolean {
  return hub.kind === 'known' && hub.state.current !== undefined
}

function diagnoseDisconnected(observed: Observation, placement: Placement): Diagnosis {
  const pod = observed.edgeControllers.find(({ name }) => name === placement.pod)
  const podProblem = pod ? describePodProblem(pod) : ''
  if (!pod || isStarting(observed, placement))
    return { state: 'Starting', message: podProblem || (placement.replaceReason ?? '') }
  const fallback =
    pod.phase === 'Running'
      ? 'the edge controller is running but is not connected to the hub'
      : `the edge controller pod is ${pod.phase}`
  return { state: 'NotConnected', message: podProblem || fallback }
}

/** Whether the epoch began so recently that the pod may still be starting. */
function isStarting(observed: Observation, placement: Placement): boolean {
  const controller = getZoneSettings(observed.campaign.spec.hierarchy)?.controller
  const placedMs = Date.parse(placement.placedAt ?? '')
  return (
    !hasEverConnected(observed, placement) &&
    observed.now - placedMs < (controller?.lostAfterSeconds ?? 0) * 1000
  )
}

const isAvailable = ({ state }: ZoneStatus): boolean => AVAILABLE_STATES.includes(state)

export function buildControllerConditions(observed: Observation, placements: Placement[]): ConditionInput[] {
  const zones = getZoneSettings(observed.campaign.spec.hierarchy)
  if (!zones) return []
  const type = 'ControllersAvailable'
  if (observed.hub.kind === 'unreachable') return [{ type, ...hubUnreachable(observed.hub.message) }]
  const tiers = placements
    .map((placement) => toZoneStatus(observed, placement))
    .filter(({ state }) => state !== 'Empty')
  if (tiers.length === 0) return [{ type, status: 'False', ...campaignProblem('NoZones', zones.nodeLabel) }]
  const missing = tiers.filter((tier) => !isAvailable(tier))
  const verdict = evaluateAvailability(missing)
  const message = `${tiers.length - missing.length} of ${tiers.length} zones have a working edge controller`
  return [
    {
      type,
      ...verdict,
      message:
        message + formatMissingZones(missing) + formatExcessZones(countExcessZones(observed, placements)),
    },
  ]
}

function evaluateAvailability(missing: ZoneStatus[]): Omit<ConditionState, 'message'> {
  if (missing.length === 0) return { status: 'True', reason: 'AllConnected' }
  if (missing.every(({ state }) => state === 'Starting'))
    return { status: 'Unknown', reason: 'ControllersStarting' }
  if (missing.some(({ state }) => state === 'DiskFull')) return { status: 'False', reason: 'DiskFull' }
  return { status: 'False', reason: 'ControllersMissing' }
}

function formatMissingZones(missing: ZoneStatus[]): string {
  if (missing.length === 0) return ''
  const names = missing.map(({ zone, state }) => `${zone} (${state})`)
  return `; not working: ${formatList(names, MAX_LISTED_ZONES)}`
}

function formatExcessZones(count: number): string {
  return count === 0 ? '' : `; nodes in ${count} more zones (over the zone limit) connect directly to the hub`
}
