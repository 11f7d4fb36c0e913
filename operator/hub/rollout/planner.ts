// Which version each node should have: a pure function of what people want, what the nodes answer, and how far the rollout has come.
//
//   the first version, a pin, no steps    all nodes at once
//   a further version                     the nodes of the first step. A step ends when its connected nodes have answered with the version
//                                         for long enough and every gate has passed; the last one makes it the version of the fleet
//   a failed gate, or too many nodes      all nodes go back at once, and the version is refused
//   silence                               decides nothing
//   a version published meanwhile         waits until the rollout has ended; then the newest is next
import type { Gate, GateVerdict, Judgement } from './gates.ts'
import { newestWanted, type GateRecord, type Progress } from './progress.ts'
import { portionOf, stepNodes, type FleetNode, type Portion, type Step } from './step-nodes.ts'

export interface Wanted {
  /** Nothing further switches; going back does. */
  readonly paused: boolean
  /** Everywhere, without steps and gates. */
  readonly pin?: number | undefined
  /** At least one. */
  readonly steps: readonly Step[]
  readonly gates: readonly Gate[]
  /** Of the nodes that should have the version. */
  readonly maxFailedNodes: Portion
  readonly progressDeadlineMs: number
}

export interface Sight {
  readonly wanted: Wanted
  /** Published versions, ascending. */
  readonly versions: readonly number[]
  /** Absent before the first version. */
  readonly progress: Progress | undefined
  /** Serving nodes, in the order in which they are drawn. */
  readonly nodes: readonly FleetNode[]
  readonly nowMs: number
  /** Of the connected nodes of a step. */
  readonly judge: (gate: Gate, version: number, nodes: readonly FleetNode[]) => Judgement
}

export type Reason =
  | 'AllAgentsUpdated'
  | 'AgentsFailing'
  | 'Pinned'
  | 'RollingOut'
  | 'Soaking'
  | 'Measuring'
  | 'AwaitingPin'
  | 'Paused'
  | 'ProgressDeadlineExceeded'
  | 'RollingBack'
  | 'RolledBack'
  | 'VersionNotFound'

interface Judged {
  readonly gate: Gate
  readonly judgement: Judgement
}

export interface Plan {
  /** To be written down before any node is told. */
  readonly progress: Progress
  /** The nodes that should have the candidate. All others should have the stable version. */
  readonly chosen: ReadonlySet<string>
  readonly reason: Reason
  /** Why, for people. */
  readonly message: string
  /** What they say of the candidate, or said of the one before. */
  readonly gates: readonly GateRecord[]
  /** When to look again though nothing is heard. */
  readonly wakeAtMs?: number | undefined
}

const NOBODY: ReadonlySet<string> = new Set()

/** Undefined before the first version. */
export function planRollout(sight: Sight): Plan | undefined {
  const { wanted, versions, nowMs } = sight
  const latest = versions.at(-1)
  if (latest === undefined) return undefined
  const progress = sight.progress ?? { stable: latest, refused: [] }
  if (wanted.pin !== undefined) return pinned(sight, progress, wanted.pin)
  if (progress.candidate) return onStep(sight, progress, progress.candidate)
  const next = newestWanted(versions, progress)
  if (next === undefined || next <= progress.stable || wanted.paused) return settled(sight, progress)
  const candidate = { version: next, step: 0, stepSinceMs: nowMs }
  return onStep(sight, { ...progress, candidate }, candidate)
}

function pinned(sight: Sight, progress: Progress, pin: number): Plan {
  if (!sight.versions.includes(pin)) {
    const message = `spec.rollout.version is ${pin}; the model has versions ${sight.versions.join(', ')}`
    // A slip of the hand moves no node.
    const paused = { ...sight, progress, wanted: { ...sight.wanted, pin: undefined, paused: true } }
    return { ...(planRollout(paused) ?? neverEmpty()), reason: 'VersionNotFound', message }
  }
  // Whoever pins a version that was refused wants it all the same.
  const refused = progress.refused.filter(({ version }) => version !== pin)
  const wanted = { ...sight.wanted, paused: false }
  const plan = settled({ ...sight, wanted }, { stable: pin, refused: [] })
  const reason = plan.reason === 'AllAgentsUpdated' ? 'Pinned' : plan.reason
  return { ...plan, progress: { stable: pin, refused }, reason }
}

