// Builds an EdgeModel's status (admission result, versions, rollout progress) and the events for its changes.
import { withCoverage, withCoverageColumn } from '#crds/common/coverage.ts'
import { type EdgeModelStatus, MAX_UNLISTED_REASONS } from '#crds/edge-model/edge-model.ts'
import { formatMetricValue } from '#crds/federated-round/privacy-status.ts'
import { MAX_LISTED } from '#crds/problems/nodes/groups.ts'
import type { ModelState, ModelVersion, RolloutState } from '#federation/wire/generated/tributary.ts'
import { truncate } from '#util/text/shorten.ts'
import { checkAgentMemory } from '../runtime/agent-memory.ts'
import { buildCommonStatus, type ConditionInput, formatTimestamp } from '../runtime/conditions.ts'
import type { StatusEvent } from '../runtime/status-events.ts'
import { conditionEvents, nodeEvents } from '../runtime/status-events.ts'
import type { NodeView } from '../runtime/types.ts'
import { findMetric } from '#federation/metrics/settings.ts'
import { toStatusMetrics } from '#crds/round-summary/rounding.ts'
import { buildConditions, countUnlistedAgents, derivePhase } from './conditions.ts'
import type { Observation } from './types.ts'
import { buildNameConflictConditions } from './name-conflict.ts'
import { buildPersonalizationStatus } from './personalization.ts'
import { buildPrivacyConditions, toPrivacyStatus } from './privacy.ts'
import { buildHistoryStatus, isHubUnconfirmed, evaluateRecovery } from './recovery.ts'
import { buildRetentionConditions } from './retention.ts'
import { retrainingEvents } from './retraining.ts'
import type { Retraining } from './retraining.ts'
import { listHeldNodes } from './rollout-plan.ts'
import { buildThreadsConditions } from './serving-threads.ts'
import {
  buildChangedFileConditions,
  buildSourceConditions,
  buildSourceStatus,
  sourceEvents,
} from './source.ts'
import { BENIGN_REASONS, listAgentIssues, summarizeAgents } from './agent-summary.ts'
import type { AgentSummary, RolloutTarget } from './agent-summary.ts'
import {
  isRolloutStarting,
  buildRolloutStatus,
  getStagedRollout,
  listAllowedVersions,
} from './staged-rollout.ts'
import { buildTfliteConditions, toQuantizationStatus } from './tflite-form.ts'
import { buildFormatStatus, buildSettingsConditions, hasWeightsOnly } from './weights-only.ts'
import { buildWithheldConditions } from './withheld.ts'

export function buildStatus(
  observed: Observation,
  serving: readonly NodeView[],
  retraining?: Retraining,
): EdgeModelStatus {
  const { model, hub, now } = observed
  const isRecovering = evaluateRecovery(observed) !== undefined
  if (!isRecovering && isHubStarting(observed) && model.status?.latestVersion !== undefined)
    return model.status
  const state = hub.kind === 'known' && !isRecovering ? hub.state : undefined
  const rollout = state && summarizeAgents(state, getRolloutTarget(observed, state, serving), observed)
  const hubFields =
    state && rollout
      ? {
          ...buildHubFields(state, rollout, getStagedRollout(observed)),
          ...buildMetricStatus(observed, rollout),
          ...buildFormatStatus(observed),
          ...buildSourceStatus(observed),
          ...buildPersonalizationStatus(observed, state, serving),
        }
      : keepHubFields(observed)
  const conditions = [
    ...buildConditions(observed, rollout),
    ...buildTrustConditions(observed),
    ...buildWithheldConditions(observed, state),
    ...buildSourceConditions(observed, state !== undefined),
    ...buildChangedFileConditions(observed, state !== undefined),
    ...buildNameConflictConditions(observed, serving),
    ...buildThreadsConditions(observed, serving),
    ...buildSettingsConditions(observed),
    ...buildRetentionConditions(observed),
    ...buildTfliteConditions(observed, state),
    ...buildMemoryConditions(observed, state),
    ...buildPrivacyConditions(observed, hubFields),
    ...(retraining?.facts ?? []),
  ]
  return {
    ...hubFields,
    ...(isRecovering && buildRecoveryStatus(observed, serving)),
    ...(retraining && { retraining: retraining.status }),
    ...buildCommonStatus(model, conditions, now),
    phase: derivePhase(conditions),
  }
}

