// Decides a DeviceProfile's status and which collector DaemonSet it needs. Pure.
import { findConfigError, needsCollectors, serializeLearned } from '#collection/collector-config.ts'
import { describeModels } from '#collection/describe-model.ts'
import type { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import { listReports } from '#crds/device-profile/twins.ts'
import { profileWarnings } from '#crds/device-profile/warnings.ts'
import { profileProblem } from '#crds/problems/problems.ts'
import type { TwinPlan } from '#federation/wire/generated/tributary.ts'
import { buildCommonStatus, type ConditionInput, type ConditionState } from '../runtime/conditions.ts'
import type { StatusEvent } from '../runtime/status-events.ts'
import { conditionEvents } from '../runtime/status-events.ts'
import type { DaemonSet } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import { selectNodes } from '../runtime/nodes.ts'
import { isReady } from '../runtime/types.ts'
import type { DeviceProfile, NodeView } from '../runtime/types.ts'
import { buildNodeConfig, callsAgent } from './agent-access.ts'
import { evaluateCollecting } from './collecting-condition.ts'
import { buildCollectorStatus, buildOfflineStatus } from './collector-status.ts'
import { planDaemonSet } from './daemon-set.ts'
import type { CollectionView, Observation } from './observe.ts'
import { buildOffersStatus, evaluateOffers } from './offers-condition.ts'
import { buildPrivacyConditions } from './privacy.ts'
import { buildTwinsStatus, evaluateReporting } from './reporting-condition.ts'
import { planTwins } from './twin-plan.ts'

export type Action =
  | { kind: 'apply'; desired: Applied<DaemonSet> }
  | { kind: 'delete'; name: string; uid: string | undefined }
  | { kind: 'syncAgentAccess' }
  | { kind: 'applyTwinPlan'; plan: TwinPlan }

export interface Decision {
  status: DeviceProfileStatus
  actions: Action[]
  requeueAfterMs?: number
}

/** Polling interval for rotated agent Secrets: no event fires when the kubelet updates the mounted files. */
const ROTATION_POLL_MS = 30_000

export function decide(observed: Observation): Decision {
  const { now, profile, nodes } = observed
  const selected = selectNodes(profile.spec, profile.namespace, nodes)
  if (observed.isNamespaceTerminating) return decideTermination(observed, selected)
  // Sites get no collector pod from this profile, because a site's owner configures its collector.
  const matching = profile.spec.includeSites ? selected.filter(({ site }) => !site) : selected
  const desired = getDesiredCollection(observed)
  const conditions: ConditionInput[] = [{ type: 'Ready', ...evaluateNodeMatch(selected) }]
  if (desired) conditions.push(...buildCollectorConditions(profile, selected, desired))
  if (desired) conditions.push(...buildPrivacyConditions(profile, observed.protectedDatasets))
  conditions.push(...buildWarningConditions(profile))
  const isProtected = observed.collection?.settings.agentProtection !== undefined
  const plan = planTwins(profile, matching, observed.collection)
  return {
    status: {
      ...buildCommonStatus(profile, conditions, now),
      ...countNodes(selected),
      ...(desired
        ? {
            ...buildCollectorStatus(profile, matching, desired),
            ...buildOffersStatus(profile, desired),
          }
        : buildOfflineStatus(matching)),
      ...buildTwinsStatus(profile, observed.collection),
    },
    // Sync the Secret first, so that new pods start with it.
    actions: [
      ...(isProtected ? [{ kind: 'syncAgentAccess' } as const] : []),
      ...(plan ? [{ kind: 'applyTwinPlan', plan } as const] : []),
      ...planActions(observed),
    ],
    ...(isProtected && callsAgent(profile) && { requeueAfterMs: ROTATION_POLL_MS }),
  }
}

/** Kubernetes deletes the collectors with the namespace, so the status drops what it said about them. */
function decideTermination({ now, profile }: Observation, selected: readonly NodeView[]): Decision {
  const problem = profileProblem('NamespaceTerminating', profile.namespace)
  const common = buildCommonStatus(profile, [{ type: 'Ready', status: 'False', ...problem }], now)
  // The hub's twins are removed with the profile only if its status has this field.
  const twins = profile.status?.twins
  return { status: { ...common, ...countNodes(selected), ...(twins && { twins }) }, actions: [] }
}

function countNodes(nodes: readonly NodeView[]): Pick<DeviceProfileStatus, 'matchedNodes' | 'readyNodes'> {
  return { matchedNodes: nodes.length, readyNodes: nodes.filter(isReady).length }
}

function buildCollectorConditions(
  profile: DeviceProfile,
  selected: readonly NodeView[],
  collection: CollectionView,
): ConditionInput[] {
  const { sensors, microcontrollers } = profile.spec
  const nodes = selected.filter(({ site }) => !site)
  return [
    sensors?.length ? [{ type: 'Collecting', ...evaluateCollecting(profile, selected, collection) }] : [],
    listReports(profile.spec).length > 0
      ? [{ type: 'Reporting', ...evaluateReporting(profile, nodes, collection) }]
      : [],
    microcontrollers ? [{ type: 'ModelsOffered', ...evaluateOffers(profile, nodes, collection) }] : [],
  ].flat()
}

/** Returns undefined if the profile needs no collectors or they are disabled. */
function getDesiredCollection({ profile, collection }: Observation): CollectionView | undefined {
  return needsCollectors(profile) ? collection : undefined
}

function evaluateNodeMatch({ length }: readonly NodeView[]): ConditionState {
  return length > 0
    ? { status: 'True', ...profileProblem('NodesMatched', length) }
    : { status: 'False', ...profileProblem('NoNodesMatched') }
}

function buildWarningConditions({ spec }: DeviceProfile): ConditionInput[] {
  const message = profileWarnings(spec).join('; ')
  return message === '' ? [] : [{ type: 'Misconfigured', status: 'True', reason: 'SpecWarnings', message }]
}

function planActions(observed: Observation): Action[] {
  const { profile, collection } = observed
  const existing = collection?.daemonSet
  const isOwn = existing?.metadata.ownerReferences?.some(({ uid }) => uid === profile.uid)
  const desired = getDesiredCollection(observed)
  // The DaemonSet may belong to a deleted profile with this name. Deleting the DaemonSet requeues this profile.
  if (existing && !(isOwn && desired)) {
    const { name, uid } = existing.metadata
    return [{ kind: 'delete', name, uid }]
  }
  if (!desired) return []
  const config = buildNodeConfig(profile, desired.models, desired.settings.agentProtection)
  // Leave the running collectors alone if the new configuration is invalid.
  if (findConfigError(profile, config) !== undefined) return []
  const settings = { ...desired.settings, learned: serializeLearned(profile, describeModels(desired.models)) }
  return [{ kind: 'apply', desired: planDaemonSet(existing, profile, config, settings) }]
}

export function deriveEvents(
  before: DeviceProfileStatus | undefined,
  after: DeviceProfileStatus,
): StatusEvent[] {
  return conditionEvents('DeviceProfile', before?.conditions, after.conditions)
}