/** No version is on its way. */
function settled({ versions, nodes, wanted }: Sight, progress: Progress): Plan {
  const { stable, refused, gates = [] } = progress
  // Whoever holds another version keeps it.
  const awaited = nodes.filter((node) => node.isConnected && (!node.isHeld || node.version === stable))
  const behind = awaited.filter(({ version }) => version !== stable)
  const isAsked = ({ metric }: GateRecord): boolean => wanted.gates.some((gate) => gate.metric === metric)
  const base = { progress, chosen: NOBODY, gates: gates.filter(isAsked) }
  const count = `${awaited.length - behind.length} of ${awaited.length} connected nodes answer with version ${stable}`
  const last = refused.at(-1)
  if (last && last.version > stable) {
    const isBack = !behind.some(({ version }) => version === last.version)
    return { ...base, reason: isBack ? 'RolledBack' : 'RollingBack', message: `${last.message}; ${count}` }
  }
  const isWaiting = wanted.paused && (newestWanted(versions, progress) ?? 0) > stable
  if (isWaiting) return { ...base, reason: 'Paused', message: `spec.rollout.paused is true; ${count}` }
  const isThere = nodes.length === 0 || nodes.some(({ version }) => version === stable)
  if (behind.length === 0)
    return { ...base, reason: isThere ? 'AllAgentsUpdated' : 'RollingOut', message: count }
  const isFailing = behind.every(({ failedVersion }) => failedVersion === stable)
  return { ...base, reason: isFailing ? 'AgentsFailing' : 'RollingOut', message: count }
}

type Candidate = NonNullable<Progress['candidate']>

function onStep(sight: Sight, progress: Progress, candidate: Candidate): Plan {
  const { wanted, nodes, nowMs } = sight
  const { version } = candidate
  // Steps may have been taken out of the manifest meanwhile.
  const index = Math.min(candidate.step, wanted.steps.length - 1)
  const drawn = stepNodes(nodes, wanted.steps.slice(0, index + 1), version)
  const has = (node: FleetNode): boolean => node.version === version || node.failedVersion === version
  const chosen = wanted.paused ? drawn.filter(has) : drawn
  const connected = chosen.filter((node) => node.isConnected && !node.isHeld)
  // Also nodes where the version answers unseen so far: one that fails there never meets a client.
  const gates = wanted.gates.map((gate) => ({ gate, judgement: sight.judge(gate, version, connected) }))
  const refusal = whyRefused({ wanted, connected, gates, version })
  if (refusal) {
    const refused = [...progress.refused, { version, ...refusal, atMs: nowMs }]
    return settled(sight, { stable: progress.stable, refused, gates: gates.map(recordOf) })
  }
  const look = { sight, progress, candidate: { ...candidate, step: index }, chosen, connected, gates }
  const state = stateOf(look)
  if (state.reason !== 'done') return waitingPlan(look, state)
  if (index + 1 < wanted.steps.length) {
    const next = { version, step: index + 1, stepSinceMs: nowMs }
    return onStep(sight, { ...progress, candidate: next }, next)
  }
  if (chosen.length === nodes.length) {
    const ended = { stable: version, refused: progress.refused, gates: gates.map(recordOf) }
    // The next version draws its own nodes, at the next look.
    return { ...settled(sight, ended), wakeAtMs: nowMs }
  }
  const message = `the last step has ended with ${chosen.length} of ${nodes.length} nodes: set spec.rollout.version to ${version} for all`
  return waitingPlan(look, { reason: 'AwaitingPin', message })
}

interface Look {
  readonly sight: Sight
  readonly progress: Progress
  readonly candidate: Candidate
  readonly chosen: readonly FleetNode[]
  /** Those of them that are connected, and that nobody holds. */
  readonly connected: readonly FleetNode[]
  readonly gates: readonly Judged[]
}

interface State {
  readonly reason: Reason | 'done'
  readonly message: string
  readonly wakeAtMs?: number
}

function waitingPlan({ progress, candidate, chosen, gates }: Look, state: State): Plan {
  const reason = state.reason === 'done' ? neverEmpty() : state.reason
  return {
    progress: { ...progress, candidate },
    chosen: new Set(chosen.map(({ name }) => name)),
    reason,
    message: state.message,
    gates: gates.map(recordOf),
    wakeAtMs: state.wakeAtMs,
  }
}

