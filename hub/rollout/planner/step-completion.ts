// Decides whether the current rollout step is complete, and if not, what it is waiting for. Pure.
import {
  findLostCanaries,
  hasFailed,
  isReconnecting,
  getFailureBudget,
  type StepEvidence,
} from './rejection.ts'
import { formatNodes, formatSome, type Reason } from './types.ts'
import { isBlocked, type FleetNode } from './step-nodes.ts'

export interface StepWait {
  readonly reason: Reason
  readonly message: string
  readonly wakeAtMs?: number
}

export const describeEmptySelector = (step: number): string =>
  `the nodeSelector of step ${step + 1} matches no serving node`

/** Returns undefined if the step is complete. */
export function findStepWait(evidence: StepEvidence, nowMs: number): StepWait | undefined {
  const { spec, candidate } = evidence
  const count = describeCount(evidence)
  const waiting = findNodeWait(evidence, count) ?? findResultWait(evidence, count, nowMs)
  if (spec.paused)
    return { reason: 'Paused', message: `spec.rollout.paused is true; ${waiting?.message ?? count}` }
  if (!waiting) return undefined
  const endMs = candidate.stepSinceMs + spec.progressDeadlineMs
  if (nowMs < endMs) return { ...waiting, wakeAtMs: Math.min(waiting.wakeAtMs ?? endMs, endMs) }
  const message = `step ${candidate.step + 1} started at ${new Date(candidate.stepSinceMs).toISOString()} and has exceeded its progress deadline: ${waiting.message}`
  return { ...waiting, reason: 'ProgressDeadlineExceeded', message }
}

function listServingNodes({ connected, candidate }: StepEvidence): FleetNode[] {
  return connected.filter(({ version }) => version === candidate.version)
}

function describeCount(evidence: StepEvidence): string {
  const { version, step } = evidence.candidate
  return `${listServingNodes(evidence).length} of ${evidence.connected.length} connected nodes in step ${step + 1} serve version ${version}`
}

function findNodeWait(evidence: StepEvidence, count: string): StepWait | undefined {
  const { spec, candidate, members, connected } = evidence
  const { version, step } = candidate
  // Only step 1 must match a node. If a later step matches none, the nodes of earlier steps decide its outcome.
  if (step === 0 && spec.steps[0]?.selected?.size === 0)
    return { reason: 'NoMatchingNodes', message: describeEmptySelector(0) }
  const budgetLeft = getFailureBudget(evidence) - members.filter((node) => hasFailed(node, version)).length
  const lostCanaries = findLostCanaries(evidence)
  if (lostCanaries.length > budgetLeft) {
    const reason = lostCanaries.every(({ isExpected }) => isExpected) ? 'RollingOut' : 'CanariesLost'
    const lost = lostCanaries.every(({ isUnseen }) => isUnseen)
      ? `${formatNodes(lostCanaries)} did not reconnect after the hub restarted`
      : `${formatNodes(lostCanaries)} disconnected soon after receiving version ${version}`
    return { reason, message: `${count}; the step is blocked because ${lost}` }
  }
  const lacking = connected.filter((node) => node.version !== version && !hasFailed(node, version))
  // The version is not to blame if a node is blocked, e.g. by a full disk. Tolerate such nodes up to the budget.
  const isTolerated =
    lacking.every((node) => isBlocked(node, version)) && lacking.length + lostCanaries.length <= budgetLeft
  if (!isTolerated || listServingNodes(evidence).length === 0)
    return { reason: 'RollingOut', message: [count, ...explainAbsence(evidence, lacking)].join('; ') }
  if (!isReconnecting(evidence)) return undefined
  return { reason: 'RollingOut', message: `${count}; waiting for most of the step's nodes to reconnect` }
}

function explainAbsence({ members, connected }: StepEvidence, lacking: readonly FleetNode[]): string[] {
  if (members.length === 0) return ['the step has no eligible nodes']
  if (connected.length === 0) return [`not connected: ${formatNodes(members)}`]
  const problems = lacking.flatMap(({ name, problem }) => (problem ? `${name} (${problem.reason})` : []))
  return problems.length > 0 ? [`waiting for ${formatSome(problems.sort())}`] : []
}

function findResultWait(evidence: StepEvidence, count: string, nowMs: number): StepWait | undefined {
  const { spec, candidate, gates } = evidence
  const switchedMs = Math.max(...listServingNodes(evidence).map(({ sinceMs }) => sinceMs))
  const readyMs = switchedMs + (spec.steps[candidate.step]?.minReadyMs ?? 0)
  if (nowMs < readyMs) {
    const message = `${count}; soaking until ${new Date(readyMs).toISOString()}`
    return { reason: 'Soaking', message, wakeAtMs: readyMs }
  }
  // Omit the number of predictions, or the message would change with every request.
  const open = gates
    .filter(({ result: outcome }) => outcome.verdict !== 'Passed')
    .map(({ gate }) => gate.metric)
  return open.length > 0
    ? { reason: 'Measuring', message: `${count}; undecided gates: ${open.join(', ')}` }
    : undefined
}
