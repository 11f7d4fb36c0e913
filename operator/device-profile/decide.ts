// Decides a DeviceProfile's status and which collector DaemonSet it needs. Pure.
import type { DeviceProfileStatus } from '#crds/device-profile.ts'
import { profileWarnings } from '#crds/profile-warnings.ts'
import { commonStatus, type ConditionFacts, type Verdict } from '#operator/conditions.ts'
import type { EventFact } from '#operator/events.ts'
import { conditionEvents } from '#operator/events.ts'
import type { DaemonSet } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import { selectedNodes } from '#operator/nodes.ts'
import { isReady } from '#operator/objects.ts'
import type { DeviceProfile, NodeView } from '#operator/objects.ts'
import { callsAgent } from './agent-access.ts'
import { collecting } from './collecting.ts'
import { startTrouble, textOfCollection } from './collection.ts'
import { daemonSet } from './daemon-set.ts'
import type { Collection, Observation } from './observe.ts'

export type Action =
  | { kind: 'apply'; desired: Applied<DaemonSet> }
  | { kind: 'delete'; name: string; uid: string | undefined }
  | { kind: 'syncAgentAccess' }

export interface Decision {
  status: DeviceProfileStatus
  actions: Action[]
  requeueAfterMs?: number
}

/** Polled because no event fires when the kubelet updates the agents' Secrets mounted in the operator's pod. */
const ROTATION_POLL_MS = 30_000

export function decide(seen: Observation): Decision {
  const { now, profile, nodes } = seen
  const matching = selectedNodes(profile.spec.nodeSelector, nodes)
  const wanted = wantedCollection(seen)
  const conditions: ConditionFacts[] = [{ type: 'Ready', ...matched(matching) }]
  if (wanted) conditions.push({ type: 'Collecting', ...collecting(profile, matching, wanted) })
  conditions.push(...misconfigured(profile))
  const isProtected = seen.collection?.settings.agentProtection !== undefined
  return {
    status: {
      ...commonStatus(profile, conditions, now),
      matchedNodes: matching.length,
      readyNodes: matching.filter(isReady).length,
      ...(wanted && heard(profile, wanted)),
    },
    // Sync the Secret first, so that new pods start with it.
    actions: isProtected ? [{ kind: 'syncAgentAccess' }, ...actionsFor(seen)] : actionsFor(seen),
    ...(isProtected && callsAgent(profile) && { requeueAfterMs: ROTATION_POLL_MS }),
  }
}

/** Returns undefined if the profile has no sensors or collectors are disabled. */
function wantedCollection({ profile, collection }: Observation): Collection | undefined {
  return profile.spec.sensors?.length ? collection : undefined
}

function matched({ length }: readonly NodeView[]): Verdict {
  return length > 0
    ? { status: 'True', reason: 'NodesMatched', message: `${length} nodes match` }
    : {
        status: 'False',
        reason: 'NoNodesMatched',
        message: 'no node matches spec.nodeSelector',
      }
}

function misconfigured({ spec }: DeviceProfile): ConditionFacts[] {
  const message = profileWarnings(spec).join('; ')
  return message === '' ? [] : [{ type: 'Misconfigured', status: 'True', reason: 'SpecWarnings', message }]
}

/** Keeps the previous counts while the hub is unreachable. */
function heard({ status }: DeviceProfile, { hub }: Collection): DeviceProfileStatus {
  const {
    collectors,
    devices,
    failSafeDevices = 0,
    skipped,
    guessed,
    ignored,
  } = (hub?.kind === 'known' ? hub.state : status) ?? {}
  const counts = Object.entries({ skipped, guessed, ignored }).filter(
    ([, byReason = {}]) => Object.keys(byReason).length > 0,
  )
  return {
    ...(collectors !== undefined && { collectors }),
    ...(devices !== undefined && { devices }),
    ...(failSafeDevices > 0 && { failSafeDevices }),
    ...Object.fromEntries(counts),
  }
}

function actionsFor(seen: Observation): Action[] {
  const { profile, collection } = seen
  const known = collection?.daemonSet
  const isOwn = known?.metadata.ownerReferences?.some(({ uid }) => uid === profile.uid)
  const wanted = wantedCollection(seen)
  // Also removes the DaemonSet of a deleted profile with the same name; the deletion requeues this profile.
  if (known && !(isOwn && wanted)) {
    const { name, uid } = known.metadata
    return [{ kind: 'delete', name, uid }]
  }
  if (!wanted) return []
  const collected = textOfCollection(profile, wanted.models, wanted.settings.agentProtection)
  // Leave the running collectors alone if the new configuration is invalid.
  if (startTrouble(profile, collected) !== undefined) return []
  return [{ kind: 'apply', desired: daemonSet(profile, collected, wanted.settings) }]
}

export function transitions(
  before: DeviceProfileStatus | undefined,
  after: DeviceProfileStatus,
): EventFact[] {
  const rules = {
    warnWhenFalse: ['Ready', 'Collecting'],
    warnWhenTrue: ['Misconfigured'],
    sayWhenTrue: ['Collecting'],
  }
  return conditionEvents(before?.conditions, after.conditions, rules)
}