/** The warning never affects Ready. It is kept while the hub's state is missing, so that its event is not repeated. */
function buildMemoryConditions(observed: Observation, state: ModelState | undefined): ConditionInput[] {
  const { model, agentLimitBytes } = observed
  if (!model.spec.serving || hasWeightsOnly(observed)) return []
  const message = state
    ? checkAgentMemory(state.versions[0]?.size ?? 0, agentLimitBytes)
    : model.status?.conditions?.find(({ type }) => type === 'FitsMemory')?.message
  return message === undefined
    ? []
    : [{ type: 'FitsMemory', status: 'False', reason: 'AgentMemoryLow', message }]
}

function buildTrustConditions({ hub }: Observation): ConditionInput[] {
  if (hub.kind === 'known' || !hub.isUntrusted) return []
  return [{ type: 'HubTrusted', status: 'False', reason: 'KeysChanged', message: hub.message }]
}

function isHubStarting(observed: Observation): boolean {
  return isRolloutStarting(observed) || isHubUnconfirmed(observed)
}

/** During recovery the version list is frozen, but the UPDATED column still reflects agent reports. */
function buildRecoveryStatus(
  { model, hub }: Observation,
  serving: readonly NodeView[],
): Partial<EdgeModelStatus> {
  const agents = hub.kind === 'known' ? hub.state.agents : []
  const updated = agents.filter(
    ({ connected, version }) => connected && `v${version}` === model.status?.latestVersion,
  )
  const cleared = model.status?.unlistedAgents && { unlistedAgents: {} }
  return { updated: `${updated.length}/${serving.length}`, agents: [], ...cleared }
}

function getRolloutTarget(
  observed: Observation,
  state: ModelState,
  serving: readonly NodeView[],
): RolloutTarget {
  const lacksNodes = (state.servingNodeCount ?? Infinity) < serving.length
  const listed = new Set(observed.model.status?.agents?.map(({ node }) => node))
  return {
    isUnplanned: (node) => lacksNodes && !listed.has(node),
    versions: listAllowedVersions(state, getStagedRollout(observed)),
    serving,
    heldByLabel: listHeldNodes(observed.model, serving),
  }
}

export function deriveEvents(before: EdgeModelStatus | undefined, after: EdgeModelStatus): StatusEvent[] {
  const latest = after.versions?.[0]?.version
  const version: StatusEvent[] =
    latest !== undefined && before?.versions?.[0]?.version !== latest
      ? [{ type: 'Normal', reason: 'VersionPublished', note: `latest version is v${latest}` }]
      : []
  return [
    ...version,
    ...sourceEvents(before, after),
    ...recoveryEvents(before, after),
    ...retrainingEvents(before?.retraining, after.retraining),
    ...adoptionEvents(before, after),
    ...rejectionEvents(before, after),
    // A recovery can end before all agents have reconnected.
    ...nodeEvents(
      before?.agents,
      after.agents,
      before?.phase === 'Recovering' ? [...BENIGN_REASONS, 'NoAgent'] : BENIGN_REASONS,
    ),
    ...nodeEvents(before?.personalization?.rejections, after.personalization?.rejections, []),
    ...conditionEvents(
      'EdgeModel',
      before?.conditions,
      after.conditions?.filter(({ type }) => type !== 'SourceImported'),
    ),
  ]
}

/** Detects an adoption: trained versions appear together with a new history UID. */
function adoptionEvents(before: EdgeModelStatus | undefined, after: EdgeModelStatus): StatusEvent[] {
  const isTrained = (status?: EdgeModelStatus): boolean => (status?.versions?.[0]?.version ?? 0) > 1
  const uid = after.history?.uid
  if (uid === undefined || uid === before?.history?.uid || isTrained(before) || !isTrained(after)) return []
  return [
    {
      type: 'Normal',
      reason: 'VersionsAdopted',
      note: `adopted the versions that were signed for UID ${uid}`,
    },
  ]
}

/** Warns about a rejected version, because no condition shows the rejection if the next rollout starts at once. */
function rejectionEvents(before: EdgeModelStatus | undefined, { rollout }: EdgeModelStatus): StatusEvent[] {
  const { lastRejection, candidateVersion, refusedVersions = [] } = rollout ?? {}
  const isNew = refusedVersions.some((version) => !before?.rollout?.refusedVersions?.includes(version))
  if (!isNew || lastRejection === undefined || candidateVersion === undefined) return []
  return [{ type: 'Warning', reason: 'VersionRejected', note: lastRejection }]
}

