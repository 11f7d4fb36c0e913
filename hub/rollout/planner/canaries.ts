// Decides whether a canary (a node of a rollout step) that is offline or held keeps its place in the step. Pure.
//
//   never received the version                        forgotten; another node takes the place
//   left while it loaded the version, or soon after   keeps the place and blocks the step
//   left at another or an unknown point               another node takes the place
//   held                                              another node takes the place
//
// A step replaces at most as many offline nodes as it has places. The version may be taking nodes down slowly, and a
// replaced node that has downloaded the version still switches to it while offline.
import type { Candidate, Risk } from './progress.ts'
import { getInstalledVersion, hasFailed, type FleetNode } from './step-nodes.ts'
import type { PlannerInput } from './types.ts'

/** A disconnect is "soon after" a switch if it is within the step's soak time, clamped to this range. */
const MIN_PROBATION_MS = 60_000
const MAX_PROBATION_MS = 600_000

const RISKS = ['High', 'Low'] as const

type Context = Pick<PlannerInput, 'spec' | 'isWindowAhead'>

export interface Canaries {
  /** All nodes that `assessCanaries` was given, with `wasNotified` cleared for those in `forgotten`. */
  readonly nodes: readonly FleetNode[]
  readonly forgotten: ReadonlySet<string>
  readonly risks: NonNullable<Candidate['risks']>
  /** Offline nodes that the version may have taken down. */
  readonly lost: readonly FleetNode[]
  /** True if most canaries are offline. `lost` then also includes the offline canaries whose risk is not High. */
  readonly isDwindling: boolean
  /** Offline nodes that left before they switched, and that the version is not suspected of taking down. */
  readonly unswitched: readonly FleetNode[]
  /** Held or offline nodes that may have the version, and whose places in the step can go to other nodes. */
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
  // Keep the stored risk if the node has not connected since the hub started: its report may be days out of date.
  if (node.isUnseen) return before
  if (node.version === candidate.version) {
    const soakMs = context.spec.steps[candidate.step]?.minReadyMs ?? 0
    const probationMs = Math.min(Math.max(MIN_PROBATION_MS, soakMs), MAX_PROBATION_MS)
    return node.lastReportMs - node.sinceMs < probationMs ? 'High' : 'Low'
  }
  // Keep the risk from when the node left. A rollout window that has opened or closed since must not change it.
  if (!node.isConnected && before) return before
  const hasReceived = [node.receivedVersion, node.lastVersion].includes(candidate.version)
  return assessWait(context, candidate, node) ?? (before || hasReceived ? 'High' : undefined)
}

/** Returns the risk of a node that reports a problem with the version or has prepared it. Otherwise undefined. */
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
  // During a pause, forget a connected node only if it has not received the version. A node that has received it may
  // have just crashed and still look connected.
  if (node.isConnected) return node.isHeld || (spec.paused && node.receivedVersion !== version)
  // Forget an offline node only if this process sent it the version. An earlier process may have crashed before it
  // could record that the version had arrived.
  return risk === undefined && node.lastReportMs < (node.notifiedMs ?? 0)
}
