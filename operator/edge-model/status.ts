// Builds an EdgeModel's status (admission result, versions, rollout progress) and the events for its changes.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import type { ModelState, ModelVersion, RolloutState } from '#federation/wire/generated/tributary.ts'
import { commonStatus, timestamp } from '#operator/conditions.ts'
import type { EventFact } from '#operator/events.ts'
import { conditionEvents, nodeEvents } from '#operator/events.ts'
import type { NodeView } from '#operator/objects.ts'
import { shownMetrics } from '#operator/shown-metrics.ts'
import { conditionFacts, MAXIMUM_AGENTS, NO_WARNING, phaseOf } from './condition-facts.ts'
import type { Observation } from './decision.ts'
import { nameConflictFacts } from './name-conflict.ts'
import { historyStatus, isHubUnconfirmed, recoveryVerdict } from './recovery.ts'
import { retrainingEvents } from './retraining.ts'
import type { Retraining } from './retraining.ts'
import { labelledNodes } from './rollout-plan.ts'
import { rolloutOf } from './rollout.ts'
import type { Rollout, Wanted } from './rollout.ts'
import { isStarting, rolloutStatus, stagedOf, wantedVersions } from './staged.ts'

export function statusOf(
  seen: Observation,
  serving: readonly NodeView[],
  retraining?: Retraining,
): EdgeModelStatus {
  const { model, hub, now } = seen
  const isRecovering = recoveryVerdict(seen) !== undefined
  if (!isRecovering && isHubStarting(seen) && model.status?.latestVersion !== undefined) return model.status
  const state = hub.kind === 'known' && !isRecovering ? hub.state : undefined
  const rollout = state && rolloutOf(state, wanted(seen, state, serving), seen)
  const facts = [
    ...conditionFacts(seen, rollout),
    ...nameConflictFacts(seen, serving),
    ...(retraining?.facts ?? []),
  ]
  return {
    ...(state && rollout ? facets(state, rollout, stagedOf(seen)) : lastKnown(model.status)),
    ...(isRecovering && whileRecovering(seen, serving)),
    ...(retraining && { retraining: retraining.status }),
    ...commonStatus(model, facts, now),
    phase: phaseOf(facts),
  }
}

function isHubStarting(seen: Observation): boolean {
  return isStarting(seen) || isHubUnconfirmed(seen)
}

/** During recovery the version list is frozen, but the UPDATED column still reflects agent reports. */
function whileRecovering(
  { model, hub }: Observation,
  serving: readonly NodeView[],
): Partial<EdgeModelStatus> {
  const agents = hub.kind === 'known' ? hub.state.agents : []
  const updated = agents.filter(
    ({ connected, version }) => connected && `v${version}` === model.status?.latestVersion,
  )
  return { updated: `${updated.length}/${serving.length}`, agents: [] }
}

function wanted(seen: Observation, state: ModelState, serving: readonly NodeView[]): Wanted {
  return {
    versions: wantedVersions(state, stagedOf(seen)),
    serving,
    labelled: labelledNodes(seen.model, serving),
  }
}

