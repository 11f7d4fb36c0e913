// Decides each rollout step: a pure function of the spec, the agents' reports and the persisted progress.
//
//   first version, or a pin          deployed to all nodes at once
//   later version                    deployed step by step. A step completes when its connected nodes have soaked and
//                                    all gates have passed; after the last step, the version becomes stable
//   failed gate, too many failures   the version is rejected and all nodes roll back at once
//   no reports                       the version is neither promoted nor rejected
//   published during a rollout       queued; the newest version starts next and the others are skipped
//   node ahead of the rollout        keeps its version and is excluded from the steps
import { findRefusal, hasFailed, type Evidence } from './evidence.ts'
import { toGateRecord } from './gate-figures.ts'
import { listNodes, listSome, type Plan, type Sight } from './plan.ts'
import {
  completeRollout,
  isAhead,
  waitingVersions,
  withRefusal,
  withoutCandidate,
  type Candidate,
  type GateRecord,
  type Progress,
} from './progress.ts'
import { applyRequests } from './requests.ts'
import { installedOn, stepNodes, type FleetNode, type Step } from './step-nodes.ts'
import { describeEmptySelector, findWait } from './step-state.ts'

const NOBODY: ReadonlySet<string> = new Set()

/** Returns undefined until the first version is published. */
export function planRollout(sight: Sight): Plan | undefined {
  const { wanted, versions } = sight
  const latest = versions.at(-1)
  if (latest === undefined) return undefined
  const before = rewindEditedSteps(sight, sight.progress ?? { stable: latest, refused: [] })
  const { progress, warnings } = applyRequests(sight, before)
  const plan = planAfterRequests(sight, before, progress)
  const emptySelectors = wanted.steps.flatMap(({ selected }, step) =>
    selected?.size === 0 ? describeEmptySelector(step) : [],
  )
  return { ...plan, warnings: [...warnings, ...emptySelectors] }
}

function planAfterRequests(sight: Sight, before: Progress, progress: Progress): Plan {
  const { wanted, versions, nowMs } = sight
  const { candidate } = progress
  if (wanted.pin !== undefined) return pinned(sight, progress, wanted.pin)
  if (candidate) {
    const isPromoted = before.candidate && before.candidate.step < candidate.step
    return onStep(sight, progress, isPromoted ? excuseOffline(sight.nodes, candidate) : candidate)
  }
  // `wasNotified` still refers to the old candidate, so start the next one in the next reconcile.
  if (before.candidate) return { ...settled(sight, progress), wakeAtMs: nowMs }
  const next = waitingVersions(versions, progress).at(-1)
  if (next === undefined || wanted.paused) return settled(sight, progress)
  // A pin may have interrupted an earlier attempt, whose counts agents still report.
  const isRetry = next <= (progress.pinnedAway ?? 0)
  return onStep(sight, progress, { version: next, step: 0, stepSinceMs: nowMs, ...(isRetry && { isRetry }) })
}

/** After the steps are edited, resumes at the first changed step, so that no step is skipped. */
function rewindEditedSteps({ wanted: { steps }, nowMs }: Sight, progress: Progress): Progress {
  const { candidate } = progress
  if (!candidate) return progress
  const edited = candidate.stepKeys?.findIndex((key, step) => steps[step]?.key !== key) ?? -1
  if (edited < 0 && candidate.step < steps.length) return progress
  const step = Math.min(Math.max(edited, 0), steps.length - 1)
  return { ...progress, candidate: { ...candidate, step, stepSinceMs: nowMs } }
}

function pinned(sight: Sight, progress: Progress, pin: number): Plan {
  const { wanted, versions } = sight
  if (!versions.includes(pin)) {
    const message = `spec.rollout.version is ${pin}, but the model only has versions ${versions.join(', ')}`
    // Treat an unknown version as a pause, so that a typo moves no node.
    const paused = { ...sight, wanted: { ...wanted, pin: undefined, paused: true } }
    return { ...planAfterRequests(paused, progress, progress), reason: 'VersionNotFound', message }
  }
  const plan = settled({ ...sight, wanted: { ...wanted, paused: false } }, { ...progress, refused: [] })
  const reason = plan.reason === 'AllAgentsUpdated' ? 'Pinned' : plan.reason
  const waiting = waitingVersions(versions, progress)
  const note = waiting.length > 0 ? `; versions blocked by the pin: ${listSome(waiting.toReversed())}` : ''
  return { ...plan, progress, reason, message: plan.message + note }
}

