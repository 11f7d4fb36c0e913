// Maps the state of a staged rollout, which the hub plans and evaluates, to conditions and status fields. Pure.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import type { Reason } from '#crds/reasons.ts'
import { ModelVersion } from '#federation/wire/generated/tributary.ts'
import type { GateState, ModelState, RolloutState } from '#federation/wire/generated/tributary.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { timestamp, truncate } from '#operator/conditions.ts'
import { digestOfRollout } from '#operator/rollout-digest.ts'
import type { Observation } from './decision.ts'

/** Hub reasons for which RolledOut is True; the next list has those for which it is False. */
const ENDED_WELL: readonly Reason[] = ['AllAgentsUpdated', 'Pinned', 'NotServed']
const NOT_YET: readonly Reason[] = [
  ...(['RollingOut', 'Soaking', 'Measuring', 'WaitingForWindow', 'AwaitingConfirmation'] as const),
  ...(['AwaitingPin', 'Paused', 'ProgressDeadlineExceeded', 'RollingBack', 'RolledBack'] as const),
  ...(['VersionNotFound', 'Admitting', 'NodesNotReady', 'AgentsNotConnected', 'AgentsFailing'] as const),
  ...(['DiskFull', 'InternalError', 'NoMatchingNodes', 'CanariesLost', 'HubOutdated'] as const),
]

/** Fields that a hub of release 0.2.0 ignores. */
const REQUEST_FIELDS = ['abort', 'reject', 'retry', 'promote'] as const

interface Staged extends RolloutState {
  /** The state reflects an earlier spec.rollout. */
  isSpecPending?: boolean
}

/** Returns undefined without spec.rollout, or if the hub has not reported the rollout's progress. */
export function stagedOf(seen: Observation): Staged | undefined {
  const state = answerOf(seen)
  const { rollout } = seen.model.spec
  if (!state || !rollout || isStarting(seen)) return undefined
  if (state.specDigest !== undefined)
    return { ...state, isSpecPending: state.specDigest !== digestOfRollout(JSON.stringify(rollout)) }
  const ignored = REQUEST_FIELDS.filter((field) => rollout[field]).map((field) => `spec.rollout.${field}`)
  if (ignored.length === 0) return state
  const message = `the hub runs an older release and ignores ${ignored.join(', ')}: upgrade it, or pin a version; ${state.message}`
  return { ...state, reason: 'HubOutdated', message }
}

function answerOf({ model, hub }: Observation): RolloutState | undefined {
  return model.spec.rollout && hub.kind === 'known' ? hub.state.rollout : undefined
}

/** Whether the hub has just started or just received the plan, and has not evaluated the fleet yet. */
export function isStarting(seen: Observation): boolean {
  return answerOf(seen)?.reason === ''
}

/** Whether spec.rollout is set but the hub has reported no progress for it. */
export function isUnanswered(seen: Observation): boolean {
  return seen.model.spec.rollout !== undefined && stagedOf(seen) === undefined
}

/** If an earlier reconcile sent the plan and the hub still reports no rollout, the hub is an older release. */
export function isOutdated(seen: Observation): boolean {
  const { status, generation } = seen.model
  return isUnanswered(seen) && !isStarting(seen) && status?.observedGeneration === generation
}

/**
 * Lists the versions that agents may serve, in order: the candidate, the stable version (for nodes that no step has
 * reached), and the versions of nodes that are ahead.
 */
export function wantedVersions({ versions }: ModelState, staged: RolloutState | undefined): ModelVersion[] {
  if (!staged) return versions.slice(0, 1)
  const { candidate, stable, ahead } = staged
  return [candidate, stable, ...ahead]
    .filter((version) => version > 0)
    .map(
      (version) => versions.find((each) => each.version === version) ?? ModelVersion.fromPartial({ version }),
    )
}

export function stagedFact({ reason, message: summary, warnings }: RolloutState): Verdict {
  const message = [summary, ...warnings.filter((warning) => !summary.includes(warning))].join('; ')
  const isOneOf = (reasons: readonly Reason[]) => reasons.find((each) => each === reason)
  const ended = isOneOf(ENDED_WELL)
  // A newer hub may send unknown reasons; report those as RollingOut.
  return ended
    ? { status: 'True', reason: ended, message }
    : { status: 'False', reason: isOneOf(NOT_YET) ?? 'RollingOut', message }
}

/** Returns no condition if there are no gates, or they have not evaluated a version yet. */
export function gatesFact(gates: readonly GateState[]): ConditionFacts[] {
  if (gates.length === 0) return []
  const named = (which: (gate: GateState) => boolean) => gates.filter(which).map(({ metric }) => metric)
  const failed = named(({ verdict }) => verdict === 'Failed')
  const open = named(({ verdict }) => verdict !== 'Passed')
  const unmeasured = named(({ verdict, total }) => verdict !== 'Passed' && total === 0)
  const told = (status: Verdict['status'], reason: Reason, message: string): ConditionFacts[] => [
    { type: 'GatesPassed', status, reason, message },
  ]
  if (failed.length > 0) return told('False', 'GateFailed', `threshold violated for ${failed.join(', ')}`)
  if (unmeasured.length > 0)
    return told('Unknown', 'NoMeasurements', `no measurements recorded for ${unmeasured.join(', ')}`)
  if (open.length > 0)
    return told('Unknown', 'NotEnoughData', `too few predictions to evaluate ${open.join(', ')}`)
  return told('True', 'GatesPassed', `passed: ${gates.map(({ metric }) => metric).join(', ')}`)
}

export function rolloutStatus(staged: Staged, heldNodes: number): NonNullable<EdgeModelStatus['rollout']> {
  const { stable, candidate, previous, refused, waiting, gates, warnings, isSpecPending, lastRejection } =
    staged
  return {
    ...(stable > 0 && { stableVersion: stable }),
    ...(candidate > 0 && { candidateVersion: candidate }),
    ...(previous !== undefined && { previousVersion: previous }),
    ...stepStatus(staged),
    ...(waiting.length > 0 && { waitingVersions: waiting }),
    ...(refused.length > 0 && { refusedVersions: refused.toSorted((a, b) => a - b).slice(-20) }),
    ...(lastRejection && { lastRejection: truncate(lastRejection, 1024) }),
    ...(warnings.length > 0 && { warnings: warnings.map((warning) => truncate(warning, 512)) }),
    ...(isSpecPending && { specPending: true }),
    ...(gates.length > 0 && { gates: gates.map(gateStatus) }),
    heldNodes,
  }
}

function stepStatus({ step, steps, stepSinceUnixMs, chosen, stepNodes }: RolloutState) {
  if (step === 0) return {}
  return {
    step: `${step}/${steps}`,
    stepStartedAt: timestamp(stepSinceUnixMs),
    stepNodeCount: chosen,
    ...(stepNodes.length > 0 && { stepNodes }),
  }
}

/** Rounds the figures, so that a busy fleet does not cause a status write for every report. */
function gateStatus({ metric, verdict, low, high, total, value, limit }: GateState) {
  const short = (share: number): number => Number(share.toPrecision(2))
  const unit = 10 ** Math.max(0, String(total).length - 3)
  return {
    ...{ metric, verdict, low: short(low), high: short(high), count: total - (total % unit) },
    ...(value !== undefined && { value }),
    ...(limit !== undefined && { limit }),
  }
}
