// Decides whether the current rollout step is complete, and if not, what it is waiting for. Pure.
import { isReconnecting, getFailureBudget, type StepEvidence } from './rejection.ts'
import { formatNodes, formatSome, waitsOnNode, type PlannerInput, type Reason } from './types.ts'
import { fillPlaces, hasFailed, isBlocked, type FleetNode } from './step-nodes.ts'

export interface StepWait {
  readonly reason: Reason
  readonly message: string
  readonly wakeAtMs?: number
  /** The wait does not count toward the progress deadline, because the user asked for it or the hub was down. */
  readonly isExcused?: boolean
}

type Context = Pick<PlannerInput, 'nowMs' | 'isWindowAhead'>

export const describeEmptySelector = (step: number): string =>
  `the nodeSelector of step ${step + 1} matches no serving node`

/** Returns undefined if the step is complete. */
export function findStepWait(evidence: StepEvidence, context: Context): StepWait | undefined {
  const { spec, members } = evidence
  const count = describeCount(evidence)
  const waiting = findNodeWait(evidence, count, context) ?? findResultWait(evidence, count, context.nowMs)
  if (spec.paused) {
    const message = `spec.rollout.paused is true; ${waiting?.message ?? count}`
    return { reason: 'Paused', message, isExcused: true }
  }
  const isHubStarting = members.some(({ isUnseen, isExpected }) => isUnseen && isExpected)
  return waiting?.reason === 'RollingOut' && isHubStarting ? { ...waiting, isExcused: true } : waiting
}

function listServingNodes({ connected, candidate }: StepEvidence): FleetNode[] {
  return connected.filter(({ version }) => version === candidate.version)
}

function describeCount(evidence: StepEvidence): string {
  const { version, step } = evidence.candidate
  return `${listServingNodes(evidence).length} of ${evidence.connected.length} connected nodes in step ${step + 1} serve version ${version}`
}

function findNodeWait(evidence: StepEvidence, count: string, context: Context): StepWait | undefined {
  const { spec, candidate, connected, canaries } = evidence
  const { version, step } = candidate
  // Only step 1 must match a node. If a later step matches none, the nodes of earlier steps decide its outcome.
  if (step === 0 && spec.steps[0]?.selected?.size === 0)
    return { reason: 'NoMatchingNodes', message: describeEmptySelector(0) }
  const hasOnlyLosses = connected.length === 0 && canaries.lost.length > 0
  if (isBlockedByLosses(evidence) || hasOnlyLosses) return describeLosses(evidence, count)
  const lacking = connected.filter((node) => node.version !== version && !hasFailed(node, version))
  // The version is not to blame if a node is blocked, e.g. by a full disk. Tolerate such nodes up to the budget.
  const isTolerated =
    lacking.every((node) => isBlocked(node, version)) && lacking.length <= getBudgetLeft(evidence)
  if (!isTolerated || listServingNodes(evidence).length === 0) {
    const message = [count, ...explainAbsence(evidence, lacking)].join('; ')
    return { reason: 'RollingOut', message, isExcused: isOrdered(evidence, lacking, context) }
  }
  const returning = canaries.unswitched.filter(({ isExpected }) => isExpected)
  if (returning.length > 0)
    return { reason: 'RollingOut', message: `${count}; not connected: ${formatNodes(returning)}` }
  if (!isReconnecting(evidence)) return undefined
  return { reason: 'RollingOut', message: `${count}; waiting for most of the step's nodes to reconnect` }
}

function getBudgetLeft(evidence: StepEvidence): number {
  const { members, candidate, canaries } = evidence
  const failed = members.filter((node) => hasFailed(node, candidate.version))
  return getFailureBudget(evidence) - failed.length - canaries.lost.length
}

export function isBlockedByLosses(evidence: StepEvidence): boolean {
  return getBudgetLeft(evidence) < 0
}

function describeLosses({ canaries, candidate: { version } }: StepEvidence, count: string): StepWait {
  const { lost, isDwindling } = canaries
  const names = formatNodes(lost)
  const loss = isDwindling
    ? `most of the nodes that were sent version ${version} have disconnected: ${names}`
    : `${names} disconnected soon after receiving version ${version}`
  const isUnseen = lost.every((node) => node.isUnseen)
  const cause = isUnseen ? `${names} did not reconnect after the hub restarted` : loss
  const reason = lost.every(({ isExpected }) => isExpected) ? 'RollingOut' : 'CanariesLost'
  return { reason, message: `${count}; the step is blocked because ${cause}` }
}

/** Whether the user asked for this wait: by a window, a confirmation, a shadow trial, or a hold on all nodes. */
function isOrdered(
  { spec, candidate, members, held }: StepEvidence,
  lacking: readonly FleetNode[],
  { isWindowAhead = false }: Context,
): boolean {
  if (members.length === 0) return held.length > 0
  const healthy = lacking.filter(({ problem }) => problem?.version !== candidate.version)
  const arePrepared = healthy.every(({ preparedVersion }) => preparedVersion === candidate.version)
  return healthy.length > 0 && (isWindowAhead || (waitsOnNode(spec, candidate.step) && arePrepared))
}

function explainAbsence({ members, connected, held }: StepEvidence, lacking: readonly FleetNode[]): string[] {
  if (members.length === 0)
    return [held.length > 0 ? `held: ${formatNodes(held)}` : 'the step has no eligible nodes']
  if (connected.length === 0) return [`not connected: ${formatNodes(members)}`]
  const problems = lacking.flatMap(({ name, problem }) => (problem ? `${name} (${problem.reason})` : []))
  return problems.length > 0 ? [`waiting for ${formatSome(problems.sort())}`] : []
}

/**
 * The soak starts when the step's original canaries have all switched. If some were replaced, it also waits until half
 * of the connected canaries have switched. Waiting for every replacement could take forever.
 */
function getSoakStartMs(evidence: StepEvidence): number {
  const { spec, candidate, canaries, members, places } = evidence
  const excused = new Set(candidate.excused)
  const switched = members
    .filter(({ name, version }) => version === candidate.version && !excused.has(name))
    .sort((a, b) => a.sinceMs - b.sinceMs)
  const inOrder = [...new Set([...switched, ...canaries.nodes])]
  const first = fillPlaces(inOrder, spec.steps.slice(0, candidate.step + 1))
  const serving = switched.filter(({ isConnected }) => isConnected).slice(0, places)
  const median = serving[Math.ceil(serving.length / 2) - 1]
  return Math.max(switched.findLast((node) => first.has(node))?.sinceMs ?? 0, median?.sinceMs ?? 0)
}

function findResultWait(evidence: StepEvidence, count: string, nowMs: number): StepWait | undefined {
  const { spec, candidate, gates } = evidence
  const readyMs = getSoakStartMs(evidence) + (spec.steps[candidate.step]?.minReadyMs ?? 0)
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
