// What people are told of a version that reaches its nodes in steps. The hub plans and judges; its words get their places here. Pure.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import type { Reason } from '#crds/reasons.ts'
import { ModelVersion } from '#federation/wire/generated/tributary.ts'
import type { GateState, ModelState, RolloutState } from '#federation/wire/generated/tributary.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { timestamp } from '#operator/conditions.ts'
import type { Observation } from './decision.ts'

/** `RolledOut` by the reasons that the hub gives. */
const ENDED_WELL: readonly Reason[] = ['AllAgentsUpdated', 'Pinned', 'NotServed']
const NOT_YET: readonly Reason[] = [
  ...(['RollingOut', 'Soaking', 'Measuring', 'WaitingForWindow', 'AwaitingConfirmation'] as const),
  ...(['AwaitingPin', 'Paused', 'ProgressDeadlineExceeded', 'RollingBack', 'RolledBack'] as const),
  ...(['VersionNotFound', 'Admitting', 'NodesNotReady', 'AgentsNotConnected', 'AgentsFailing'] as const),
  ...(['DiskFull', 'InternalError'] as const),
]

/** Undefined for a model without spec.rollout, and where the hub does not say how far it is. */
export function stagedOf(seen: Observation): RolloutState | undefined {
  return isStarting(seen) ? undefined : answerOf(seen)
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

/** Versions that agents may answer with: first the one that the fleet gets, then the one of nodes that no step has reached. */
export function wantedVersions({ versions }: ModelState, staged: RolloutState | undefined): ModelVersion[] {
  if (!staged) return versions.slice(0, 1)
  const { candidate, stable } = staged
  return [candidate, stable]
    .filter((version) => version > 0)
    .map(
      (version) => versions.find((each) => each.version === version) ?? ModelVersion.fromPartial({ version }),
    )
}

export function stagedFact({ reason, message }: RolloutState): Verdict {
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

export function rolloutStatus(
  staged: RolloutState,
  heldNodes: number,
): NonNullable<EdgeModelStatus['rollout']> {
  const { stable, candidate, step, steps, refused, gates, stepSinceUnixMs } = staged
  return {
    ...(stable > 0 && { stableVersion: stable }),
    ...(candidate > 0 && { candidateVersion: candidate }),
    ...(step > 0 && { step: `${step}/${steps}`, stepStartedAt: timestamp(stepSinceUnixMs) }),
    ...(refused.length > 0 && { refusedVersions: refused.slice(-20) }),
    ...(gates.length > 0 && { gates: gates.map(gateStatus) }),
    heldNodes,
  }
}

/** With two digits: not every answer that is counted is worth a new status. */
function gateStatus({ metric, verdict, low, high }: GateState) {
  const short = (share: number): number => Number(share.toPrecision(2))
  return { metric, verdict, low: short(low), high: short(high) }
}