function recoveryEvents(before: EdgeModelStatus | undefined, { history }: EdgeModelStatus): StatusEvent[] {
  const lost =
    history?.lostVersions?.filter((version) => !before?.history?.lostVersions?.includes(version)) ?? []
  if (lost.length === 0) return []
  const note = `the hub has lost these versions, and no node has re-uploaded them yet: ${lost.join(', ')}`
  return [{ type: 'Warning', reason: 'VersionsLost', note }]
}

/**
 * Returns the latest version's metric, or nothing if a refit trained that version: a refit holds out too few samples.
 * Once blank in the status, a version's metric stays blank, because the refit's campaign may have been deleted.
 */
function buildMetricStatus(
  { refits = [], model: { status } }: Observation,
  { latest }: AgentSummary,
): Partial<EdgeModelStatus> {
  if (!latest) return {}
  const wasBlank = status?.latestVersion === `v${latest.version}` && status.metric === undefined
  return wasBlank || refits.includes(latest.campaign) ? {} : formatMetric(latest)
}

/** A container trainer's own metric, such as mAP, says more than its loss. Of several, the first by name is shown. */
function formatMetric(
  version: ModelVersion,
): Pick<EdgeModelStatus, 'metric' | 'metricName' | 'metricCoverage'> {
  const { metrics } = version
  const [own = 'loss'] = Object.keys(metrics)
    .filter((name) => !findMetric(name))
    .sort()
  const metricName = 'accuracy' in metrics ? 'accuracy' : own
  const value = metrics[metricName]
  if (value === undefined) return {}
  return {
    metric: formatMetricValue(value, toPrivacyStatus(version).privacy?.metricError),
    metricName,
    ...withCoverageColumn(version.coverage),
  }
}

function buildHubFields(
  state: ModelState,
  rollout: AgentSummary,
  staged: RolloutState | undefined,
): Partial<EdgeModelStatus> {
  const { latest, serving, updated, held } = rollout
  const unlisted = countUnlistedAgents(rollout).slice(0, MAX_UNLISTED_REASONS)
  return {
    ...(latest ? { latestVersion: `v${latest.version}` } : {}),
    updated: `${updated}/${serving.length}`,
    ...(state.parameterCount > 0 ? { parameterCount: state.parameterCount } : {}),
    versions: state.versions.slice(0, 10).map(toVersionStatus),
    agents: listAgentIssues(rollout).slice(0, MAX_LISTED),
    ...(unlisted.length > 0 && { unlistedAgents: Object.fromEntries(unlisted) }),
    ...buildHistoryStatus(state.history),
    ...(staged && { rollout: buildRolloutStatus(staged, held) }),
  }
}

function toVersionStatus(version: ModelVersion): NonNullable<EdgeModelStatus['versions']>[number] {
  const { campaign, round, participants, samples, origin, warning } = version
  const isTrained = campaign !== ''
  // A promoted version has the results of the campaign that trained it elsewhere.
  const hasResults = isTrained || version.parentDigest !== ''
  return {
    version: version.version,
    digest: version.digest,
    ...(version.parentDigest === '' ? {} : { parentDigest: version.parentDigest }),
    ...(origin && {
      origin: { type: origin.type, ...(origin.uri && { uri: origin.uri }), digest: origin.digest },
    }),
    ...(warning && { warning: truncate(warning, 512) }),
    createdAt: formatTimestamp(version.createdUnixMs),
    ...(isTrained && { federatedRound: campaign, round }),
    ...(hasResults && {
      participants,
      ...(samples > 0 && { samples }),
      metrics: toStatusMetrics(version.metrics),
      ...withCoverage(version.coverage),
    }),
    ...toQuantizationStatus(version),
    ...toPrivacyStatus(version),
  }
}

/** Keeps the fields of the previous status that come from the hub. */
function keepHubFields({ model: { status }, hub }: Observation): Partial<EdgeModelStatus> {
  if (!status) return {}
  const { conditions: _conditions, retraining: _retraining, ...kept } = status
  // Nodes keep serving while the hub is down. After a change of keys, an agent that restarts serves nothing.
  const { updated: _updated, ...uncounted } = kept
  return hub.kind === 'unreachable' && hub.isUntrusted ? uncounted : kept
}
