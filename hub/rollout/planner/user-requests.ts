// Applies the user's requests in spec.rollout. Pin, abort and reject apply while they are in the spec. Retry and
// promote apply once, so a leftover field cannot cause a loop. Requests without effect yield warnings. Pure.
import { formatSome, type PlannerInput, type VersionRequest, type RolloutSpec } from './types.ts'
import {
  completeRollout,
  dropDisplaced,
  enterStep,
  isRejected,
  findPreviousStable,
  listQueuedVersions,
  withRejection,
  withStable,
  withoutCandidate,
  withoutRejection,
  type Progress,
  type Rejection,
} from './progress.ts'

type Input = Pick<PlannerInput, 'spec' | 'versions' | 'fallbacks' | 'untrained' | 'nowMs'>
type OneTimeField = 'retry' | 'promote'

interface Outcome {
  readonly progress: Progress
  /** Why the request has no effect. */
  readonly problem?: string | undefined
  /** True if the request may still take effect later. */
  readonly isPending?: boolean
}

const MAX_HANDLED = 64
const NOT_REPEATED = 'not repeated after the hub was restored; change its id to repeat it'

export function applyRequests(input: Input, before: Progress): { progress: Progress; warnings: string[] } {
  const { abort, reject = [], retry, promote } = input.spec
  // Release 0.5.0 did not clear `displaced` when a rollout started, so clear it in records that it wrote.
  let progress = applyPin(input, forgetUntrained(input, dropDisplaced(before)))
  const warnings: string[] = []
  const recordOutcome = (field: string, version: number, outcome: Outcome): void => {
    progress = outcome.progress
    const canBeRepeated = version > progress.stable && input.versions.includes(version)
    if (outcome.problem === NOT_REPEATED && !canBeRepeated) return
    if (outcome.problem) warnings.push(`spec.rollout.${field} names version ${version}: ${outcome.problem}`)
  }
  if (abort !== undefined) recordOutcome('abort', abort, applyAbort(input, progress, abort))
  // Reject in ascending order, so that the fleet does not roll back to a version that is about to be rejected.
  for (const version of reject.toSorted((a, b) => a - b))
    recordOutcome('reject', version, applyReject(input, progress, version))
  if (retry) {
    const active = before.candidate?.version
    const apply = (): Outcome => applyRetry(input, progress, { version: retry.version, active })
    recordOutcome('retry', retry.version, applyOnce(progress, toRequestKey('retry', retry), apply))
  }
  if (promote) {
    const apply = (): Outcome => applyPromote(input, progress, promote)
    recordOutcome('promote', promote.version, applyOnce(progress, toRequestKey('promote', promote), apply))
  }
  progress = rejectCarriers(input, progress, warnings)
  return { progress: forgetUntrained(input, leaveUntrained(input, progress)), warnings }
}

/** No gate can compare with an untrained version, and no node is better off with it, so its successor needs no steps. */
function leaveUntrained({ spec, versions, untrained }: Input, progress: Progress): Progress {
  if (!untrained?.includes(progress.stable) || spec.pin !== undefined || spec.paused) return progress
  const next = progress.candidate?.version ?? listQueuedVersions(versions, progress).at(-1)
  return next === undefined ? progress : completeRollout(progress, next)
}

/** Only a pin returns to an untrained version. */
function forgetUntrained({ untrained = [] }: Input, progress: Progress): Progress {
  const previous = progress.previous?.filter((version) => !untrained.includes(version))
  return previous?.length === progress.previous?.length ? progress : { ...progress, previous }
}

/** Devices would otherwise get a rejected version's .tflite file with each version that carries it. */
function rejectCarriers(input: Input, before: Progress, warnings: string[]): Progress {
  let progress = before
  for (const [version, fallback] of input.fallbacks ?? []) {
    const first = progress.refused.find((each) => each.version === fallback)
    if (!first) continue
    const cause = `carries the .tflite file of the rejected version ${fallback}`
    // The newest rejection drives the alerts, so it must keep the reason of a failed gate.
    const message = `version ${version} ${cause}: ${first.message}`
    const outcome = applyReject(input, progress, version, { reason: first.reason, gate: first.gate, message })
    progress = outcome.progress
    if (outcome.problem) warnings.push(`version ${version} ${cause}, but ${outcome.problem}`)
  }
  return progress
}

/** Call after a restore: the hub may have handled the requests already, and a repeat could skip a soak time. */
export function markRequestsHandled(spec: RolloutSpec, progress: Progress): Progress {
  let marked = progress
  for (const field of ['retry', 'promote'] as const) {
    const request = spec[field]
    if (request)
      marked = applyOnce(marked, toRequestKey(field, request), () => ({
        progress: marked,
        problem: NOT_REPEATED,
      })).progress
  }
  return marked
}

