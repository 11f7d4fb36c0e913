// Maps the hub's state of a staged rollout to conditions and status fields. Pure.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { modelProblem, type Reason } from '#crds/problems/problems.ts'
import { ModelVersion } from '#federation/wire/generated/tributary.ts'
import type { GateState, ModelState, RolloutState } from '#federation/wire/generated/tributary.ts'
import { hashRollout } from '#federation/rollout-digest.ts'
import { truncate } from '#util/text/shorten.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import { formatTimestamp } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'

/** Rollout reasons from the hub that make RolledOut True. PENDING_REASONS make it False. */
const DONE_REASONS: readonly Reason[] = ['AllAgentsUpdated', 'Pinned', 'NotServed']
const PENDING_REASONS: readonly Reason[] = [
  ...(['RollingOut', 'Soaking', 'Measuring', 'WaitingForWindow', 'AwaitingConfirmation'] as const),
  ...(['AwaitingPin', 'Paused', 'ProgressDeadlineExceeded', 'RollingBack', 'RolledBack'] as const),
  ...(['VersionNotFound', 'Admitting', 'NodesNotReady', 'AgentsNotConnected', 'AgentsFailing'] as const),
  ...(['DiskFull', 'InternalError', 'NoMatchingNodes', 'CanariesLost'] as const),
]

interface StagedRollout extends RolloutState {
  /** True if the hub has not evaluated the current spec.rollout yet. */
  isSpecPending?: boolean
}

/** Returns undefined without spec.rollout, or if the hub has not reported the rollout's progress. */
export function getStagedRollout(observed: Observation): StagedRollout | undefined {
  const state = getHubRollout(observed)
  const { rollout } = observed.model.spec
  if (!state || !rollout || isRolloutStarting(observed)) return undefined
  return { ...state, isSpecPending: state.specDigest !== hashRollout(JSON.stringify(rollout)) }
}

function getHubRollout({ model, hub }: Observation): RolloutState | undefined {
  return model.spec.rollout && hub.kind === 'known' ? hub.state.rollout : undefined
}

/** Whether the hub has just started or just received the plan, and has not evaluated the fleet yet. */
export function isRolloutStarting(observed: Observation): boolean {
  return getHubRollout(observed)?.reason === ''
}

/** Whether spec.rollout is set but the hub has reported no progress for it. */
export function isRolloutUnreported(observed: Observation): boolean {
  return observed.model.spec.rollout !== undefined && getStagedRollout(observed) === undefined
}

/** The versions that agents may serve: the candidate, the stable version, then any newer versions on nodes. */
export function listAllowedVersions(
  { versions }: ModelState,
  staged: RolloutState | undefined,
): ModelVersion[] {
  if (!staged) return versions.slice(0, 1)
  const { candidate, stable, ahead } = staged
  return [candidate, stable, ...ahead]
    .filter((version) => version > 0)
    .map(
      (version) => versions.find((each) => each.version === version) ?? ModelVersion.fromPartial({ version }),
    )
}

export function evaluateStagedRollout({ reason, message: summary, warnings }: RolloutState): ConditionState {
  const message = [summary, ...warnings.filter((warning) => !summary.includes(warning))].join('; ')
  const findIn = (reasons: readonly Reason[]) => reasons.find((each) => each === reason)
  const doneReason = findIn(DONE_REASONS)
  return doneReason
    ? { status: 'True', reason: doneReason, message }
    : { status: 'False', reason: findIn(PENDING_REASONS) ?? 'RollingOut', message }
}

/** Returns no condition if there are no gates, or they have not evaluated a version yet. */
export function buildGateConditions(gates: readonly GateState[]): ConditionInput[] {
  if (gates.length === 0) return []
  const listMetrics = (which: (gate: GateState) => boolean) => gates.filter(which).map(({ metric }) => metric)
  const failed = listMetrics(({ verdict }) => verdict === 'Failed')
  const undecided = listMetrics(({ verdict }) => verdict !== 'Passed')
  const unmeasured = listMetrics(({ verdict, total }) => verdict !== 'Passed' && total === 0)
  const type = 'GatesPassed'
  if (failed.length > 0) return [{ type, status: 'False', ...modelProblem('GateFailed', failed) }]
  if (unmeasured.length > 0)
    return [{ type, status: 'Unknown', ...modelProblem('NoMeasurements', unmeasured) }]
  if (undecided.length > 0) return [{ type, status: 'Unknown', ...modelProblem('NotEnoughData', undecided) }]
  const all = gates.map(({ metric }) => metric)
  return [{ type, status: 'True', ...modelProblem('GatesPassed', all) }]
}

export function buildRolloutStatus(
  staged: StagedRollout,
  heldNodes: number,
): NonNullable<EdgeModelStatus['rollout']> {
  const { stable, candidate, previous, refused, waiting, gates, warnings, isSpecPending, lastRejection } =
    staged
  return {
    ...(stable > 0 && { stableVersion: stable }),
    ...(candidate > 0 && { candidateVersion: candidate }),
    ...(previous !== undefined && { previousVersion: previous }),
    ...buildStepStatus(staged),
    ...(waiting.length > 0 && { waitingVersions: waiting }),
    ...(refused.length > 0 && { refusedVersions: refused.toSorted((a, b) => a - b).slice(-20) }),
    ...(lastRejection && { lastRejection: truncate(lastRejection, 1024) }),
    ...(staged.rejection && { rejection: staged.rejection }),
    ...(warnings.length > 0 && { warnings: warnings.map((warning) => truncate(warning, 512)) }),
    ...(isSpecPending && { specPending: true }),
    ...(gates.length > 0 && { gates: gates.map(buildGateStatus) }),
    heldNodes,
  }
}

function buildStepStatus({ step, steps, stepSinceUnixMs, chosen, stepNodes }: RolloutState) {
  if (step === 0) return {}
  return {
    step: `${step}/${steps}`,
    stepStartedAt: formatTimestamp(stepSinceUnixMs),
    stepNodeCount: chosen,
    ...(stepNodes.length > 0 && { stepNodes }),
  }
}

/** Rounds the figures, so that a busy fleet does not cause a status write for every report. */
function buildGateStatus({ metric, verdict, low, high, total, value, limit }: GateState) {
  const roundShare = (share: number): number => Number(share.toPrecision(2))
  const unit = 10 ** Math.max(0, String(total).length - 3)
  return {
    metric,
    verdict,
    low: roundShare(low),
    high: roundShare(high),
    count: total - (total % unit),
    ...(value !== undefined && { value }),
    ...(limit !== undefined && { limit }),
  }
}
