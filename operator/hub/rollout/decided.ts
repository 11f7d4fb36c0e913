// Turns a plan into a per-node decision: which nodes are sent a version now, and which nodes need an update.
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import type { FleetView } from './fleet-view.ts'
import type { Plan } from './plan.ts'
import { isRefused } from './progress.ts'
import type { Rules } from './rules.ts'
import { rolloutState } from './state.ts'
import { installedOn, isBlocked, type FleetNode } from './step-nodes.ts'
import { placesOf, toldNodes, type Telling } from './told.ts'
import { windowAt, type SwitchTime } from './windows.ts'
import type { Handling } from './wish.ts'

export interface Decided {
  readonly rules: Rules
  readonly plan: Plan
  /** Nodes that are sent the candidate. */
  readonly told: ReadonlySet<string>
  /** Nodes below the stable version, e.g. after a pin or an outage. Windows and confirmations apply to them too. */
  readonly behind: ReadonlySet<string>
  /** The subset of `behind` that is sent the stable version now. The rest keep their current version. */
  readonly catchingUp: ReadonlySet<string>
  readonly switchTime: SwitchTime | undefined
  readonly state: RolloutState
}

export interface Seen {
  readonly nodes: readonly FleetNode[]
  readonly fleet: Pick<FleetView, 'preparedOn' | 'canWait'>
  readonly nowMs: number
  readonly versions: readonly number[]
}

export function decidedBy(rules: Rules, plan: Plan, { nodes, fleet, nowMs, versions }: Seen): Decided {
  const { candidate, stable } = plan.progress
  const switchTime = rules.windowProblem === undefined ? windowAt(rules.windows, nowMs) : undefined
  // An agent that is sent no window switches immediately, so send no version if no window will ever open.
  const neverOpens = rules.windows.length > 0 && switchTime === undefined
  const isWindowOpen = !neverOpens && (switchTime?.opensMs ?? nowMs) <= nowMs
  const telling = (version: number, count: number): Telling => ({
    version,
    places: placesOf(rules.concurrency, count),
    mayHear: (node) => !neverOpens && (fleet.canWait(node) || (isWindowOpen && !rules.confirm)),
    isPrepared: (node) => fleet.preparedOn(node) === version,
    hasGivenUp: (node) => (version === stable ? node.problem?.version === version : isBlocked(node, version)),
  })
  const told = toldNodes(inReach(plan, nodes), telling(candidate?.version ?? 0, plan.chosen.size))
  const behind = nodes.filter((node) => isBehind(node, plan) && !told.has(node.name))
  const moving = rules.wanted.paused ? [] : behind.filter(({ name }) => !plan.chosen.has(name))
  const catchingUp = toldNodes(moving, telling(stable, nodes.length))
  const state = rolloutState({ rules, plan, nodes, behind, switchTime, isWindowOpen, fleet, versions })
  return { rules, plan, told, behind: new Set(behind.map(({ name }) => name)), catchingUp, switchTime, state }
}

/**
 * Returns the chosen nodes that can be sent the candidate. Disconnected nodes wait until they reconnect, because the
 * hub persists the notified nodes first. A node with a stale failure first gets the stable version, which clears it.
 */
function inReach({ chosen, progress: { candidate } }: Plan, nodes: readonly FleetNode[]): FleetNode[] {
  const isReachable = (node: FleetNode): boolean => {
    if (node.wasTold) return true
    if (node.failedVersion === candidate?.version) return false
    if (candidate?.isRetry) return node.isConnected && !node.isReportStale
    return node.isConnected || node.version === candidate?.version
  }
  return nodes.filter((node) => chosen.has(node.name) && isReachable(node))
}

/** Nodes with no version or a rejected one do not count as behind: they switch immediately. */
function isBehind(node: FleetNode, { progress }: Plan): boolean {
  const version = installedOn(node)
  return version > 0 && version < progress.stable && !isRefused(progress, version)
}

/** Whether the node keeps its current version, because it has the hold label or is still waiting for its turn. */
export function isKept({ rules, behind, catchingUp }: Decided, node: string): boolean {
  return rules.heldNodes.has(node) || (behind.has(node) && !catchingUp.has(node))
}

export function handlingOf(decided: Decided, node: string): Handling | undefined {
  const { rules, plan, switchTime } = decided
  const { slowerThanSeconds, comparedPercent, confirm } = rules
  if (decided.told.has(node)) {
    const shadowPercent = rules.shadowPercents[plan.progress.candidate?.step ?? 0] ?? 0
    const { attempt } = plan.progress
    return {
      slowerThanSeconds,
      comparedPercent,
      shadowPercent,
      switchTime,
      confirm,
      candidate: true,
      attempt,
    }
  }
  const counting = { slowerThanSeconds, comparedPercent: 0, shadowPercent: 0 }
  if (decided.catchingUp.has(node)) return { ...counting, switchTime, confirm }
  // The remaining nodes report counts so that gates can compare against the stable version.
  return rules.wanted.gates.length > 0 ? { ...counting, switchTime: undefined, confirm: false } : undefined
}

/** Returns the nodes whose desired state may have changed since the previous decision. */
export function nodesConcerned(
  before: Decided | undefined,
  now: Decided,
  all: readonly string[],
): readonly string[] {
  const forAll = ({ rules, plan, switchTime }: Decided): string =>
    JSON.stringify([
      plan.progress.stable,
      plan.progress.candidate?.version,
      plan.progress.candidate?.step,
      plan.progress.refused.length,
      rules.specDigest,
      switchTime,
    ])
  if (!before || forAll(before) !== forAll(now)) return all
  const sets = ({ told, behind, catchingUp, rules }: Decided): ReadonlySet<string>[] => [
    told,
    behind,
    catchingUp,
    rules.heldNodes,
  ]
  const [old, fresh] = [sets(before), sets(now)]
  return all.filter((node) => old.some((set, i) => set.has(node) !== fresh[i]?.has(node)))
}
