// Builds the rollout status that the hub reports to the operator.
import { RolloutState, type StepNode } from '#federation/wire/generated/tributary.ts'
import { hasFailed } from './evidence.ts'
import type { FleetView } from './fleet-view.ts'
import { listNodes, listSome, type Plan } from './plan.ts'
import { isAhead, previousStable, waitingVersions } from './progress.ts'
import type { Rules } from './rules.ts'
import { installedOn, type FleetNode } from './step-nodes.ts'
import type { SwitchTime } from './windows.ts'

/** Reported until the first reconcile. The operator would mistake a missing status for an older hub release. */
export const NOT_LOOKED_YET = RolloutState.fromPartial({})

const MAXIMUM_STEP_NODES = 50
const MAXIMUM_LISTED = 20

/** In the order in which the status lists them. */
const NODE_STATES = ['Failed', 'Disconnected', 'Held', 'Pending', 'Serving'] as const

export interface Outlook {
  readonly versions: readonly number[]
  readonly rules: Rules
  readonly plan: Plan
  readonly nodes: readonly FleetNode[]
  /** Nodes below the stable version. */
  readonly behind: readonly FleetNode[]
  readonly switchTime: SwitchTime | undefined
  readonly isWindowOpen: boolean
  readonly fleet: Pick<FleetView, 'preparedOn' | 'canWait'>
}

export function rolloutState(outlook: Outlook): RolloutState {
  const { rules, plan, nodes, versions } = outlook
  const { stable, candidate, refused } = plan.progress
  const wanted = (name: string): number => (candidate && plan.chosen.has(name) ? candidate.version : stable)
  return {
    stable,
    candidate: candidate?.version ?? 0,
    step: candidate ? candidate.step + 1 : 0,
    steps: rules.wanted.steps.length,
    chosen: plan.chosen.size,
    updated: nodes.filter(({ name, isConnected, version }) => isConnected && version === wanted(name)).length,
    ...whyNow(outlook),
    gates: plan.gates.map((gate) => ({ ...gate, total: Math.round(gate.total) })),
    refused: refused.map(({ version }) => version),
    lastRejection: refused.at(-1)?.message,
    stepSinceUnixMs: candidate?.stepSinceMs ?? 0,
    specDigest: rules.specDigest,
    previous: previousStable(versions, plan.progress),
    stepNodes: listStepNodes(outlook),
    waiting: waitingVersions(versions, plan.progress).slice(-MAXIMUM_LISTED),
    ahead: [...new Set(nodes.map(installedOn))].filter((version) => isAhead(plan.progress, version)),
    warnings: plan.warnings?.slice(0, MAXIMUM_LISTED) ?? [],
  }
}

function listStepNodes({ plan: { chosen, progress }, nodes }: Outlook): StepNode[] {
  const version = progress.candidate?.version ?? 0
  const stateOf = (node: FleetNode): (typeof NODE_STATES)[number] => {
    if (hasFailed(node, version)) return 'Failed'
    if (!node.isConnected) return 'Disconnected'
    if (node.version === version) return 'Serving'
    return node.isHeld ? 'Held' : 'Pending'
  }
  const members = nodes.filter(({ name }) => chosen.has(name))
  const byState = Map.groupBy(members, stateOf)
  const listed = NODE_STATES.flatMap((state) => {
    const names = byState.get(state)?.map(({ name }) => name) ?? []
    return names
      .sort()
      .slice(0, MAXIMUM_STEP_NODES)
      .map((name) => ({ name, state }))
  })
  return listed.slice(0, MAXIMUM_STEP_NODES)
}

type Why = Pick<RolloutState, 'reason' | 'message'>

/** Refines `RollingOut` with waits that the planner does not know about: windows, confirmations and shadow trials. */
function whyNow(outlook: Outlook): Why {
  const { rules, plan } = outlook
  const { reason, message } = plan
  if (reason !== 'RollingOut') return { reason, message }
  const waiting = waitingNodes(outlook)
  if (waiting.length === 0) return { reason, message }
  if (rules.wanted.paused) return { reason: 'Paused', message: `spec.rollout.paused is true; ${message}` }
  return (
    forWindow(outlook) ?? forOwners(outlook, waiting) ?? forShadow(outlook, waiting) ?? { reason, message }
  )
}

function waitingNodes({ plan: { chosen, progress }, nodes, behind }: Outlook): FleetNode[] {
  const { candidate } = progress
  const lacking = candidate
    ? nodes.filter((node) => chosen.has(node.name) && node.version !== candidate.version)
    : behind
  return lacking.filter(({ isConnected, isHeld }) => isConnected && !isHeld)
}

function forWindow({ rules, plan, switchTime, isWindowOpen }: Outlook): Why | undefined {
  if (isWindowOpen) return undefined
  if (rules.windowProblem !== undefined)
    return { reason: 'WaitingForWindow', message: `spec.rollout.windows: ${rules.windowProblem}` }
  const opens = switchTime ? `opens at ${new Date(switchTime.opensMs).toISOString()}` : 'never opens'
  return { reason: 'WaitingForWindow', message: `${plan.message}; the next window ${opens}` }
}

function forOwners({ rules, plan, fleet }: Outlook, waiting: readonly FleetNode[]): Why | undefined {
  const { candidate, stable } = plan.progress
  const names = waiting.map(({ name }) => name)
  const older = names.filter((name) => !fleet.canWait(name))
  const fetched = names.filter((name) => fleet.preparedOn(name) === (candidate?.version ?? stable))
  if (!rules.confirm || older.length + fetched.length < names.length) return undefined
  const parts = [
    plan.message,
    ...(fetched.length > 0 ? [`waiting for confirmation on ${listSome(fetched)}`] : []),
    ...(older.length > 0
      ? [`upgrade the agents on ${listSome(older)}: they do not support confirmation`]
      : []),
  ]
  return { reason: 'AwaitingConfirmation', message: parts.join('; ') }
}

function forShadow({ rules, plan, fleet }: Outlook, waiting: readonly FleetNode[]): Why | undefined {
  const { candidate } = plan.progress
  if (!candidate || !rules.shadowPercents[candidate.step]) return undefined
  const shadowing = waiting.filter(({ name }) => fleet.preparedOn(name) === candidate.version)
  if (shadowing.length === 0) return undefined
  const note = `shadowing on ${listNodes(shadowing)}: a node switches after 100 shadow requests, or after an hour`
  return { reason: plan.reason, message: `${plan.message}; ${note}` }
}
