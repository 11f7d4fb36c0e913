// What people are told of a version that reaches its nodes in steps. The hub plans and judges; its words get their places here. Pure.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import type { Reason } from '#crds/reasons.ts'
import { ModelVersion } from '#federation/wire/generated/tributary.ts'
import type { GateState, ModelState, RolloutState } from '#federation/wire/generated/tributary.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { timestamp, truncate } from '#operator/conditions.ts'
import { digestOfRollout } from '#operator/rollout-digest.ts'
import type { Observation } from './decision.ts'

/** `RolledOut` by the reasons that the hub gives. */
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

/** Undefined for a model without spec.rollout, and where the hub does not say how far it is. */
export function stagedOf(seen: Observation): Staged | undefined {
  const state = answerOf(seen)
  const { rollout } = seen.model.spec
  if (!state || !rollout || isStarting(seen)) return undefined
  if (state.specDigest !== undefined)
    return { ...state, isSpecPending: state.specDigest !== digestOfRollout(JSON.stringify(rollout)) }
  const ignored = REQUEST_FIELDS.filter((field) => rollout[field]).map((field) => `spec.rollout.${field}`)
  if (ignored.length === 0) return state
  const message = `the hub is of an older release and ignores ${ignored.join(', ')}: upgrade it, or pin a version; ${state.message}`
  return { ...state, reason: 'HubOutdated', message }
}

function answerOf({ model, hub }: Observation): RolloutState | undefined {
  return model.spec.rollout && hub.kind === 'known' ? hub.state.rollout : undefined
}

/** The hub has just started or been told, and has not looked at the fleet yet. */
export function isStarting(seen: Observation): boolean {
  return answerOf(seen)?.reason === ''
}

/** The hub has not said yet how far the rollout is, or never will. */
export function isUnanswered(seen: Observation): boolean {
  return seen.model.spec.rollout !== undefined && stagedOf(seen) === undefined
}

/** It was told in an earlier pass: a hub that does not speak of the rollout at all is of an older release. */
export function isOutdated(seen: Observation): boolean {
  const { status, generation } = seen.model
  return isUnanswered(seen) && !isStarting(seen) && status?.observedGeneration === generation
}

/** Versions that agents may answer with: first the one that the fleet gets, then the one of nodes that no step has reached, then those of nodes that are ahead. */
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
  // A hub of a later release may have further reasons.
  return ended
    ? { status: 'True', reason: ended, message }
    : { status: 'False', reason: isOneOf(NOT_YET) ?? 'RollingOut', message }
}

/** None without gates, and before the first version that they judge. */
export function gatesFact(gates: readonly GateState[]): ConditionFacts[] {
  if (gates.length === 0) return []
  const named = (which: (gate: GateState) => boolean) => gates.filter(which).map(({ metric }) => metric)
  const failed = named(({ verdict }) => verdict === 'Failed')
  const open = named(({ verdict }) => verdict !== 'Passed')
  const unmeasured = named(({ verdict, total }) => verdict !== 'Passed' && total === 0)
  const told = (status: Verdict['status'], reason: Reason, message: string): ConditionFacts[] => [
    { type: 'GatesPassed', status, reason, message },
  ]
  if (failed.length > 0) return told('False', 'GateFailed', `worse than allowed: ${failed.join(', ')}`)
  if (unmeasured.length > 0)
    return told('Unknown', 'NoMeasurements', `no answer was counted for ${unmeasured.join(', ')}`)
  if (open.length > 0)
    return told('Unknown', 'NotEnoughData', `too few answers to decide on ${open.join(', ')}`)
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

/** Rounded, so that a busy fleet does not cause a status write for every report. */
function gateStatus({ metric, verdict, low, high, total, value, limit }: GateState) {
  const short = (share: number): number => Number(share.toPrecision(2))
  const unit = 10 ** Math.max(0, String(total).length - 3)
  return {
    ...{ metric, verdict, low: short(low), high: short(high), count: total - (total % unit) },
    ...(value !== undefined && { value }),
    ...(limit !== undefined && { limit }),
  }
}
