// Builds the rollout status that the hub reports to the operator.
import { RolloutState, type StepNode } from '#federation/wire/generated/tributary.ts'
import { formatNodes, type Plan } from './planner/types.ts'
import {
  findPreviousStable,
  findRollback,
  isAhead,
  listQueuedVersions,
  type Rejection,
} from './planner/progress.ts'
import type { Rules } from './rules.ts'
import { getInstalledVersion, hasFailed, type FleetNode } from './planner/step-nodes.ts'
import type { TimeWindow } from '#util/cron/windows.ts'

/** Reported until the first reconcile. A missing status tells the operator that the plan has not arrived. */
export const INITIAL_STATE = RolloutState.fromPartial({})

const MAX_STEP_NODES = 50
const MAX_LISTED = 20

/** The status lists nodes in this order of states. */
const NODE_STATES = ['Failed', 'Disconnected', 'Held', 'Pending', 'Serving'] as const

export interface StatusInput {
  readonly versions: readonly number[]
  readonly rules: Rules
  readonly plan: Plan
  readonly nodes: readonly FleetNode[]
  /** Nodes below the stable version. */
  readonly behind: readonly FleetNode[]
  readonly switchTime: TimeWindow | undefined
  readonly isWindowOpen: boolean
}

export function buildRolloutState(input: StatusInput): RolloutState {
  const { rules, plan, nodes, versions } = input
  const { stable, candidate, refused } = plan.progress
  const targetVersion = (name: string): number =>
    candidate && plan.chosen.has(name) ? candidate.version : stable
  return {
    stable,
    candidate: candidate?.version ?? 0,
    step: candidate ? candidate.step + 1 : 0,
    steps: rules.spec.steps.length,
    chosen: plan.chosen.size,
    updated: nodes.filter(({ name, isConnected, version }) => isConnected && version === targetVersion(name))
      .length,
    ...explainState(input),
    gates: plan.gates.map((gate) => ({ ...gate, total: Math.round(gate.total) })),
    refused: refused.map(({ version }) => version),
    lastRejection: refused.at(-1)?.message,
    rejection: toRejectionState(findRollback(plan.progress) ?? refused.at(-1)),
    stepSinceUnixMs: candidate?.stepSinceMs ?? 0,
    specDigest: rules.specDigest,
    previous: findPreviousStable(versions, plan.progress),
    stepNodes: listStepNodes(input),
    waiting: listQueuedVersions(versions, plan.progress).slice(-MAX_LISTED),
    ahead: [...new Set(nodes.map(getInstalledVersion))].filter((version) => isAhead(plan.progress, version)),
    warnings: plan.warnings?.slice(0, MAX_LISTED) ?? [],
  }
}

function toRejectionState(rejection: Rejection | undefined): RolloutState['rejection'] {
  if (!rejection) return undefined
  const { version, reason, gate } = rejection
  return reason === 'GateFailed' && gate === undefined ? undefined : { version, reason, gate }
}

function listStepNodes({ plan: { chosen, progress }, nodes }: StatusInput): StepNode[] {
  const version = progress.candidate?.version ?? 0
  const getNodeState = (node: FleetNode): (typeof NODE_STATES)[number] => {
    if (hasFailed(node, version)) return 'Failed'
    if (!node.isConnected) return 'Disconnected'
    if (node.version === version) return 'Serving'
    return node.isHeld ? 'Held' : 'Pending'
  }
  const members = nodes.filter(({ name }) => chosen.has(name))
  const byState = Map.groupBy(members, getNodeState)
  const listed = NODE_STATES.flatMap((state) => {
    const names = byState.get(state)?.map(({ name }) => name) ?? []
    return names
      .sort()
      .slice(0, MAX_STEP_NODES)
      .map((name) => ({ name, state }))
  })
  return listed.slice(0, MAX_STEP_NODES)
}

type Explanation = Pick<RolloutState, 'reason' | 'message'>

/** Refines the reason `RollingOut` if nodes are waiting for a window, a confirmation or a shadow trial. */
function explainState(input: StatusInput): Explanation {
  const { rules, plan } = input
  const { reason, message } = plan
  if (reason !== 'RollingOut') return { reason, message }
  const waiting = listWaitingNodes(input)
  if (waiting.length === 0) return { reason, message }
  if (rules.spec.paused) return { reason: 'Paused', message: `spec.rollout.paused is true; ${message}` }
  return (
    explainWindowWait(input) ??
    explainConfirmationWait(input, waiting) ??
    explainShadowWait(input, waiting) ?? { reason, message }
  )
}

function listWaitingNodes({ plan: { chosen, progress }, nodes, behind }: StatusInput): FleetNode[] {
  const { candidate } = progress
  const lacking = candidate
    ? nodes.filter((node) => chosen.has(node.name) && node.version !== candidate.version)
    : behind
  return lacking.filter(({ isConnected, isHeld }) => isConnected && !isHeld)
}

function explainWindowWait({ rules, plan, switchTime, isWindowOpen }: StatusInput): Explanation | undefined {
  if (isWindowOpen) return undefined
  if (rules.windowProblem !== undefined)
    return { reason: 'WaitingForWindow', message: `spec.rollout.windows: ${rules.windowProblem}` }
  const opens = switchTime ? `opens at ${new Date(switchTime.opensMs).toISOString()}` : 'never opens'
  return { reason: 'WaitingForWindow', message: `${plan.message}; the next window ${opens}` }
}

function explainConfirmationWait(
  { rules, plan }: StatusInput,
  waiting: readonly FleetNode[],
): Explanation | undefined {
  const { candidate, stable } = plan.progress
  const fetched = waiting.filter(({ preparedVersion }) => preparedVersion === (candidate?.version ?? stable))
  if (!rules.spec.confirm || fetched.length < waiting.length) return undefined
  const parts = [
    plan.message,
    ...(fetched.length > 0 ? [`waiting for confirmation on ${formatNodes(fetched)}`] : []),
  ]
  return { reason: 'AwaitingConfirmation', message: parts.join('; ') }
}

function explainShadowWait(
  { rules, plan }: StatusInput,
  waiting: readonly FleetNode[],
): Explanation | undefined {
  const { candidate } = plan.progress
  if (!candidate || !rules.spec.steps[candidate.step]?.shadowPercent) return undefined
  const shadowing = waiting.filter(({ preparedVersion }) => preparedVersion === candidate.version)
  if (shadowing.length === 0) return undefined
  const note = `shadowing on ${formatNodes(shadowing)}: a node switches after 100 shadow requests, or after an hour`
  return { reason: plan.reason, message: `${plan.message}; ${note}` }
}
