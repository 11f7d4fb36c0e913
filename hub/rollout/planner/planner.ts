// Decides each rollout step: a pure function of the spec, the agents' reports and the persisted progress.
//
//   first version, or a pin          deployed to all nodes at once
//   successor of an untrained one    deployed to all nodes at once, as there is nothing to compare with or to return to
//   later version                    deployed step by step. A step completes when its connected nodes have soaked and
//                                    all gates have passed; after the last step, the version becomes stable
//   failed gate, too many failures   the version is rejected and all nodes roll back at once
//   offline or held canary           replaced, unless the version may have taken it down (see canaries.ts)
//   no reports                       the version is neither promoted nor rejected
//   published during a rollout       queued; the newest version starts next and the others are skipped
//   node ahead of the rollout        keeps its version and is excluded from the steps
import { assessCanaries } from './canaries.ts'
import { applyDeadline } from './step-clock.ts'
import { findRejection, type StepEvidence } from './rejection.ts'
import { toGateRecord } from './gate-record.ts'
import { planIdle } from './idle.ts'
import { formatSome, type Plan, type PlannerInput } from './types.ts'
import {
  type Candidate,
  completeRollout,
  dropDisplaced,
  enterStep,
  isAhead,
  listQueuedVersions,
  type Progress,
  withoutCandidate,
  withRejection,
} from './progress.ts'
import { applyRequests } from './user-requests.ts'
import {
  fillPlaces,
  getInstalledVersion,
  hasFailed,
  selectStepNodes,
  type FleetNode,
  type Step,
} from './step-nodes.ts'
import { describeEmptySelector, findStepWait, isBlockedByLosses, type StepWait } from './step-completion.ts'

const ONLY_FOLLOWERS = 'only sites serve the model, so no step can complete: set spec.rollout.includeSites'

/** Returns undefined until the first version is published. */
export function planRollout(input: PlannerInput): Plan | undefined {
  const { spec, versions } = input
  const latest = versions.at(-1)
  if (latest === undefined) return undefined
  const before = rewindEditedSteps(input, input.progress ?? { stable: latest, refused: [] })
  const { progress, warnings } = applyRequests(input, before)
  const plan = planAfterRequests(input, before, progress)
  const hasOnlyFollowers = input.nodes.length > 0 && input.nodes.every(({ isFollower }) => isFollower)
  const emptySelectors = spec.steps.flatMap(({ selected }, step) =>
    selected?.size === 0 ? describeEmptySelector(step) : [],
  )
  return {
    ...plan,
    warnings: [...warnings, ...emptySelectors, ...(hasOnlyFollowers ? [ONLY_FOLLOWERS] : [])],
  }
}

function planAfterRequests(input: PlannerInput, before: Progress, progress: Progress): Plan {
  const { spec, versions, nowMs } = input
  const { candidate } = progress
  if (spec.pin !== undefined) return planPinned(input, progress, spec.pin)
  if (candidate) {
    const isRetriedOrPromoted = (before.candidate?.step ?? -1) < candidate.step
    return planStep(input, progress, isRetriedOrPromoted ? excuseOffline(input.nodes, candidate) : candidate)
  }
  // `wasNotified` still refers to the old candidate, so start the next candidate in the next reconcile.
  if (before.candidate) return { ...planIdle(input, progress), wakeAtMs: nowMs }
  const next = listQueuedVersions(versions, progress).at(-1)
  if (next === undefined || spec.paused) return planIdle(input, progress)
  // A pin may have interrupted an earlier attempt, and agents may still report counts from that attempt.
  const isRetry = next <= (progress.pinnedAway ?? 0)
  const started = { version: next, step: 0, stepSinceMs: nowMs, ...(isRetry && { isRetry }) }
  return planStep(input, progress, excuseOffline(input.nodes, started))
}

/** After the steps are edited, resumes at the first changed step, so that no step is skipped. */
function rewindEditedSteps({ spec: { steps }, nowMs }: PlannerInput, progress: Progress): Progress {
  const { candidate } = progress
  if (!candidate) return progress
  const edited = candidate.stepKeys?.findIndex((key, step) => steps[step]?.key !== key) ?? -1
  if (edited < 0 && candidate.step < steps.length) return progress
  const step = Math.min(Math.max(edited, 0), steps.length - 1)
  return { ...progress, candidate: enterStep(candidate, step, nowMs) }
}

function planPinned(input: PlannerInput, progress: Progress, pin: number): Plan {
  const { spec, versions } = input
  if (!versions.includes(pin)) {
    const message = `spec.rollout.version is ${pin}, but the model only has versions ${versions.join(', ')}`
    // Treat an unknown version as a pause, so that a typo moves no node.
    const paused = { ...input, spec: { ...spec, pin: undefined, paused: true } }
    return { ...planAfterRequests(paused, progress, progress), reason: 'VersionNotFound', message }
  }
  const plan = planIdle({ ...input, spec: { ...spec, paused: false } }, { ...progress, refused: [] })
  const reason = plan.reason === 'AllAgentsUpdated' ? 'Pinned' : plan.reason
  const waiting = listQueuedVersions(versions, progress)
  const note = waiting.length > 0 ? `; versions blocked by the pin: ${formatSome(waiting.toReversed())}` : ''
  return { ...plan, progress, reason, message: plan.message + note }
}

