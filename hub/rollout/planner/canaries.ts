// Decides whether a rollout step replaces a canary that is offline or held. A step has a fixed number of places. Pure.
//
//   offline, never received the version                   replaced, and forgotten: it no longer counts as a canary
//   went offline while loading the version or soon after  not replaced; blocks the step
//   went offline at another or an unknown time            replaced
//   held                                                  replaced
//
// A step of three nodes replaces at most three offline canaries. Without a limit, a bad version could spread through
// the fleet: it may crash nodes slowly, and a replaced canary that has downloaded it may still switch to it offline.
import type { Candidate, Risk } from './progress.ts'
import { getInstalledVersion, hasFailed, type FleetNode } from './step-nodes.ts'
import type { PlannerInput } from './types.ts'

/** A disconnect soon after a switch is blamed on the version. "Soon" is the step's soak time, within these bounds. */
const MIN_PROBATION_MS = 60_000
const MAX_PROBATION_MS = 600_000

const RISKS = ['High', 'Low'] as const

type Context = Pick<PlannerInput, 'spec' | 'isWindowAhead'>

export interface Canaries {
  /** All nodes. Those in `forgotten` appear as if they had never been sent the version. */
  readonly nodes: readonly FleetNode[]
  readonly forgotten: ReadonlySet<string>
  readonly risks: NonNullable<Candidate['risks']>
  /** Offline nodes that the version may have taken down. */
  readonly lost: readonly FleetNode[]
  /** Whether so many canaries have gone offline that the version is suspected of causing all their disconnects. */
  readonly isDwindling: boolean
  /** Offline nodes that left before they switched, and that the version is not suspected of taking down. */
  readonly unswitched: readonly FleetNode[]
  /** The held or offline canaries that other nodes may replace. */
  readonly replaceable: ReadonlySet<FleetNode>
}

/** `places` is the size of the current step. */
export function assessCanaries(
  context: Context,
  candidate: Candidate,
  { nodes: observed, places }: { nodes: readonly FleetNode[]; places: number },
): Canaries {
  const { version } = candidate
  const mayHave = (node: FleetNode): boolean => node.wasNotified || getInstalledVersion(node) === version
  const before = new Map(RISKS.flatMap((risk) => (candidate.risks?.[risk] ?? []).map((name) => [name, risk])))
  const assessed = observed
    .filter(mayHave)
    .map((node) => ({ node, risk: assessRisk(context, candidate, node, before.get(node.name)) }))
  const forgotten = new Set(
    assessed.flatMap(({ node, risk }) => (isForgotten(context, version, node, risk) ? node.name : [])),
  )
  const holders = assessed.filter(({ node }) => !forgotten.has(node.name))
  const listNames = (risk: Risk): string[] =>
    holders.flatMap((holder) => (holder.risk === risk ? holder.node.name : []))
  const excused = new Set(candidate.excused)
  const canaries = holders.filter(({ node }) => !node.isHeld && !excused.has(node.name))
  const offline = canaries.filter(({ node }) => !node.isConnected && !hasFailed(node, version))
  const gone = offline.flatMap(({ node, risk }) => (risk === 'High' || node.isExpected ? [] : node))
  const suspects = offline.flatMap(({ node, risk }) => (risk === 'High' ? node : []))
  const isDwindling = gone.length > Math.max(places, canaries.length - gone.length)
  const isFree = ({ name, isHeld, isExpected }: FleetNode): boolean =>
    isHeld || (excused.has(name) && !isExpected)
  return {
    nodes: forgetNotified(observed, forgotten),
    forgotten,
    risks: { High: listNames('High'), Low: listNames('Low') },
    lost: isDwindling ? [...suspects, ...gone] : suspects,
    isDwindling,
    unswitched: offline.flatMap(({ node, risk }) =>
      risk !== 'High' && getInstalledVersion(node) !== version ? node : [],
    ),
    replaceable: new Set([...holders.map(({ node }) => node).filter(isFree), ...gone.slice(0, places)]),
  }
}

export function forgetNotified(nodes: readonly FleetNode[], names?: ReadonlySet<string>): FleetNode[] {
  return nodes.map((node) => (names?.has(node.name) ? { ...node, wasNotified: false } : node))
}

/** Rates how likely the version is to blame for a disconnect. Undefined if it may never have reached the node. */
function assessRisk(
  context: Context,
  candidate: Candidate,
  node: FleetNode,
  before: Risk | undefined,
): Risk | undefined {
  // The node has not connected since the hub started, so its last report may be days old. Keep the stored risk.
  if (node.isUnseen) return before
  if (node.version === candidate.version) {
    const soakMs = context.spec.steps[candidate.step]?.minReadyMs ?? 0
    const probationMs = Math.min(Math.max(MIN_PROBATION_MS, soakMs), MAX_PROBATION_MS)
    return node.lastReportMs - node.sinceMs < probationMs ? 'High' : 'Low'
  }
  // An offline node keeps the risk that it had when it left, even if a rollout window has opened or closed since.
  if (!node.isConnected && before) return before
  const hasReceived = [node.receivedVersion, node.lastVersion].includes(candidate.version)
  return assessWait(context, candidate, node) ?? (before || hasReceived ? 'High' : undefined)
}

/** Like `assessRisk`, for a node that has prepared the version or reports a problem with it, and has not switched. */
function assessWait(
  { spec, isWindowAhead = false }: Context,
  { version, step }: Candidate,
  { preparedVersion, problem }: FleetNode,
): Risk | undefined {
  if (problem?.version === version) return problem.reason === 'AgentSilent' ? 'High' : 'Low'
  if (preparedVersion !== version) return undefined
  // A prepared version is harmless while it waits for a window or a confirmation, unless a shadow trial runs it.
  const isIdle = (isWindowAhead || spec.confirm) && !spec.steps[step]?.shadowPercent
  return isIdle ? 'Low' : 'High'
}

function isForgotten({ spec }: Context, version: number, node: FleetNode, risk: Risk | undefined): boolean {
  if (getInstalledVersion(node) === version || hasFailed(node, version)) return false
  // A pause withdraws the version only from nodes that have not received it yet. The others stay canaries, because the
  // version may have just crashed them although they still look connected.
  if (node.isConnected) return node.isHeld || (spec.paused && node.receivedVersion !== version)
  // A node that went silent before we sent the version never got it, so forget the node. After a hub restart,
  // `notifiedMs` is unknown and we cannot tell which came first, so the node stays a canary.
  return risk === undefined && node.lastReportMs < (node.notifiedMs ?? 0)
}