function toRequestKey(field: OneTimeField, { version, step = 0, id = 0 }: VersionRequest): string {
  return `${field}/${version}/${step}/${id}`
}

function applyOnce(progress: Progress, key: string, apply: () => Outcome): Outcome {
  const { handled = [] } = progress
  const known = handled.find((each) => each.key === key)
  if (known) return { progress, problem: known.problem }
  const outcome = apply()
  if (outcome.isPending) return outcome
  const { problem } = outcome
  const entry = { key, ...(problem && { problem }) }
  return { progress: { ...outcome.progress, handled: [...handled, entry].slice(-MAX_HANDLED) }, problem }
}

function applyPin({ spec: { pin }, versions }: Input, progress: Progress): Progress {
  if (pin === undefined || !versions.includes(pin)) return progress
  // A pin overrides an earlier rejection.
  const { gates: _gates, ...pinned } = withStable(withoutRejection(withoutCandidate(progress), pin), pin)
  return { ...pinned, pinnedAway: versions.at(-1) }
}

function describeMissing(versions: readonly number[]): string {
  return `the model has no such version, only ${formatSome(versions.toReversed())}`
}

function applyAbort({ versions, nowMs }: Input, progress: Progress, version: number): Outcome {
  if (isRejected(progress, version)) return { progress }
  if (!versions.includes(version)) return { progress, problem: describeMissing(versions) }
  if (version <= progress.stable)
    return { progress, problem: 'its rollout is over; use spec.rollout.reject to roll back from it' }
  const message = `version ${version} was aborted by spec.rollout.abort`
  return { progress: withRejection(progress, { version, reason: 'Aborted', message, atMs: nowMs }) }
}

function applyReject(
  { spec, versions, nowMs }: Input,
  progress: Progress,
  version: number,
  cause?: Pick<Rejection, 'reason' | 'gate' | 'message'>,
): Outcome {
  if (isRejected(progress, version)) return { progress }
  if (!versions.includes(version)) return { progress, problem: describeMissing(versions) }
  if (version === spec.pin) return { progress, problem: 'spec.rollout.version pins it' }
  const stable = version === progress.stable ? findPreviousStable(versions, progress) : progress.stable
  if (stable === undefined)
    return { progress, problem: 'no earlier stable version is known; pin one with spec.rollout.version' }
  const message = `version ${version} was rejected by spec.rollout.reject`
  const { gates: _gates, ...rest } = withStable(progress, stable)
  return { progress: withRejection(rest, { version, reason: 'Rejected', message, atMs: nowMs, ...cause }) }
}

/** `active` is the candidate before any request was applied. */
function applyRetry(
  input: Input,
  progress: Progress,
  { version, active }: { version: number; active: number | undefined },
): Outcome {
  const { spec, nowMs } = input
  const problem = version === active ? 'its rollout was still running' : findBlocker(input, progress, version)
  if (problem) return { progress, problem }
  if (spec.pin !== undefined)
    return { progress, isPending: true, problem: 'waiting until spec.rollout.version is removed' }
  if (active !== undefined)
    return { progress, isPending: true, problem: `waiting until the rollout of version ${active} ends` }
  // Derive the attempt number from the clock, so that it keeps increasing even if the hub loses its volume.
  const attempt = Math.max((progress.attempt ?? 0) + 1, Math.floor(nowMs / 1000))
  const candidate = { version, step: 0, stepSinceMs: nowMs, isRetry: true }
  return { progress: { ...withoutRejection(progress, version), candidate, attempt } }
}

/** Returns the reason why a version cannot be retried or promoted, if any. */
function findBlocker({ spec, versions }: Input, { stable }: Progress, version: number): string | undefined {
  if (!versions.includes(version)) return describeMissing(versions)
  if (version <= stable) return `version ${stable} was already stable`
  const isBlocked = spec.abort === version || spec.reject?.includes(version)
  return isBlocked ? 'spec.rollout.abort or reject names it too' : undefined
}

function applyPromote(input: Input, progress: Progress, { version, step }: VersionRequest): Outcome {
  const { spec, nowMs } = input
  const { candidate } = progress
  const count = spec.steps.length
  const problem = isRejected(progress, version)
    ? 'it was rejected; retry it first'
    : findBlocker(input, progress, version)
  if (problem) return { progress, problem }
  if (candidate?.version !== version)
    return { progress, isPending: true, problem: 'waiting until the rollout of that version starts' }
  if (step === undefined || step === count) return { progress: completeRollout(progress, version) }
  if (step > count) return { progress, problem: `step is ${step}, but there are only ${count} steps` }
  if (step <= candidate.step) return { progress, problem: `step ${step} had already ended` }
  const stepKeys = spec.steps.slice(0, step + 1).map(({ key }) => key)
  return { progress: { ...progress, candidate: { ...enterStep(candidate, step, nowMs), stepKeys } } }
}
