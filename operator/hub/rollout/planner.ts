// Which version each node should have: a pure function of the spec, the agents' reports, and how far the rollout has come.
//
//   the first version, a pin, no steps    all nodes at once
//   a further version                     the nodes of the first step. A step ends when its connected nodes have served the version for
//                                         long enough and every gate has passed; the last one makes it the stable version
//   a failed gate, or too many nodes      all nodes roll back at once, and the version is rejected
//   silence                               decides nothing
//   a version published meanwhile         waits until the rollout has ended; then the newest is next, and the others are skipped
//   a node that is ahead                  keeps its version and takes no part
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

/** Undefined before the first version. */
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
  // `wasTold` still refers to the old candidate: the next one starts in the next pass.
  if (before.candidate) return { ...settled(sight, progress), wakeAtMs: nowMs }
  const next = waitingVersions(versions, progress).at(-1)
  if (next === undefined || wanted.paused) return settled(sight, progress)
  // A pin may have interrupted an earlier attempt, whose counts agents still report.
  const isRetry = next <= (progress.pinnedAway ?? 0)
  return onStep(sight, progress, { version: next, step: 0, stepSinceMs: nowMs, ...(isRetry && { isRetry }) })
}

/** Continues at the first step that differs from those that the candidate has entered, so that an edit skips none. */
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
    const message = `spec.rollout.version is ${pin}; the model has versions ${versions.join(', ')}`
    // A typo moves no node.
    const paused = { ...sight, wanted: { ...wanted, pin: undefined, paused: true } }
    return { ...planAfterRequests(paused, progress, progress), reason: 'VersionNotFound', message }
  }
  const plan = settled({ ...sight, wanted: { ...wanted, paused: false } }, { ...progress, refused: [] })
  const reason = plan.reason === 'AllAgentsUpdated' ? 'Pinned' : plan.reason
  const waiting = waitingVersions(versions, progress)
  const note = waiting.length > 0 ? `; waiting behind the pin: version ${listSome(waiting.toReversed())}` : ''
  return { ...plan, progress, reason, message: plan.message + note }
}

/** No version is on its way. */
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
  const note = ahead.size > 0 ? `; keeping a newer version: ${listNodes([...ahead])}` : ''
  const count = `${awaited.length - behind.length} of ${awaited.length} connected nodes answer with version ${stable}${note}`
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
    // The next version draws its own nodes, in the next pass.
    const ended = { ...completeRollout(progress, version), gates }
    return { ...settled(sight, ended), wakeAtMs: nowMs }
  }
  const message = `the last step has ended with ${drawn.length} of ${nodes.length} nodes: set spec.rollout.promote.version to ${version} for all`
  return { progress, chosen, gates, reason: 'AwaitingPin', message }
}

function gatherEvidence(
  { wanted, judge }: Sight,
  candidate: Candidate,
  drawn: readonly FleetNode[],
): Evidence {
  const members = drawn.filter(({ isHeld }) => !isHeld)
  const connected = members.filter(({ isConnected }) => isConnected)
  // Includes nodes that only shadow the version so far: one that fails there never meets a client.
  const measured = candidate.isRetry ? connected.filter(({ wasTold }) => wasTold) : connected
  const gates = wanted.gates.map((gate) => ({ gate, judgement: judge(gate, candidate.version, measured) }))
  return { wanted, candidate, members, connected, gates }
}

/** A step that has ended, or was promoted, has accepted the loss of its offline nodes. */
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
