// Decides whether the current rollout step is complete, and if not, what it is waiting for. Pure.
import { findVanished, hasFailed, isReconnecting, toleratedFailures, type Evidence } from './evidence.ts'
import { listNodes, listSome, type Reason } from './plan.ts'
import { isBlocked, type FleetNode } from './step-nodes.ts'

export interface Waiting {
  readonly reason: Reason
  readonly message: string
  readonly wakeAtMs?: number
}

export const describeEmptySelector = (step: number): string =>
  `the nodeSelector of step ${step + 1} matches no serving node`

/** Returns undefined if the step is complete. */
export function findWait(evidence: Evidence, nowMs: number): Waiting | undefined {
  const { wanted, candidate } = evidence
  const count = describeCount(evidence)
  const waiting = waitForNodes(evidence, count) ?? waitForResults(evidence, count, nowMs)
  if (wanted.paused)
    return { reason: 'Paused', message: `spec.rollout.paused is true; ${waiting?.message ?? count}` }
  if (!waiting) return undefined
  const endMs = candidate.stepSinceMs + wanted.progressDeadlineMs
  if (nowMs < endMs) return { ...waiting, wakeAtMs: Math.min(waiting.wakeAtMs ?? endMs, endMs) }
  const message = `step ${candidate.step + 1} started at ${new Date(candidate.stepSinceMs).toISOString()} and has exceeded its progress deadline: ${waiting.message}`
  return { ...waiting, reason: 'ProgressDeadlineExceeded', message }
}

function servingNodes({ connected, candidate }: Evidence): FleetNode[] {
  return connected.filter(({ version }) => version === candidate.version)
}

function describeCount(evidence: Evidence): string {
  const { version, step } = evidence.candidate
  return `${servingNodes(evidence).length} of ${evidence.connected.length} connected nodes in step ${step + 1} serve version ${version}`
}

function waitForNodes(evidence: Evidence, count: string): Waiting | undefined {
  const { wanted, candidate, members, connected } = evidence
  const { version, step } = candidate
  // Only step 1 needs matching nodes. A later step that matches none is measured on the nodes of earlier steps.
  if (step === 0 && wanted.steps[0]?.selected?.size === 0)
    return { reason: 'NoMatchingNodes', message: describeEmptySelector(0) }
  const spare = toleratedFailures(evidence) - members.filter((node) => hasFailed(node, version)).length
  const vanished = findVanished(evidence)
  if (vanished.length > spare) {
    const reason = vanished.every(({ isExpected }) => isExpected) ? 'RollingOut' : 'CanariesLost'
    const lost = vanished.every(({ isUnseen }) => isUnseen)
      ? `${listNodes(vanished)} did not reconnect after the hub restarted`
      : `${listNodes(vanished)} disconnected soon after receiving version ${version}`
    return { reason, message: `${count}; the step is blocked because ${lost}` }
  }
  const lacking = connected.filter((node) => node.version !== version && !hasFailed(node, version))
  // A blocked node (e.g. full disk) says nothing about the version. Tolerate it within the failure budget, else wait.
  const isTolerated =
    lacking.every((node) => isBlocked(node, version)) && lacking.length + vanished.length <= spare
  if (!isTolerated || servingNodes(evidence).length === 0)
    return { reason: 'RollingOut', message: [count, ...explainAbsence(evidence, lacking)].join('; ') }
  if (!isReconnecting(evidence)) return undefined
  return { reason: 'RollingOut', message: `${count}; waiting for most of the step's nodes to reconnect` }
}

function explainAbsence({ members, connected }: Evidence, lacking: readonly FleetNode[]): string[] {
  if (members.length === 0) return ['the step has no eligible nodes']
  if (connected.length === 0) return [`not connected: ${listNodes(members)}`]
  const problems = lacking.flatMap(({ name, problem }) => (problem ? `${name} (${problem.reason})` : []))
  return problems.length > 0 ? [`waiting for ${listSome(problems.sort())}`] : []
}

function waitForResults(evidence: Evidence, count: string, nowMs: number): Waiting | undefined {
  const { wanted, candidate, gates } = evidence
  const switchedMs = Math.max(...servingNodes(evidence).map(({ sinceMs }) => sinceMs))
  const readyMs = switchedMs + (wanted.steps[candidate.step]?.minReadyMs ?? 0)
  if (nowMs < readyMs) {
    const message = `${count}; soaking until ${new Date(readyMs).toISOString()}`
    return { reason: 'Soaking', message, wakeAtMs: readyMs }
  }
  // Omit the number of predictions, or the message would change with every request.
  const open = gates.filter(({ judgement }) => judgement.verdict !== 'Passed').map(({ gate }) => gate.metric)
  return open.length > 0
    ? { reason: 'Measuring', message: `${count}; undecided gates: ${open.join(', ')}` }
    : undefined
}
