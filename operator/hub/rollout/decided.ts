// What follows from a plan for the nodes: who hears of a version now, and whom that concerns.
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import type { FleetView } from './fleet-view.ts'
import type { Plan } from './planner.ts'
import type { Rules } from './rules.ts'
import { rolloutState } from './state.ts'
import type { FleetNode } from './step-nodes.ts'
import { toldNodes } from './told.ts'
import { windowAt, type SwitchTime } from './windows.ts'

export interface Decided {
  readonly rules: Rules
  readonly plan: Plan
  /** Of the candidate. */
  readonly told: ReadonlySet<string>
  readonly switchTime: SwitchTime | undefined
  readonly state: RolloutState
}

export interface Seen {
  readonly nodes: readonly FleetNode[]
  readonly fleet: Pick<FleetView, 'preparedOn' | 'canWait'>
  readonly nowMs: number
}

export function decidedBy(rules: Rules, plan: Plan, { nodes, fleet, nowMs }: Seen): Decided {
  const { candidate } = plan.progress
  const switchTime = rules.windowProblem === undefined ? windowAt(rules.windows, nowMs) : undefined
  const isWindowOpen = rules.windows.length === 0 || (switchTime !== undefined && switchTime.opensMs <= nowMs)
  const isPrepared = (node: string): boolean => fleet.preparedOn(node) === candidate?.version
  const canWait = (node: string): boolean => fleet.canWait(node)
  // A silent node hears of it when it is back and still has its place: the hub writes down whom it tells first.
  const mayHear = (node: FleetNode): boolean =>
    node.isConnected || node.wasTold || node.version === candidate?.version
  const { chosen } = plan
  const telling = { version: candidate?.version ?? 0, chosen, concurrency: rules.concurrency }
  const told = toldNodes(nodes.filter(mayHear), { ...telling, isWindowOpen, canWait, isPrepared })
  const state = rolloutState({ rules, plan, nodes, switchTime, isWindowOpen, isPrepared })
  return { rules, plan, told, switchTime, state }
}

/** Nodes that may have to be told something else than after the last look. */
export function nodesConcerned(
  before: Decided | undefined,
  now: Decided,
  all: readonly string[],
): readonly string[] {
  const forAll = ({ rules, plan, switchTime }: Decided): string =>
    JSON.stringify([
      plan.progress.stable,
      plan.progress.candidate,
      switchTime,
      rules.slowerThanSeconds,
      rules.confirm,
      rules.wanted.gates.length,
    ])
  if (!before || forAll(before) !== forAll(now)) return all
  const sets = ({ told, rules }: Decided): ReadonlySet<string>[] => [told, rules.heldNodes]
  return all.filter((node) => sets(before).some((set, i) => set.has(node) !== sets(now)[i]?.has(node)))
}
