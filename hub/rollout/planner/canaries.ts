// Decides what happens to the place of a canary that is offline or held. Pure.
//
//   never received the version                        forgotten; another node takes the place
//   left while it loaded the version, or soon after   keeps the place and blocks the step
//   left at another or an unknown point               another node takes the place
//   held                                              another node takes the place
//
// A version may take nodes down slowly, and a node that has downloaded it switches even while it is offline. A step
// therefore replaces no more of these nodes than it has places.
import type { Candidate, Risk } from './progress.ts'
import { getInstalledVersion, hasFailed, type FleetNode } from './step-nodes.ts'
import type { PlannerInput } from './types.ts'

/** A node that leaves "soon after" its switch leaves within the step's soak time, limited to this range. */
const MIN_PROBATION_MS = 60_000
const MAX_PROBATION_MS = 600_000

const RISKS = ['High', 'Low'] as const

type Context = Pick<PlannerInput, 'spec' | 'isWindowAhead'>

export interface Canaries {
  /** The given nodes. Those in `forgotten` no longer count as notified. */
  readonly nodes: readonly FleetNode[]
  readonly forgotten: ReadonlySet<string>
  readonly risks: NonNullable<Candidate['risks']>
  /** Offline nodes that the version may have taken down. */
  readonly lost: readonly FleetNode[]
  /** So many nodes have left later that `lost` includes them too. */
  readonly isDwindling: boolean
  /** The other offline nodes that left before their switch. Their places have not been tried yet. */
  readonly unswitched: readonly FleetNode[]
  /** Nodes that may have the version, but whose places other nodes can take. */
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

/** Returns undefined if nothing shows that the node has received the version. */
function assessRisk(
  context: Context,
  candidate: Candidate,
  node: FleetNode,
  before: Risk | undefined,
): Risk | undefined {
  // A report from before the hub's start may be days older than the node's last contact.
  if (node.isUnseen) return before
  if (node.version === candidate.version) {
    const soakMs = context.spec.steps[candidate.step]?.minReadyMs ?? 0
    const probationMs = Math.min(Math.max(MIN_PROBATION_MS, soakMs), MAX_PROBATION_MS)
    return node.lastReportMs - node.sinceMs < probationMs ? 'High' : 'Low'
  }
  // What counts is whether the window was open when the node left.
  if (!node.isConnected && before) return before
  const hasReceived = [node.receivedVersion, node.lastVersion].includes(candidate.version)
  return assessWait(context, candidate, node) ?? (before || hasReceived ? 'High' : undefined)
}

/** Returns the risk of a node that reports why it has not switched. */
function assessWait(
  { spec, isWindowAhead = false }: Context,
  { version, step }: Candidate,
  { preparedVersion, problem }: FleetNode,
): Risk | undefined {
  if (problem?.version === version) return problem.reason === 'AgentSilent' ? 'High' : 'Low'
  if (preparedVersion !== version) return undefined
  // A shadow trial runs the version before the window opens, and before a confirmation.
  const isIdle = (isWindowAhead || spec.confirm) && !spec.steps[step]?.shadowPercent
  return isIdle ? 'Low' : 'High'
}

function isForgotten({ spec }: Context, version: number, node: FleetNode, risk: Risk | undefined): boolean {
  if (getInstalledVersion(node) === version || hasFailed(node, version)) return false
  // A pause withdraws the version, but a node that it has just taken down still looks connected.
  if (node.isConnected) return node.isHeld || (spec.paused && node.receivedVersion !== version)
  // If an earlier process sent the version, that process may have crashed before it stored the receipt.
  return risk === undefined && node.lastReportMs < (node.notifiedMs ?? 0)
}
