// What the operator hears of a rollout.
import { RolloutState } from '#federation/wire/generated/tributary.ts'
import type { Plan } from './planner.ts'
import type { Rules } from './rules.ts'
import type { FleetNode } from './step-nodes.ts'
import type { SwitchTime } from './windows.ts'

/** Before the first look: the operator takes a hub that says nothing for one of an older release. */
export const NOT_LOOKED_YET = RolloutState.fromPartial({})

export interface Outlook {
  readonly rules: Rules
  readonly plan: Plan
  readonly nodes: readonly FleetNode[]
  readonly switchTime: SwitchTime | undefined
  readonly isWindowOpen: boolean
  /** Whether a node has fetched the version and waits. */
  readonly isPrepared: (node: string) => boolean
}

export function rolloutState(outlook: Outlook): RolloutState {
  const { rules, plan, nodes } = outlook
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
    stepSinceUnixMs: candidate?.stepSinceMs ?? 0,
  }
}

/** What the planner does not know: for what the nodes wait that have fetched the version. */
function whyNow(outlook: Outlook): { reason: string; message: string } {
  const { rules, plan, nodes, switchTime, isWindowOpen, isPrepared } = outlook
  const { reason, message, progress, chosen } = plan
  if (reason !== 'RollingOut' || !progress.candidate) return { reason, message }
  if (rules.windowProblem !== undefined)
    return { reason: 'WaitingForWindow', message: `spec.rollout.windows: ${rules.windowProblem}` }
  if (!isWindowOpen) {
    const opens = switchTime ? `opens at ${new Date(switchTime.opensMs).toISOString()}` : 'never opens'
    return { reason: 'WaitingForWindow', message: `${message}; the next window ${opens}` }
  }
  const open = nodes.filter(
    (node) => chosen.has(node.name) && node.isConnected && node.version !== progress.candidate?.version,
  )
  if (!rules.confirm || !open.every(({ name }) => isPrepared(name))) return { reason, message }
  const names = open.slice(0, 5).map(({ name }) => name)
  return { reason: 'AwaitingConfirmation', message: `${message}; to be confirmed on ${names.join(', ')}` }
}