export function transitions(before: EdgeModelStatus | undefined, after: EdgeModelStatus): EventFact[] {
  const latest = after.versions?.[0]?.version
  const version: EventFact[] =
    latest !== undefined && before?.versions?.[0]?.version !== latest
      ? [{ type: 'Normal', reason: 'VersionPublished', note: `latest version is v${latest}` }]
      : []
  return [
    ...version,
    ...recoveryEvents(before, after),
    ...retrainingEvents(before?.retraining, after.retraining),
    ...adoptionEvents(before, after),
    ...rejectionEvents(before, after),
    // A recovery can end before all agents have reconnected.
    ...nodeEvents(
      before?.agents,
      after.agents,
      before?.phase === 'Recovering' ? [...NO_WARNING, 'NoAgent'] : NO_WARNING,
    ),
    ...conditionEvents(before?.conditions, after.conditions, {
      sayWhenTrue: ['Admitted', 'RolledOut', 'Published'],
      sayReasons: { RolledOut: ['AwaitingConfirmation', 'AwaitingPin', 'Paused'] },
      warnReasons: {
        RolledOut: [
          'ProgressDeadlineExceeded',
          'CanariesLost',
          'NoMatchingNodes',
          'RollingBack',
          'RolledBack',
          'VersionNotFound',
          'DiskFull',
          'InternalError',
          'HubOutdated',
        ],
        GatesPassed: ['GateFailed'],
        Published: ['CredentialsMissing', 'PublishDenied', 'VersionTaken', 'PublishFailed', 'HubOutdated'],
      },
      warnWhenFalse: ['RetrainingReady'],
      warnWhenTrue: ['ShortNameAmbiguous'],
    }),
    ...conditionEvents(
      before?.conditions?.filter((condition) => condition.type === 'Admitted'),
      after.conditions?.filter(
        (condition) => condition.type === 'Admitted' && condition.reason !== 'Admitting',
      ),
      { warnWhenFalse: ['Admitted'] },
    ),
  ]
}

/** Detects an adoption: trained versions appear together with a new history UID. */
function adoptionEvents(before: EdgeModelStatus | undefined, after: EdgeModelStatus): EventFact[] {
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

/** Needed because no condition shows a rejection if the next rollout starts immediately. */
function rejectionEvents(before: EdgeModelStatus | undefined, { rollout }: EdgeModelStatus): EventFact[] {
  const { lastRejection, candidateVersion, refusedVersions = [] } = rollout ?? {}
  const isNew = refusedVersions.some((version) => !before?.rollout?.refusedVersions?.includes(version))
  if (!isNew || lastRejection === undefined || candidateVersion === undefined) return []
  return [{ type: 'Warning', reason: 'VersionRejected', note: lastRejection }]
}

function recoveryEvents(before: EdgeModelStatus | undefined, { history }: EdgeModelStatus): EventFact[] {
  const lost =
    history?.lostVersions?.filter((version) => !before?.history?.lostVersions?.includes(version)) ?? []
  if (lost.length === 0) return []
  const note = `the hub has lost these versions, and no node has re-uploaded them yet: ${lost.join(', ')}`
  return [{ type: 'Warning', reason: 'VersionsLost', note }]
}

function facets(
  state: ModelState,
  rollout: Rollout,
  staged: RolloutState | undefined,
): Partial<EdgeModelStatus> {
  const { latest, serving, updated, behind, silent, held } = rollout
  const metric = latest && (latest.metrics['accuracy'] ?? latest.metrics['loss'])
  return {
    ...(latest ? { latestVersion: `v${latest.version}` } : {}),
    updated: `${updated}/${serving.length}`,
    ...(metric === undefined ? {} : { metric: metric.toFixed(3) }),
    ...(state.parameterCount > 0 ? { parameterCount: state.parameterCount } : {}),
    versions: state.versions.slice(0, 10).map(versionOf),
    agents: [...behind, ...silent].slice(0, MAXIMUM_AGENTS),
    ...historyStatus(state.history),
    ...(staged && { rollout: rolloutStatus(staged, held) }),
  }
}

function versionOf(version: ModelVersion): NonNullable<EdgeModelStatus['versions']>[number] {
  const trained = version.campaign !== ''
  return {
    version: version.version,
    digest: version.digest,
    ...(version.parentDigest === '' ? {} : { parentDigest: version.parentDigest }),
    createdAt: timestamp(version.createdUnixMs),
    ...(trained
      ? {
          federatedRound: version.campaign,
          round: version.round,
          participants: version.participants,
          samples: version.samples,
        }
      : {}),
    ...(trained
      ? {
          metrics: shownMetrics(version.metrics),
        }
      : {}),
  }
}

/** Keeps the fields of the previous status that come from the hub. */
function lastKnown(status: EdgeModelStatus | undefined): Partial<EdgeModelStatus> {
  if (!status) return {}
  const { conditions: _conditions, retraining: _retraining, ...kept } = status
  return kept
}