function stateOf(look: Look): State {
  const { sight, candidate } = look
  const { wanted, nowMs } = sight
  const state = progressOf(look)
  if (state.reason === 'done') return state
  if (wanted.paused) return { reason: 'Paused', message: `spec.rollout.paused is true; ${state.message}` }
  const endMs = candidate.stepSinceMs + wanted.progressDeadlineMs
  const wakeAtMs = Math.min(state.wakeAtMs ?? Number.POSITIVE_INFINITY, endMs)
  if (nowMs < endMs) return { ...state, wakeAtMs }
  const message = `step ${candidate.step + 1} is undecided since ${new Date(candidate.stepSinceMs).toISOString()}: ${state.message}`
  return { ...state, reason: 'ProgressDeadlineExceeded', message }
}

function progressOf({ sight, candidate, chosen, connected, gates }: Look): State {
  const { wanted, nowMs } = sight
  const { version, step } = candidate
  const { minReadyMs } = wanted.steps[step] ?? neverEmpty()
  // A node that cannot load it is one of those that may fail.
  const awaited = connected.filter(({ failedVersion }) => failedVersion !== version)
  const there = awaited.filter((node) => node.version === version)
  const count = `${there.length} of ${connected.length} connected nodes of step ${step + 1} answer with version ${version}`
  if (there.length === 0 || there.length < awaited.length) return { reason: 'RollingOut', message: count }
  // After a restart of the hub, the first node that is back does not speak for all.
  if (chosen.filter(({ isExpected }) => isExpected).length > connected.length)
    return {
      reason: 'RollingOut',
      message: `${count}; most nodes of the step have just lost their connection`,
    }
  const readyMs = Math.max(...there.map(({ sinceMs }) => sinceMs)) + minReadyMs
  if (nowMs < readyMs) {
    const message = `${count}, which must last until ${new Date(readyMs).toISOString()}`
    return { reason: 'Soaking', message, wakeAtMs: readyMs }
  }
  const open = gates.filter(({ judgement }) => judgement.verdict !== 'Passed')
  if (open.length === 0 && !wanted.paused) return { reason: 'done', message: count }
  if (open.length === 0) return { reason: 'Paused', message: count }
  // Without the number of answers: the message would change with each.
  const missing = open.map(({ gate }) => gate.metric)
  return { reason: 'Measuring', message: `${count}; undecided: ${missing.join(', ')}` }
}

function recordOf({ gate, judgement }: Judged): GateRecord {
  const { verdict, share, total } = judgement
  return { metric: gate.metric, verdict, low: share.low, high: share.high, total }
}

interface Evidence {
  readonly wanted: Wanted
  readonly connected: readonly FleetNode[]
  readonly gates: readonly Judged[]
  readonly version: number
}

function whyRefused({
  wanted,
  connected,
  gates,
  version,
}: Evidence): { reason: string; message: string } | undefined {
  const failed = (verdict: GateVerdict): boolean => verdict === 'Failed'
  const gate = gates.find(({ judgement }) => failed(judgement.verdict))
  if (gate) {
    const { low, high } = gate.judgement.share
    const share = `between ${percent(low)} and ${percent(high)} of the answers were bad`
    return { reason: 'GateFailed', message: `version ${version} failed ${gate.gate.metric}: ${share}` }
  }
  const nodes = new Set([
    ...connected.filter(({ failedVersion }) => failedVersion === version).map(({ name }) => name),
    ...gates.flatMap(({ judgement }) => judgement.failedNodes),
  ])
  if (nodes.size <= portionOf(wanted.maxFailedNodes, connected.length, Math.floor)) return undefined
  const named = [...nodes].sort().slice(0, 5).join(', ')
  const message = `version ${version} failed on ${nodes.size} nodes (${named}); maxFailedNodes is ${wanted.maxFailedNodes}`
  return { reason: 'NodesFailed', message }
}

const percent = (share: number): string => `${(share * 100).toFixed(1)} %`

function neverEmpty(): never {
  throw new Error('unreachable: a rollout has a step and a version')
}
