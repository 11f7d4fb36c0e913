// What the oracles of a random history can see: the simulated nodes, the user's spec and the reported status.
import type { RolloutState } from '#federation/wire/generated/tributary.ts'

/**
 * How a simulated version behaves. `idle` gets no requests. The last three take their node offline: `fatal` while it
 * loads, `lethal` right after the switch, and `wearing` after 15 minutes.
 */
export type Quality = 'good' | 'unloadable' | 'erroring' | 'idle' | 'fatal' | 'lethal' | 'wearing'

export interface SimulatedNode {
  readonly name: string
  readonly counts: Map<number, { bad: number; total: number }>
  version: number
  sinceMs: number
  isOnline: boolean
  /** The hub's view. It can lag behind `isOnline`. */
  isConnected: boolean
  isHeld?: boolean
  isRestarting?: boolean
  failedVersion?: number | undefined
  preparedVersion?: number | undefined
  confirmedVersion?: number | undefined
  /** The version that the hub wants on the node, whether or not the node has heard of it. */
  sentVersion: number
  /** The version that the hub may blame if the node goes offline now. */
  suspectVersion?: number | undefined
  killedBy?: number | undefined
}

export interface Step {
  readonly nodes: number
  readonly minReadySeconds: number
}

export interface Spec {
  readonly steps: readonly Step[]
  readonly gates: readonly object[]
  readonly progressDeadlineSeconds: number
  readonly paused?: boolean | undefined
  readonly requireConfirmation?: boolean | undefined
  readonly windows?: readonly object[] | undefined
  readonly version?: number | undefined
  readonly abort?: { version: number } | undefined
  readonly reject?: { versions: number[] } | undefined
  readonly retry?: { version: number; id: number } | undefined
  readonly promote?: { version: number; step?: number | undefined; id: number } | undefined
}

export interface World {
  readonly nodes: readonly SimulatedNode[]
  readonly qualities: ReadonlyMap<number, Quality>
  readonly spec: Spec
  readonly nowMs: number
  /** How long the hub has run, in total and since its last start. */
  readonly uptime: { readonly totalMs: number; readonly currentMs: number }
  /** The time since a node last connected or disconnected, or the hub restarted. */
  readonly calmMs: number
}

export interface Transition {
  readonly before: RolloutState
  readonly after: RolloutState
}

const HOUR_MS = 3_600_000

export const WINDOW = { schedule: '0 * * * *', durationSeconds: 1200, timeZone: 'UTC' }

export function isWindowOpen({ spec, nowMs }: World): boolean {
  return !spec.windows || nowMs % HOUR_MS < WINDOW.durationSeconds * 1000
}

/** The rules that the oracles check. The first six are the promises of the rollouts guide. */
export type Rule = 'return' | 'noOldVersion' | 'offline' | 'deadline' | 'status' | 'orders' | 'steps'

export class Findings {
  readonly violations: { rule: Rule; message: string }[] = []
  /** How often each checked situation occurred. Shows that the checks were exercised. */
  readonly seen = new Map<string, number>()

  check(rule: Rule, situation: string, holds: boolean): void {
    this.seen.set(situation, (this.seen.get(situation) ?? 0) + 1)
    if (!holds) this.violations.push({ rule, message: situation })
  }
}