/** Plans for a fleet with no candidate in progress. */
function settled(sight: Sight, progress: Progress): Plan {
  const { versions, nodes, wanted } = sight
  const { stable, refused, gates = [] } = progress
  const ahead = new Set(nodes.filter((node) => isAhead(progress, installedOn(node))))
  const awaited = nodes.filter(
    (node) => node.isConnected && !ahead.has(node) && (!node.isHeld || node.version === stable),
  )
  const behind = awaited.filter(({ version }) => version !== stable)
  const isAsked = ({ metric }: GateRecord): boolean => wanted.gates.some((gate) => gate.metric === metric)
  const base = { progress, chosen: NOBODY, gates: gates.filter(isAsked) }
  const note = ahead.size > 0 ? `; nodes that keep a newer version: ${listNodes([...ahead])}` : ''
  const count = `${awaited.length - behind.length} of ${awaited.length} connected nodes serve version ${stable}${note}`
  const last = refused.findLast(({ version, isHistory }) => version > stable && !isHistory)
  if (last) {
    const isBack = !behind.some(({ version }) => version > stable)
    return { ...base, reason: isBack ? 'RolledBack' : 'RollingBack', message: `${last.message}; ${count}` }
  }
  const isWaiting = wanted.paused && waitingVersions(versions, progress).length > 0
  if (isWaiting) return { ...base, reason: 'Paused', message: `spec.rollout.paused is true; ${count}` }
  const isThere = nodes.length === ahead.size || nodes.some(({ version }) => version === stable)
  return { ...base, reason: reasonAtRest(behind, stable, isThere), message: count }
}

function reasonAtRest(behind: readonly FleetNode[], stable: number, isThere: boolean): Plan['reason'] {
  if (behind.length === 0) return isThere ? 'AllAgentsUpdated' : 'RollingOut'
  return behind.every(({ problem }) => problem?.version === stable) ? 'AgentsFailing' : 'RollingOut'
}

function onStep(sight: Sight, before: Progress, entered: Candidate): Plan {
  const { wanted, versions, nowMs } = sight
  const steps = wanted.steps.slice(0, entered.step + 1)
  const candidate = refreshCandidate(entered, steps, sight.nodes)
  const progress = { ...before, candidate }
  const { version, step } = candidate
  const nodes = sight.nodes.filter((node) => !isAhead(progress, installedOn(node)))
  const drawn = stepNodes(nodes, steps, version)
  const isOvertaken = drawn.length === 0 && nodes.length < sight.nodes.length
  if (isOvertaken && waitingVersions(versions, progress).length > 0)
    return { ...settled(sight, withoutCandidate(progress)), wakeAtMs: nowMs }
  const evidence = gatherEvidence(sight, candidate, drawn)
  const gates = evidence.gates.map(toGateRecord)
  const refusal = findRefusal(evidence)
  if (refusal)
    return settled(sight, { ...withRefusal(progress, { version, ...refusal, atMs: nowMs }), gates })
  const has = (node: FleetNode): boolean => installedOn(node) === version || hasFailed(node, version)
  const chosen = new Set((wanted.paused ? drawn.filter(has) : drawn).map(({ name }) => name))
  const waiting = findWait(evidence, nowMs)
  if (waiting) return { progress, chosen, gates, ...waiting }
  if (step + 1 < wanted.steps.length)
    return onStep(sight, progress, excuseOffline(nodes, { ...candidate, step: step + 1, stepSinceMs: nowMs }))
  if (drawn.length === nodes.length) {
    // The next version selects its own nodes in the next reconcile.
    const ended = { ...completeRollout(progress, version), gates }
    return { ...settled(sight, ended), wakeAtMs: nowMs }
  }
  const message = `the last step completed with ${drawn.length} of ${nodes.length} nodes; set spec.rollout.promote.version to ${version} to update the rest`
  return { progress, chosen, gates, reason: 'AwaitingPin', message }
}

function gatherEvidence(
  { wanted, judge }: Sight,
  candidate: Candidate,
  drawn: readonly FleetNode[],
): Evidence {
  const members = drawn.filter(({ isHeld }) => !isHeld)
  const connected = members.filter(({ isConnected }) => isConnected)
  // Include nodes that are only shadowing the version, so that it can fail before any client sees it.
  const measured = candidate.isRetry ? connected.filter(({ wasTold }) => wasTold) : connected
  const gates = wanted.gates.map((gate) => ({ gate, judgement: judge(gate, candidate.version, measured) }))
  return { wanted, candidate, members, connected, gates }
}

/** Once a step completes or is promoted, its offline nodes no longer block later steps. */
function excuseOffline(nodes: readonly FleetNode[], candidate: Candidate): Candidate {
  const offline = nodes.filter(
    (node) => !node.isConnected && (node.wasTold || node.version === candidate.version),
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