function planStep(input: PlannerInput, before: Progress, entered: Candidate): Plan {
  const { spec, versions, nowMs } = input
  const { version, step } = entered
  const steps = spec.steps.slice(0, step + 1)
  const entering = dropDisplaced({ ...before, candidate: entered })
  const judges = input.nodes.filter(({ isFollower }) => !isFollower)
  const eligible = judges.filter((node) => !isAhead(entering, getInstalledVersion(node)))
  const evidence = observeStep(input, refreshCandidate(entered, steps, input.nodes), eligible)
  const { candidate, canaries } = evidence
  const selected = [...evidence.members, ...evidence.held]
  const progress = { ...entering, candidate }
  const isOvertaken = selected.length === 0 && eligible.length < judges.length
  if (isOvertaken && listQueuedVersions(versions, progress).length > 0)
    return { ...planIdle(input, withoutCandidate(progress)), wakeAtMs: nowMs }
  const gates = evidence.gates.map(toGateRecord)
  const rejection = findRejection(evidence)
  if (rejection)
    return planIdle(input, { ...withRejection(progress, { version, ...rejection, atMs: nowMs }), gates })
  const has = (node: FleetNode): boolean => getInstalledVersion(node) === version || hasFailed(node, version)
  const chosen = new Set((spec.paused ? selected.filter(has) : selected).map(({ name }) => name))
  const keepWaiting = (wait: StepWait): Plan => {
    const { clock, ...state } = applyDeadline(input, candidate, wait)
    const { forgotten } = canaries
    return {
      progress: { ...progress, candidate: { ...candidate, clock } },
      chosen,
      forgotten,
      gates,
      ...state,
    }
  }
  const waiting = findStepWait(evidence, input)
  if (waiting) return keepWaiting(waiting)
  if (step + 1 < spec.steps.length)
    return planStep(input, progress, excuseOffline(canaries.nodes, enterStep(candidate, step + 1, nowMs)))
  if (selected.length === eligible.length) {
    // The next version selects its own nodes in the next reconcile.
    const ended = { ...completeRollout(progress, version), gates }
    return { ...planIdle(input, ended), wakeAtMs: nowMs }
  }
  const message = `the last step completed with ${selected.length} of ${eligible.length} nodes; set spec.rollout.promote.version to ${version} to update the rest`
  return keepWaiting({ reason: 'AwaitingPin', message, isExcused: true })
}

/** Selects the step's nodes and evaluates its gates on them. */
function observeStep(input: PlannerInput, entered: Candidate, nodes: readonly FleetNode[]): StepEvidence {
  const { spec, evaluateGate } = input
  const steps = spec.steps.slice(0, entered.step + 1)
  const places = fillPlaces(nodes, steps).size
  const canaries = assessCanaries(input, entered, { nodes, places })
  const candidate = { ...entered, risks: canaries.risks }
  const gather = (replaced?: ReadonlySet<FleetNode>): StepEvidence => {
    const selected = selectStepNodes(canaries.nodes, steps, candidate.version, replaced)
    const members = selected.filter(({ isHeld }) => !isHeld)
    const held = selected.filter(({ isHeld }) => isHeld)
    const connected = members.filter(({ isConnected }) => isConnected)
    // Gates also measure nodes that run only a shadow trial, so that a bad version is caught before a client sees it.
    const measured = candidate.isRetry ? connected.filter(({ wasNotified }) => wasNotified) : connected
    const gates = spec.gates.map((gate) => ({
      gate,
      result: evaluateGate(gate, candidate.version, measured),
    }))
    return { spec, candidate, canaries, places, held, members, connected, gates }
  }
  const evidence = gather()
  // Replace offline or held canaries only if that helps: the step cannot complete yet, or a canary left before it tried
  // the version. Never replace them if the version may have taken them down.
  const isWorthReplacing =
    canaries.replaceable.size > 0 &&
    !isBlockedByLosses(evidence) &&
    (canaries.unswitched.length > 0 || findStepWait(evidence, input) !== undefined)
  return isWorthReplacing ? gather(canaries.replaceable) : evidence
}

/** Nodes that are offline when a step begins do not block it. */
function excuseOffline(nodes: readonly FleetNode[], candidate: Candidate): Candidate {
  const offline = nodes.filter(
    (node) => !node.isConnected && (node.wasNotified || getInstalledVersion(node) === candidate.version),
  )
  return { ...candidate, excused: offline.map(({ name }) => name) }
}

function refreshCandidate(
  entered: Candidate,
  steps: readonly Step[],
  nodes: readonly FleetNode[],
): Candidate {
  const { excused: before, ...candidate } = entered
  const wasExcused = new Set(before)
  const excused = nodes
    .filter((node) => !node.isConnected && wasExcused.has(node.name))
    .map(({ name }) => name)
  return { ...candidate, stepKeys: steps.map(({ key }) => key), ...(excused.length > 0 && { excused }) }
}
