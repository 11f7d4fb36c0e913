// Turns a plan into a per-node decision: which nodes are sent a version now, and which nodes need an update.
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import { waitsOnNode, type Plan } from './planner/types.ts'
import { forgetNotified } from './planner/canaries.ts'
import { isRejected, isRolledBack } from './planner/progress.ts'
import type { Rules } from './rules.ts'
import { buildRolloutState } from './status.ts'
import { getInstalledVersion, isBlocked, type FleetNode } from './planner/step-nodes.ts'
import { getMaxConcurrent, listEverNotified, selectNodesToNotify, type NotifyOptions } from './concurrency.ts'
import { findWindow, type TimeWindow } from '#util/cron/windows.ts'
import type { SwitchPolicy } from './target.ts'

export interface Decision {
  readonly rules: Rules
  readonly plan: Plan
  /** Nodes that are sent the candidate. */
  readonly notified: ReadonlySet<string>
  /** Nodes that may have received the candidate. */
  readonly everNotified: string[]
  /** Nodes below the stable version, e.g. after a pin or an outage. Windows and confirmations apply to them too. */
  readonly behind: ReadonlySet<string>
  /** The subset of `behind` that is sent the stable version now. The rest keep their current version. */
  readonly catchingUp: ReadonlySet<string>
  readonly switchTime: TimeWindow | undefined
  readonly state: RolloutState
}

export interface Observation {
  readonly nodes: readonly FleetNode[]
  readonly nowMs: number
  readonly versions: readonly number[]
}

/** Returns the open window, or else the next one. */
export function findSwitchTime({ windows, windowProblem }: Rules, nowMs: number): TimeWindow | undefined {
  return windowProblem === undefined ? findWindow(windows, nowMs) : undefined
}

export function buildDecision(
  rules: Rules,
  plan: Plan,
  { nodes: observed, nowMs, versions }: Observation,
): Decision {
  const { candidate, stable } = plan.progress
  const nodes = forgetNotified(observed, plan.forgotten)
  const switchTime = findSwitchTime(rules, nowMs)
  // If no window will ever open, send no version. Without a window, the agent would switch immediately.
  const isNeverOpen = rules.windows.length > 0 && switchTime === undefined
  const isWindowOpen = !isNeverOpen && (switchTime?.opensMs ?? nowMs) <= nowMs
  const notifyOptions = (version: number, count: number): NotifyOptions => ({
    version,
    maxConcurrent: getMaxConcurrent(rules.concurrency, count),
    canNotify: !isNeverOpen,
    hasFailedToLoad: (node) =>
      version === stable ? node.problem?.version === version : isBlocked(node, version),
  })
  const notified = selectNodesToNotify(
    listReachable(rules, plan, nodes),
    notifyOptions(candidate?.version ?? 0, plan.chosen.size),
  )
  const behind = nodes.filter((node) => isBehind(node, plan) && !notified.has(node.name))
  const moving = rules.spec.paused ? [] : behind.filter(({ name }) => !plan.chosen.has(name))
  const catchingUp = selectNodesToNotify(moving, notifyOptions(stable, nodes.length))
  const state = buildRolloutState({ rules, plan, nodes, behind, switchTime, isWindowOpen, versions })
  return {
    rules,
    plan,
    notified,
    everNotified: listEverNotified(nodes, notified),
    behind: new Set(behind.map(({ name }) => name)),
    catchingUp,
    switchTime,
    state,
  }
}

/**
 * Returns the chosen nodes that can receive the candidate now. Disconnected nodes wait, because each notification must
 * be persisted first. A node that reports an old failure first gets the stable version, which clears it.
 */
function listReachable(
  { spec, windows }: Rules,
  { chosen, progress }: Plan,
  nodes: readonly FleetNode[],
): FleetNode[] {
  const { candidate } = progress
  const mayWait = windows.length > 0 || waitsOnNode(spec, candidate?.step ?? 0)
  const isReachable = (node: FleetNode): boolean => {
    // An agent accepts a downgrade only to the stable version, which is re-signed for that purpose.
    if (getInstalledVersion(node) > (candidate?.version ?? 0)) return false
    // Roll the node back first, so that it does not serve a rejected version while the candidate waits for a window.
    const canRollBack = node.lastFailedVersion !== progress.stable
    if (mayWait && canRollBack && isRolledBack(progress, getInstalledVersion(node))) return false
    if (node.wasNotified) return true
    if (node.failedVersion === candidate?.version) return false
    if (candidate?.isRetry) return node.isConnected && !node.isReportStale
    return node.isConnected || node.version === candidate?.version
  }
  return nodes.filter((node) => chosen.has(node.name) && isReachable(node))
}

/** A node with no version or a rejected version is not behind: it switches immediately. */
function isBehind(node: FleetNode, { progress }: Plan): boolean {
  const version = getInstalledVersion(node)
  return version > 0 && version < progress.stable && !isRejected(progress, version)
}

/** Whether the node keeps its current version, because it has the hold label or is still waiting for its turn. */
export function keepsVersion({ rules, behind, catchingUp }: Decision, node: string): boolean {
  return rules.heldNodes.has(node) || (behind.has(node) && !catchingUp.has(node))
}

export function getSwitchPolicy(decision: Decision, node: string): SwitchPolicy | undefined {
  const { rules, plan, switchTime } = decision
  const { slowerThanSeconds, comparedPercent } = rules
  const { confirm, steps } = rules.spec
  if (decision.notified.has(node)) {
    const shadowPercent = steps[plan.progress.candidate?.step ?? 0]?.shadowPercent ?? 0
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
  if (decision.catchingUp.has(node)) return { ...counting, switchTime, confirm }
  // The other nodes also report prediction counts, so that gates can compare against the stable version.
  return rules.spec.gates.length > 0 ? { ...counting, switchTime: undefined, confirm: false } : undefined
}

/** Returns the nodes whose desired state may have changed since the previous decision. */
export function listAffectedNodes(
  before: Decision | undefined,
  now: Decision,
  all: readonly string[],
): readonly string[] {
  const toFleetKey = ({ rules, plan, switchTime }: Decision): string =>
    JSON.stringify([
      plan.progress.stable,
      plan.progress.candidate?.version,
      plan.progress.candidate?.step,
      plan.progress.refused.length,
      rules.specDigest,
      switchTime,
    ])
  if (!before || toFleetKey(before) !== toFleetKey(now)) return all
  const sets = ({ notified, behind, catchingUp, rules }: Decision): ReadonlySet<string>[] => [
    notified,
    behind,
    catchingUp,
    rules.heldNodes,
  ]
  const old = sets(before)
  const fresh = sets(now)
  return all.filter((node) => old.some((set, i) => set.has(node) !== fresh[i]?.has(node)))
}
